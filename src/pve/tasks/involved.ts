/** Finds the objects that a task involved: its guest or the guests that a backup missed, its storages and its node. */

import { labelOf } from '../inventory/guest-names.ts';
import { statusOf } from '../inventory/guest-state.ts';
import type { Inventory } from '../inventory/inventory.ts';
import { type Task, taskVmid } from './read-tasks.ts';

/** Maximum number of guests that are shown with their current state. */
const MAX_GUESTS = 8;
const DISK_LINE = /^INFO: (?:include disk|exclude disk|skip unused drive) .*/gm;

export type Involved = Readonly<ReturnType<typeof findInvolved>>;

/** The task's own guest, and those that a backup missed. */
export function vmidsOfTask(
  task: Pick<Task, 'id'>,
  outcomes: readonly { readonly vmid: number; readonly result: string }[],
): readonly number[] {
  const missed = outcomes.filter(({ result }) => result !== 'ok').map(({ vmid }) => vmid);
  return [taskVmid(task), ...missed].filter((vmid) => vmid !== undefined);
}

/** Looks up the task's guests, storages and target node in the inventory. */
export function findInvolved(node: string, vmids: readonly number[], log: string, inventory: Inventory) {
  const candidates = inventory.storages.filter((storage) => storage.node === node);
  const relevantLog = withoutDisksOfSavedGuests(log);
  return {
    guests: inventory.guests.filter(({ vmid }) => vmids.includes(vmid)),
    /** The node's storages that the log names. */
    storages: candidates.filter(({ storage }) => mentionsStorage(relevantLog, storage)),
    /** All of the node's storages. */
    candidates,
    /** The node that a migration went to. */
    target: inventory.nodes.find((each) => each.node === migrationTarget(log))?.node,
  };
}

/**
 * If a backup failed for some guests, removes the lines about the disks of those that succeeded, which don't explain the
 * failure.
 */
function withoutDisksOfSavedGuests(log: string): string {
  if (!/^ERROR: Backup of VM \d+ failed/m.test(log)) return log;
  const parts = log.split(/^(?=INFO: Starting Backup of VM )/m);
  return parts.map((part) => (part.includes('INFO: Finished Backup of VM ') ? part.replace(DISK_LINE, '') : part)).join('');
}

export function guestRows({ guests }: Involved): readonly { what: string; current_state: string }[] {
  return guests.slice(0, MAX_GUESTS).map((guest) => ({
    what: `guest ${labelOf(guest)}`,
    current_state: `${statusOf(guest)} on ${guest.node}${guest.lock === undefined ? '' : `, locked (${guest.lock})`}`,
  }));
}

/** The node that a migration went to, going by its log. */
export function migrationTarget(log: string): string | undefined {
  return /migration of .* to node '([^']+)'/.exec(log)?.[1];
}

/** True if the log contains the storage's name after the word "storage", in its lock's name, in quotes, or at the start of a volume id. */
export function mentionsStorage(log: string, storage: string): boolean {
  const escaped = escapedForPattern(storage);
  return new RegExp(`storage(?:[ =:]+'?|-)${escaped}(?![\\w.-])|'${escaped}'|(?:^|[\\s'"(=])${escaped}:\\S`, 'm').test(log);
}

export function escapedForPattern(text: string): string {
  return text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');
}
