/** The storages that go down with a node, because it or one of its guests serves them, and the guests that use them. */

import { shortList } from '../../answer/units.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { mayHideAddress } from '../storage-map/read-guest-addresses.ts';
import { isOnNode } from '../storage-map/storage-map.ts';
import { type ServedStorage, storagesWithUnknownServer } from '../storage-map/storage-servers.ts';
import { configuredGuests, type Model, otherHosts, storageMapOf } from './model.ts';

export function storagesServedFrom({ served }: Model, node: string): readonly ServedStorage[] {
  return served.filter((storage) => storage.node === node);
}

/**
 * Returns the guests of other nodes that could have something on these storages. A backup server doesn't count: it holds
 * only backups.
 */
export function possibleUsers(model: Model, node: string, lostStorages: readonly ServedStorage[]): readonly Guest[] {
  const definitions = model.facts.storages ?? [];
  const mounted = definitions.filter(
    ({ storage, plugin }) => plugin !== 'pbs' && lostStorages.some((served) => served.storage === storage),
  );
  const hosts = otherHosts(model, node).filter((host) => mounted.some((definition) => isOnNode(definition, host.node)));
  return hosts.flatMap(({ guests }) => guests).sort((a, b) => a.vmid - b.vmid);
}

/**
 * Warns that a storage whose server is unknown could be served by one of the node's guests whose addresses weren't read.
 * Undefined if there is no such storage or guest.
 */
export function unseenServersNote(model: Model, node: string): string | undefined {
  const withUnknownServer = storagesWithUnknownServer(storageMapOf(model.facts));
  const uncheckedVmids = configuredGuests(model, model.hosts.get(node)?.guests ?? [])
    .filter(({ guest, config }) => mayHideAddress(guest, config) && model.facts.guestAddresses?.has(guest.vmid) !== true)
    .map(({ guest }) => guest.vmid);
  if (uncheckedVmids.length === 0 || withUnknownServer.length === 0) return undefined;
  const names = withUnknownServer.map(({ storage, server }) => `${storage} (${server})`).join(', ');
  return `Assumed to stay up: ${names}. A guest here could be the server, as the addresses inside ${shortList(uncheckedVmids)} weren't checked.`;
}
