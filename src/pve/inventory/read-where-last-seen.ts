import type { Call } from '../api/call.ts';
import { type Guest, isOnline } from './inventory.ts';
import { lastInventory } from './read-inventory.ts';
import type { GuestQuery } from './resolve.ts';

/**
 * Saves a round trip by starting `read` on the node where the guest was last seen, while the inventory is read again. Call it before
 * `resolveGuest`, and pass the resolved guest to the function that it returns: that gives the early result if the guest is still
 * there, and otherwise reads from the right node.
 *
 * @param read must depend on nothing but the guest's vmid, type and node
 */
export function readWhereLastSeen<T>(
  call: Call,
  query: GuestQuery,
  read: (guest: Guest) => Promise<T>,
): (guest: Guest) => Promise<T> {
  const expected = findInLastInventory(call, query);
  if (expected === undefined) return read;
  const earlyRead = read(expected);
  // Nobody awaits the early read if the guest has moved or is gone.
  earlyRead.catch(() => undefined);
  return (guest) =>
    guest.vmid === expected.vmid && guest.type === expected.type && guest.node === expected.node ? earlyRead : read(guest);
}

function findInLastInventory(call: Call, { vmid, name }: GuestQuery): Guest | undefined {
  const inventory = lastInventory(call.session);
  if (inventory === undefined || (vmid === undefined && name === undefined)) return undefined;
  const guest = inventory.guests.find((g) => (vmid === undefined ? g.name === name : g.vmid === vmid));
  return guest !== undefined && isOnline(inventory.nodes, guest.node) ? guest : undefined;
}
