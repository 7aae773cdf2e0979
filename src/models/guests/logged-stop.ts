/**
 * Decides whether a guest's stop that a node's journal shows was unexpected. It wasn't if a task stopped the guest, if a backup
 * did, or if a container rebooted from inside. A crash, or a shutdown from inside, has none of these explanations.
 */

import type { GuestEnd } from '../../logs/digest.ts';
import { hasSucceeded, type Task } from '../../pve/tasks/read-tasks.ts';
import { isTaskType, stopsGuest } from '../../pve/tasks/task-types.ts';
import {
  backupAt,
  CLOCK_TOLERANCE_SECONDS,
  STEP_GAP_SECONDS,
  stoppedUnexpectedly,
  stopWithoutTask,
  withStopTime,
} from './last-change.ts';
import { type PowerFacts, wasRunningAt } from './power-change.ts';

/**
 * Like {@link stoppedUnexpectedly}, for any stop that a node's journal shows, whatever became of the guest later.
 *
 * @param stop when the guest went down (`time`), and its starts before (`began`) and after (`beganAgain`)
 * @param facts with the tasks of the node that logged it, which needn't reach back to the guest's start
 * @param readTo up to when the journal was read
 */
export function endedUnexpectedly(stop: GuestEnd, facts: PowerFacts, readTo = facts.now): boolean {
  if (isStopByTask(stop, facts) || isStopByBackup(stop, facts, readTo) || isRebootFromInside(stop, facts)) return false;
  const tasksBeforeStop = facts.tasks.filter(({ start = 0 }) => start < Math.floor(stop.time));
  const startTask = tasksBeforeStop.find((task) => isTaskType(task, 'start') && hasSucceeded(task));
  const tasksSinceStart =
    startTask === undefined ? tasksBeforeStop : tasksBeforeStop.slice(0, tasksBeforeStop.indexOf(startTask));
  const change = stopWithoutTask(startTask, tasksSinceStart, facts);
  return stoppedUnexpectedly(withStopTime(change, stop.time));
}

/** Whether a task was stopping the guest, or failing to start it, at that time. */
function isStopByTask({ time }: GuestEnd, { tasks, nodeTasks }: PowerFacts): boolean {
  const canStopGuest = (task: Task): boolean => stopsGuest(task) || (isTaskType(task, 'start') && !hasSucceeded(task));
  const stoppingTasks = [...tasks.filter(canStopGuest), ...nodeTasks.filter((task) => isTaskType(task, 'stop-all'))];
  return stoppingTasks.some((task) => wasRunningAt(task, time, STEP_GAP_SECONDS));
}

function isStopByBackup({ time, began, beganAgain }: GuestEnd, facts: PowerFacts, readTo: number): boolean {
  const { guest, now } = facts;
  const backup = backupAt(time, facts);
  if (backup === undefined) return false;
  // A backup starts a stopped VM for as long as it reads its disks, and in stop mode it restarts a running guest.
  const wasStartedForBackup = wasRunningAt(backup, began);
  const wasRestartedByBackup = wasRunningAt(backup, beganAgain, STEP_GAP_SECONDS);
  const isStillInBackup = backup.state === 'running' && guest.lock === 'backup';
  if (wasStartedForBackup || wasRestartedByBackup || isStillInBackup) return true;
  // A backup stops a container without a task, and may have started it again after the last line that was read.
  const outlastsJournal = (backup.end ?? now - CLOCK_TOLERANCE_SECONDS) > readTo;
  return outlastsJournal && guest.type === 'lxc' && beganAgain === undefined;
}

/** A container that reboots from inside is started again at once, without a task. */
function isRebootFromInside({ time, beganAgain }: GuestEnd, { tasks }: PowerFacts): boolean {
  const isBackAtOnce = beganAgain !== undefined && beganAgain - time <= CLOCK_TOLERANCE_SECONDS;
  return isBackAtOnce && !tasks.some((task) => isTaskType(task, 'start') && wasRunningAt(task, beganAgain, STEP_GAP_SECONDS));
}
