/**
 * Tells a guest that has just joined a backup job from one that the job has missed.
 *
 * Say that VM 102 is added to a weekly job on Tuesday. The job's last run, on Sunday, logged the command `vzdump 100 101`. That
 * lacks 102, so the VM is only waiting for its first run. Once the job has had no run for eight days, that excuse ends.
 *
 * A *run* is a backup task on one node. It doesn't name its job, so `run.jobs` lists all that it may belong to.
 */

import { commaList } from '../../../api/lenient.ts';
import type { BackupCommand } from '../../../pve/backups/backup-log.ts';
import type { BackupJob } from '../../../pve/backups/read-jobs.ts';
import type { Guest } from '../../../pve/inventory/inventory.ts';
import { hasSucceeded, wasActiveAfter } from '../../../pve/tasks/read-tasks.ts';
import { hasJobErrors } from '../../../pve/tasks/task-failure.ts';
import { isTaskType } from '../../../pve/tasks/task-types.ts';
import { derive, derivedBy } from '../../../util/collections/derive.ts';
import { uniqueBy } from '../../../util/collections/unique.ts';
import { allowedAge } from '../../../util/time/schedule.ts';
import { wasDue } from './due-jobs.ts';
import { type BackupHistory, type BackupRun, lacksWholeLog } from './history.ts';

/** For a guest that the job selects today: whether the job's last run was on time, and didn't select it yet. */
export function awaitsFirstRun(history: BackupHistory, job: BackupJob, guest: Guest): boolean {
  const runs = listRecentRuns(history, job);
  const lastOnNode = runs.find(({ task }) => task.node === guest.node);
  if (job.selection.kind === 'pool') return lastOnNode !== undefined && wasOutsidePool(guest, lastOnNode, runs, history);
  // The guest's node has no run if the job had no guest there. Any other node's will do, since all log the same selection.
  const run = lastOnNode ?? runs.find(({ log }) => log !== undefined);
  if (run?.log?.command === undefined) return false;
  const { command, guests } = run.log;
  // A job that fails at once is broken, so the guest isn't merely waiting.
  const hasFailedBeforeFirstGuest = guests.length === 0 && !hasSucceeded(run.task);
  if (hasFailedBeforeFirstGuest) return false;
  if (job.selection.kind === 'guests') return !command.vmids.includes(guest.vmid);
  // The job is for all guests, so this one is new to it only if the last run still excluded it.
  return isExcludedBy(command, guest.vmid);
}

const listExcluded = ({ options }: BackupCommand): ReadonlySet<string> => new Set(commaList(options.get('exclude')));

/** Whether the VMID is in the command's `--exclude`. `derive` caches the parsed list. */
export function isExcludedBy(command: BackupCommand, vmid: number): boolean {
  return derive(command, listExcluded).has(String(vmid));
}

/**
 * Whether the guest wasn't yet in the job's pool at its last run. The command names only the pool, so the evidence is a complete
 * log that doesn't mention the guest, from the node that the guest was on.
 *
 * @param lastOnNode the job's last run on the guest's node
 * @param runs the job's recent runs on all nodes
 */
function wasOutsidePool(guest: Guest, lastOnNode: BackupRun, runs: readonly BackupRun[], history: BackupHistory): boolean {
  const tasksWithResultForGuest = history.byGuest.get(guest.vmid)?.map(({ task }) => task) ?? [];
  const provesGuestWasAbsent = (run: BackupRun): boolean =>
    hasLoggedAllItsGuests(run) && !tasksWithResultForGuest.includes(run.task);
  if (!provesGuestWasAbsent(lastOnNode)) return false;
  // This node's run lacks the guest, but the guest may have been on another node then.
  const { start: runStart = 0 } = lastOnNode.task;
  if (hasMigratedSince(runStart, guest, history)) return false;
  const hasBeenUpSinceRun = history.now - (guest.uptime ?? 0) <= runStart;
  if (hasBeenUpSinceRun) return true;
  // The guest has started since, so HA may have moved it from any node without leaving a task. So every node's tasks must be
  // known back to that run, and each node's last run must lack the guest.
  const areAllNodesListed = [...history.listedSince.values()].every((completeSince) => completeSince <= runStart);
  const lastRunPerNode = uniqueBy(runs, ({ task }) => task.node);
  return areAllNodesListed && lastRunPerNode.every(provesGuestWasAbsent);
}

function hasMigratedSince(time: number, { vmid }: Guest, { tasksByGuest }: BackupHistory): boolean {
  return tasksByGuest.get(vmid)?.some((task) => isTaskType(task, 'migrate') && wasActiveAfter(task, time)) ?? false;
}

/**
 * Returns the job's finished runs that are recent enough for its schedule, newest first. `derivedBy` caches them.
 */
const listRecentRuns = derivedBy(({ runs, now }: BackupHistory, job: BackupJob): readonly BackupRun[] => {
  const since = now - allowedAge(job);
  const recent = runs.filter(({ task }) => task.state !== 'running' && wasActiveAfter(task, since));
  const possible = recent.filter(({ jobs }) => jobs.some(({ id }) => id === job.id));
  // A run whose command is unknown counts only if the job may have been due. `wasDue` is undefined for an unknown schedule.
  const mayHaveBeenDue = ({ task }: BackupRun): boolean => wasDue(job, task) ?? true;
  return possible.filter((run) => run.log?.command !== undefined || mayHaveBeenDue(run));
});

/** Whether a run tried every guest, and its log shows them all. The status `job errors` means that it did, but failed on some. */
function hasLoggedAllItsGuests(run: BackupRun): boolean {
  return !lacksWholeLog(run) && (hasSucceeded(run.task) || hasJobErrors(run.task));
}
