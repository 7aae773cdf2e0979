/**
 * Flags the snapshots on a backup server that aren't complete, or may not be. Some tokens can list them only through a prune
 * dry run, where unfinished ones look like the rest. So each is traced to the backup task (the run) that made it.
 */

import type { Call } from '../../pve/api/call.ts';
import type { GuestPart } from '../../pve/backups/backup-log.ts';
import { type Guest, type Inventory, onlineNodes } from '../../pve/inventory/inventory.ts';
import { readInventory } from '../../pve/inventory/read-inventory.ts';
import type { Backup } from '../../pve/storage/read-backups.ts';
import { hasSucceeded, type Task } from '../../pve/tasks/read-tasks.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { type Completion, type TracedSnapshot, traceSnapshots } from './history/completion.ts';
import type { BackupHistory } from './history/history.ts';
import type { Search } from './history/log-search.ts';
import { readBackupHistory } from './history/read-history.ts';

/** Matches a backup on a backup server, such as `pbs:backup/vm/101/2026-11-29T02:00:00Z`. */
const SNAPSHOT_VOLID = /:backup\/(?:vm|ct)\//;

/** `untraced`: no visible run made the snapshot, so it counts as finished. `unconfirmed`: a failed run may have made it. */
const FLAGS_BY_COMPLETION: Readonly<Record<Completion, Partial<Backup>>> = {
  whole: {},
  untraced: {},
  running: { unfinished: true, isBeingWritten: true },
  failed: { unfinished: true },
  unconfirmed: { isDoubtful: true, mayBeUnfinished: true },
};

/**
 * Returns the backups in the same order, with their flags. No log is read while all runs succeed, and a log that can't be
 * read leaves its snapshots unconfirmed.
 */
export async function markUnfinishedSnapshots(
  call: Call,
  backups: readonly Backup[],
  knownInventory?: Inventory,
): Promise<readonly Backup[]> {
  const snapshots = backups.filter(({ source, volid }) => source === 'dry-run' && SNAPSHOT_VOLID.test(volid));
  if (snapshots.length === 0) return backups;
  const inventory = knownInventory ?? (await readInventory(call));
  const guests = new Map<number | undefined, Guest>(inventory.guests.map((guest) => [guest.vmid, guest]));
  snapshots.sort((a, b) => (b.time ?? 0) - (a.time ?? 0));
  const groups = [...groupBy(snapshots, ({ storage, vmid }) => `${storage} ${vmid}`).values()];
  const traceGroup = (history: BackupHistory, group: readonly Backup[]) =>
    traceSnapshots(history, guests.get(group[0]?.vmid), group);

  // Each group is traced while the history is being read, to choose the logs, and once more at the end, for the result.
  function createLogSearch(group: readonly Backup[]): Search {
    return (historySoFar) => traceGroup(historySoFar, group).flatMap(tasksWorthReading);
  }
  const searches = groups.map(createLogSearch);
  const nodes = groups.flatMap(([{ vmid }]) => guests.get(vmid)?.node ?? onlineNodes(inventory));
  const { data: history } = await readBackupHistory(
    call,
    inventory,
    { guests: [], extraSearches: searches, followsMoves: true },
    nodes,
  );
  const completions = new Map(
    groups.flatMap((group) => traceGroup(history, group)).map(({ snapshot, completion }) => [snapshot, completion]),
  );
  return backups.map((backup) => ({ ...backup, ...FLAGS_BY_COMPLETION[completions.get(backup) ?? 'untraced'] }));
}

/** Returns the runs that may have made a snapshot, unless all of them succeeded, or a log has already named it. */
function tasksWorthReading({ snapshot, runs }: TracedSnapshot): readonly Task[] {
  const tasks = runs.map(({ task }) => task);
  const namesSnapshot = ({ vmid, snapshotTime }: GuestPart): boolean => vmid === snapshot.vmid && snapshotTime === snapshot.time;
  return tasks.every(hasSucceeded) || runs.some(({ log }) => log?.guests.some(namesSnapshot)) ? [] : tasks;
}
