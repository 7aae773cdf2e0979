/**
 * Converts between a guest's result in a backup task (a *run*) and the backup that it made (a *copy*). A run has a `fate` only if
 * its log shows that it made a backup.
 */

import { wasActiveAfter } from '../../../pve/tasks/read-tasks.ts';
import { MINUTE } from '../../../util/time/durations.ts';
import { type BackupCopy, backupVolid } from '../copy.ts';
import type { GuestRun } from './history.ts';

const NO_DETAILS = {
  size: undefined,
  protected: undefined,
  encrypted: undefined,
  verification: undefined,
  notes: undefined,
  server: undefined,
};

/** Describes the backup that a run made, as far as a log can. */
export function copyOfRun(run: GuestRun, storage: string): BackupCopy {
  const { log, time } = run;
  return { source: 'log', storage, volid: loggedVolid(run), time, vmid: log?.vmid, type: log?.type, ...NO_DETAILS };
}

/**
 * Matches the names that vzdump gives to files and snapshots. A backup provider's plugin forms its volume ids in its own way.
 *
 * Limit: a backup that such a plugin made therefore has a `volid` only if its storage can be listed.
 */
const VZDUMP_ARCHIVE = /^(?:vzdump-(?:qemu|lxc)-\d+-[\d_-]{19}(?:\.\w+)+|(?:vm|ct)\/\d+\/[\dT:-]{19}Z)$/;

/** For example, `pbs:backup/vm/100/2026-11-29T02:00:00Z`. */
function loggedVolid({ log, storage, isOutsideStorages }: GuestRun): string | undefined {
  const archive = log?.archive ?? '';
  if (storage === undefined || isOutsideStorages || !VZDUMP_ARCHIVE.test(archive)) return undefined;
  return backupVolid(storage, archive);
}

/**
 * Finds the run that made a backup. A file's time can differ from the logged one, so it tries in turn:
 * - the run that logged exactly that time
 * - the newest run that was active then, and had come to the guest, give or take a minute
 * - the oldest run that was active then, in case the log's time zone was misjudged
 */
export function runThatMade(copy: BackupCopy | undefined, runs: readonly GuestRun[]): GuestRun | undefined {
  const time = copy?.time ?? 0;
  const runsOnStorage = runs.filter(({ fate, storage }) => fate !== undefined && storage === copy?.storage);
  const withSameTime = runsOnStorage.find((run) => run.time === time);
  if (withSameTime !== undefined) return withSameTime;
  const activeRuns = runsOnStorage.filter(({ task }) => (task.start ?? 0) - MINUTE <= time && wasActiveAfter(task, time));
  const hadReachedGuest = (run: GuestRun): boolean => run.time - MINUTE <= time;
  return activeRuns.find(hadReachedGuest) ?? activeRuns.at(-1);
}
