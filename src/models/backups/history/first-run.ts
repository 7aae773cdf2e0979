/** Tells a guest that has just joined a job from one that the job has missed. */

import { commaList } from '../../../api/lenient.ts';
import type { BackupJob } from '../../../pve/backups/read-jobs.ts';
import type { Guest } from '../../../pve/inventory/read-inventory.ts';
import { hasSucceeded, ranSince } from '../../../pve/tasks/read-tasks.ts';
import { derivedBy } from '../../../util/collections/derive.ts';
import { allowedAge } from '../../../util/time/schedule.ts';
import { wasDue } from './due-jobs.ts';
import { type BackupHistory, type BackupRun, isUnknown } from './history.ts';

/** Whether the job's last run was on time, and didn't select the guest. */
export function awaitsFirstRun(history: BackupHistory, job: BackupJob, { vmid, node }: Guest): boolean {
  const runs = listRecentRuns(history, job);
  const last = runs.find(({ task }) => task.node === node);
  if (job.selection.kind === 'pool') {
    // The command names only the pool, so it takes the whole log of the guest's node. The guest may have been on another then.
    const hasPart = (run: BackupRun): boolean => run.log?.guests.some((part) => part.vmid === vmid) === true;
    return last !== undefined && hasReachedAllGuests(last) && !runs.some(hasPart);
  }
  // Every node logs the same selection, and one without any of a job's guests starts no task.
  const run = last ?? runs.find(({ log }) => log !== undefined);
  if (run?.log?.command === undefined) return false;
  const { command, guests } = run.log;
  // A job that fails before its first guest won't save this one by waiting.
  if (guests.length === 0 && !hasSucceeded(run.task)) return false;
  if (job.selection.kind === 'guests') return !command.vmids.includes(vmid);
  return commaList(command.options.get('exclude')).includes(String(vmid));
}

/** The job's finished runs that are on time, newest first. One without a known command counts if the job was due then. */
const listRecentRuns = derivedBy(({ runs, now }: BackupHistory, job: BackupJob): readonly BackupRun[] => {
  const since = now - allowedAge(job);
  const recent = runs.filter(({ task }) => task.state !== 'running' && ranSince(task, since));
  const possible = recent.filter(({ jobs }) => jobs.some(({ id }) => id === job.id));
  return possible.filter(({ task, log }) => log?.command !== undefined || wasDue(job, task) !== false);
});

/** A run that failed only on some of its guests ends with `job errors`. */
function hasReachedAllGuests(run: BackupRun): boolean {
  return !isUnknown(run) && (hasSucceeded(run.task) || run.task.status === 'job errors');
}
