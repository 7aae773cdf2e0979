/** Tells a guest that has just joined a job from one that the job has missed. */

import { commaList } from '../../../api/lenient.ts';
import type { BackupCommand } from '../../../pve/backups/backup-log.ts';
import type { BackupJob } from '../../../pve/backups/read-jobs.ts';
import type { Guest } from '../../../pve/inventory/inventory.ts';
import { hasSucceeded, wasActiveAfter } from '../../../pve/tasks/read-tasks.ts';
import { hasJobErrors } from '../../../pve/tasks/task-failure.ts';
import { isTaskType } from '../../../pve/tasks/task-types.ts';
import { derive, derivedBy } from '../../../util/collections/derive.ts';
import { groupBy } from '../../../util/collections/group-by.ts';
import { allowedAge } from '../../../util/time/schedule.ts';
import { wasDue } from './due-jobs.ts';
import { type BackupHistory, type BackupRun, lacksWholeLog } from './history.ts';

/** Whether the job's last run was on time, and didn't select the guest. */
export function awaitsFirstRun(history: BackupHistory, job: BackupJob, guest: Guest): boolean {
  const runs = listRecentRuns(history, job);
  const lastOnNode = runs.find(({ task }) => task.node === guest.node);
  if (job.selection.kind === 'pool') return lastOnNode !== undefined && wasOutsidePool(guest, lastOnNode, runs, history);
  // Any node's run will do, since all log the same selection. The guest's node has none if the job had no guest there.
  const run = lastOnNode ?? runs.find(({ log }) => log !== undefined);
  if (run?.log?.command === undefined) return false;
  const { command, guests } = run.log;
  // If the run failed before its first guest, the job is broken, and the guest isn't merely waiting.
  const hasFailedBeforeFirstGuest = guests.length === 0 && !hasSucceeded(run.task);
  if (hasFailedBeforeFirstGuest) return false;
  if (job.selection.kind === 'guests') return !command.vmids.includes(guest.vmid);
  return isExcludedBy(command, guest.vmid);
}

const listExcluded = ({ options }: BackupCommand): ReadonlySet<string> => new Set(commaList(options.get('exclude')));

export function isExcludedBy(command: BackupCommand, vmid: number): boolean {
  return derive(command, listExcluded).has(String(vmid));
}

/**
 * Whether the guest wasn't yet in the job's pool at its last run. A command names only the pool, so this needs the whole log
 * of the node that the guest was on.
 */
function wasOutsidePool(guest: Guest, last: BackupRun, runs: readonly BackupRun[], history: BackupHistory): boolean {
  const lacksGuest = (run: BackupRun): boolean =>
    hasReachedAllGuests(run) && !history.byGuest.get(guest.vmid)?.some(({ task }) => task === run.task);
  if (!lacksGuest(last)) return false;
  const { start = 0 } = last.task;
  const guestTasks = history.tasksByGuest.get(guest.vmid);
  const hasMigratedSince = guestTasks?.some((task) => isTaskType(task, 'migrate') && wasActiveAfter(task, start));
  if (hasMigratedSince) return false;
  const guestStartedAt = history.now - (guest.uptime ?? 0);
  if (guestStartedAt <= start) return true;
  // The guest has started since, so HA may have moved it from any node without a task. Every node's last run must lack it.
  const areAllNodesListed = [...history.listedSince.values()].every((since) => since <= start);
  const lastRunPerNode = [...groupBy(runs, ({ task }) => task.node).values()].map(([newest]) => newest);
  return areAllNodesListed && lastRunPerNode.every(lacksGuest);
}

/**
 * Returns the job's finished runs that are recent enough for its schedule, newest first. A run whose command is unknown
 * counts unless the job is known not to have been due.
 */
const listRecentRuns = derivedBy(({ runs, now }: BackupHistory, job: BackupJob): readonly BackupRun[] => {
  const since = now - allowedAge(job);
  const recent = runs.filter(({ task }) => task.state !== 'running' && wasActiveAfter(task, since));
  const possible = recent.filter(({ jobs }) => jobs.some(({ id }) => id === job.id));
  return possible.filter(({ task, log }) => log?.command !== undefined || wasDue(job, task) !== false);
});

/** Whether a run tried every guest, and its log shows them all. */
function hasReachedAllGuests(run: BackupRun): boolean {
  return !lacksWholeLog(run) && (hasSucceeded(run.task) || hasJobErrors(run.task));
}
