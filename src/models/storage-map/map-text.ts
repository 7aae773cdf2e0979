/** Puts parts of the storage map into words. */

import { counted, shortList } from '../../answer/units.ts';
import type { Load } from './storage-map.ts';
import type { ServedStorage } from './storage-servers.ts';

const MAX_GUESTS = 8;

/**
 * Names what is stored on a disk or pool, for example `storage tank; guests 100, 101`. Undefined if nothing is known to be
 * there.
 */
export function describeLoad({ storages, guests, unreadGuests }: Load): string | undefined {
  const vmids = guests.map(({ guest }) => guest.vmid);
  const parts: string[] = [];
  if (storages.length > 0) parts.push(`${storages.length === 1 ? 'storage' : 'storages'} ${storages.join(', ')}`);
  if (vmids.length > 0) parts.push(`${vmids.length === 1 ? 'guest' : 'guests'} ${shortList(vmids, MAX_GUESTS)}`);
  if (parts.length === 0) return undefined;
  if (unreadGuests > 0) parts.push(`${counted(unreadGuests, 'guest')} not checked`);
  return parts.join('; ');
}

/** For example `served by guest 105 on pve1 (192.0.2.50)`. */
export function describeServer({ node, guest, host, isCertain }: ServedStorage): string {
  const server = guest === undefined ? node : `guest ${guest.vmid} on ${node}`;
  return isCertain ? `served by ${server} (${host})` : `probably served by ${server} (going by the name ${host})`;
}
