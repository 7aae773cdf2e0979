/** Says which guests a health check covers. A call can be limited to a node, a guest, or a range of vmids. */

import { readableGuests } from '../../pve/guests/config-scan.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { HealthScope } from './define-fact.ts';

/** Returns the guests that can be read one by one: all non-template guests on online nodes, sorted by vmid. */
export function guestsToScan(scope: Pick<HealthScope, 'base' | 'node' | 'vmid'>): readonly Guest[] {
  return readableGuests(scope.base.inventory).filter((guest) => !guest.template && isInScope(guest, scope));
}

export function isInScope(guest: Guest, { node, vmid }: Pick<HealthScope, 'node' | 'vmid'>): boolean {
  return (node === undefined || guest.node === node) && (vmid === undefined || guest.vmid === vmid);
}

/** Whether the guest is in the range of vmids that the call asks for. By default, all are. */
export function isInVmidRange({ vmid }: Guest, { after = 0, upTo = Number.POSITIVE_INFINITY }: HealthScope): boolean {
  return vmid > after && vmid <= upTo;
}
