/** The present state of what a task used: its guest or the guests that a backup missed, its storages and its node. */

import { labelOf } from '../inventory/guest-names.ts';
import { statusOf } from '../inventory/guest-state.ts';
import type { Guest, Inventory, Node, StorageRow } from '../inventory/read-inventory.ts';

/** Maximum number of guests that are shown with their current state. */
const MAX_GUESTS = 8;

export interface Involved {
  readonly node: Node | undefined;
  readonly guests: readonly Guest[];
  /** The node's storages that the log names. */
  readonly storages: readonly StorageRow[];
  /** All of the node's storages. */
  readonly candidates: readonly StorageRow[];
}

export function involvedIn(node: string, vmids: readonly number[], log: string, inventory: Inventory): Involved {
  const candidates = inventory.storages.filter((storage) => storage.node === node);
  return {
    node: inventory.nodes.find((each) => each.node === node),
    guests: inventory.guests.filter(({ vmid }) => vmids.includes(vmid)),
    storages: candidates.filter(({ storage }) => mentionsStorage(log, storage)),
    candidates,
  };
}

export function involvedRows({ guests, storages, node }: Involved): readonly { what: string; current_state: string }[] {
  const rows = guests.slice(0, MAX_GUESTS).map((guest) => ({
    what: `guest ${labelOf(guest)}`,
    current_state: `${statusOf(guest)} on ${guest.node}${guest.lock === undefined ? '' : `, locked (${guest.lock})`}`,
  }));
  for (const { storage, status, used, total } of storages) {
    const usage = used === undefined || total === undefined ? '' : `, ${Math.round((used / total) * 100)}% used`;
    rows.push({ what: `storage ${storage}`, current_state: `${status === 'available' ? 'available' : 'not reachable'}${usage}` });
  }
  if (node?.mem !== undefined && node.maxMem !== undefined)
    rows.push({ what: `node ${node.node}`, current_state: `online, memory ${Math.round((node.mem / node.maxMem) * 100)}% used` });
  return rows;
}

/** True if the log contains the storage's name after the word "storage", in quotes, or at the start of a volume id. */
export function mentionsStorage(log: string, storage: string): boolean {
  const escaped = storage.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');
  return new RegExp(`storage[ =:]+'?${escaped}(?![\\w.-])|'${escaped}'|(?:^|[\\s'"(=])${escaped}:\\S`, 'm').test(log);
}
