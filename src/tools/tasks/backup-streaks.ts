/** Finds the recovery of a streak of failed backups: the later run that succeeded. */

import { problemGaps } from '../../api/make-gaps.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import { findRecoveringRun } from '../../models/backups/history/job-results.ts';
import { searchRecovery } from '../../models/backups/history/logs-for-jobs.ts';
import type { BackupEvents } from '../../models/backups/history/read-guest-events.ts';
import { readBackupHistory } from '../../models/backups/history/read-history.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import type { Streak } from '../../pve/tasks/streaks.ts';
import { hasJobErrors } from '../../pve/tasks/task-failure.ts';
import { isMultiGuestBackup, isTaskType } from '../../pve/tasks/task-types.ts';

/** Maximum number of streaks that are looked up in the history. */
const MAX_STREAKS = 10;

/**
 * Returns the runs of backup jobs that can end one guest's streak of failures. A run that saved this guest is relabelled
 * `ok`, even if it failed for others.
 *
 * @param events that guest's results in the runs; undefined if the call isn't about one guest
 */
export function successfulJobRuns(events: BackupEvents | undefined, tasks: readonly Task[]): readonly Task[] {
  if (events === undefined) return [];
  const runsThatSavedGuest = events.results.filter(({ ok }) => ok).map(({ task }): Task => ({ ...task, state: 'ok' }));
  return [...runsThatSavedGuest, ...tasks.filter((task) => isMultiGuestBackup(task) && task.state === 'ok')];
}

/**
 * Corrects the `laterSuccess` of the streaks of failed backups. A backup task doesn't name its job, so only the history of
 * backups knows which run made up for it.
 */
export async function withBackupRecoveries(
  call: Call,
  inventory: Inventory,
  streaks: readonly Streak[],
): Promise<Reading<readonly Streak[]>> {
  const failedBackups = streaks.filter(({ lastTask }) => isTaskType(lastTask, 'backup') && lastTask.state === 'failed');
  // A run ends with "job errors" if it failed for some guests. It can be a recovery only through `successfulJobRuns`, whose
  // log has already shown that it saved this guest, so it needs no look-up.
  const streaksToLookUp = failedBackups.filter(({ laterSuccess }) => !hasJobErrors(laterSuccess)).slice(0, MAX_STREAKS);
  if (streaksToLookUp.length === 0) return withGaps(streaks);
  const nodes = streaksToLookUp.map(({ lastTask }) => lastTask.node);
  const { data, problems } = await readBackupHistory(
    call,
    inventory,
    { guests: [], extraSearches: streaksToLookUp.map(searchRecovery) },
    nodes,
  );
  const updatedStreaks = streaks.map((streak) =>
    streaksToLookUp.includes(streak) ? { ...streak, laterSuccess: findRecoveringRun(data, streak) } : streak,
  );
  return withGaps(updatedStreaks, problemGaps(problems));
}
