/**
 * Works out who or what last started or stopped a guest, from its uptime and the tasks. For VM 100:
 *
 *     its state     its tasks, newest first           last change
 *     up for 1 h    qmstart by ann, 1 h ago           started, by ann
 *     up for 1 h    qmstart within ann's qmigrate     migrated, by ann
 *     stopped       qmstop by ann                     stopped, by ann
 *     stopped       qmstart                           stopped, by nobody known: it went down without a task
 *
 * A crash, or a shutdown from inside, leaves no task. Nor do some of the stops and starts by a backup in *stop mode*, which shuts
 * a guest down and starts it again.
 *
 * A `LastChange` has the `event`, its `time`, who was behind it (`by`) and the `task`. If no task explains it, `circumstance`
 * says what may. `isTaskType` tests a task's action for VMs and containers alike. Times are in seconds since the epoch.
 */

import { HALTED } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { MAX_GUEST_TASKS, RECENT_TASK_S } from '../../pve/tasks/read-guest-tasks.ts';
import { hasSucceeded, type Task, taskVmid } from '../../pve/tasks/read-tasks.ts';
import { type Action, isTaskType, stopsGuest } from '../../pve/tasks/task-types.ts';
import { HOUR, MINUTE } from '../../util/time/durations.ts';
import { type LastChange, type PowerFacts, SYSTEM_USER, wasRunningAt } from './power-change.ts';
import { actorOf } from './task-actor.ts';

/**
 * How far a task's time may be from the start that the uptime gives. The uptime is as old as its node's last report, and a
 * task's times are those of another clock.
 */
export const CLOCK_TOLERANCE_SECONDS = 2 * MINUTE;
/** How far apart two steps of one action may be. A VM's reboot task, for example, ends before its start task begins. */
export const STEP_GAP_SECONDS = 10;
/** How long a guest may go on shutting down after the task gave up waiting. */
const SLOW_SHUTDOWN_SECONDS = HOUR;

/**
 * The actions that start a guest as one of their steps, each with the event to report. That step can be a start task of its own.
 */
const RESTARTING_ACTIONS: readonly (readonly [Action, LastChange['event']])[] = [
  ['migrate', 'migrated'],
  ['reboot', 'rebooted'],
  ['rollback', 'rolled back'],
];

/** Undefined if the guest never ran, or its tasks don't reach back far enough to tell. */
export function lastChangeOf(facts: PowerFacts): LastChange | undefined {
  const { guest } = facts;
  if (guest.template) return undefined;
  if (guest.status === 'stopped') return lastStop(facts);
  return lastPause(facts) ?? lastStart(facts);
}

/**
 * Returns the pause, if the guest is paused or otherwise halted, and no task has resumed or started it since one paused or
 * suspended it.
 */
function lastPause(facts: PowerFacts): LastChange | undefined {
  if (!HALTED.has(facts.guest.status)) return undefined;
  const lastTask = facts.tasks.find((task) => isTaskType(task, 'pause', 'suspend', 'resume', 'start') && hasSucceeded(task));
  if (lastTask === undefined || !isTaskType(lastTask, 'pause', 'suspend')) return undefined;
  return { event: 'paused', time: lastTask.start, by: { kind: 'user', user: lastTask.user }, task: lastTask };
}

function lastStart(facts: PowerFacts): LastChange | undefined {
  const { guest, tasks, now } = facts;
  if (guest.uptime === undefined || guest.uptime === 0) return undefined;
  const time = now - guest.uptime;
  const runningOrSucceeded = tasks.filter((task) => task.state === 'running' || hasSucceeded(task));
  // The VM was reset after its start. A reset keeps the VM's process, and with it the uptime.
  const reset = runningOrSucceeded.find(({ type, start = 0 }) => isTaskType({ type }, 'reset') && start > time);
  if (reset !== undefined) return { event: 'reset', time: reset.start, by: { kind: 'user', user: reset.user }, task: reset };
  const startTask = runningOrSucceeded.find(
    (task) => isTaskType(task, 'start') && wasRunningAt(task, time, CLOCK_TOLERANCE_SECONDS),
  );
  const restart = findRestart(time, startTask, runningOrSucceeded);
  if (restart !== undefined) return { event: restart.event, time, by: actorOf(restart.task, facts), task: restart.task };
  return startTask === undefined ? startWithoutTask(time, runningOrSucceeded, facts) : startByTask(time, startTask, facts);
}

/** Returns the migration, reboot or rollback of which the start was a step, if any. */
function findRestart(
  time: number,
  startTask: Task | undefined,
  tasks: readonly Task[],
): { readonly event: LastChange['event']; readonly task: Task } | undefined {
  // A start task dates the start more exactly than the uptime does.
  const spansStart = (task: Task): boolean =>
    startTask === undefined
      ? wasRunningAt(task, time, CLOCK_TOLERANCE_SECONDS)
      : wasRunningAt(task, startTask.start, STEP_GAP_SECONDS);
  for (const [action, event] of RESTARTING_ACTIONS) {
    const task = tasks.find((candidate) => isTaskType(candidate, action) && spansStart(candidate));
    if (task !== undefined) return { event, task };
  }
  return undefined;
}

function startByTask(time: number, startTask: Task, facts: PowerFacts): LastChange {
  const isRecent = facts.now - time < RECENT_TASK_S;
  const previous = isRecent ? changeBeforeStart(startTask, facts.tasks) : undefined;
  // Two starts without a stop between them mean that the guest went down without a task. Only then is `earlierStart` set.
  const earlierStart = previous !== undefined && isTaskType(previous, 'start') ? previous : undefined;
  return { event: 'started', time, by: actorOf(startTask, facts), task: startTask, earlierStart };
}

/** Explains a start that has no start task of its own. */
function startWithoutTask(time: number, runningOrSucceeded: readonly Task[], facts: PowerFacts): LastChange | undefined {
  // A backup in stop mode starts the guest again without a task.
  const backup = backupAt(time, facts);
  if (backup !== undefined) {
    // A backup of several guests needn't include this one, so it counts only if the guest was shut down while it ran.
    const isStopDuringBackup = (task: Task): boolean => isTaskType(task, 'stop', 'shutdown') && wasRunningAt(backup, task.start);
    const isBackupOfGuest = isForOneGuest(backup) || runningOrSucceeded.some(isStopDuringBackup);
    if (isBackupOfGuest) return { event: 'started', time, by: { kind: 'backup' }, task: backup };
  }
  // Say that no task started it only if such a task would still be listed.
  const wouldTaskBeListed = facts.now - time < RECENT_TASK_S && !isTaskListCutOff(time, facts);
  if (!wouldTaskBeListed) return undefined;
  return { event: 'started', time, by: undefined, task: undefined, circumstance: backup === undefined ? undefined : 'backup' };
}

/** Whether newer tasks, such as consoles, have pushed those of that time off its node's list. */
function isTaskListCutOff(time: number, { guest, tasks }: PowerFacts): boolean {
  const tasksOnNode = tasks.filter(({ node }) => node === guest.node);
  return tasksOnNode.length >= MAX_GUEST_TASKS && tasksOnNode.every(({ start = 0 }) => start > time);
}

/**
 * Returns the task that last stopped or started the guest before this start. An HA stop request (`ha-stop`) doesn't count,
 * because the stop itself is a task of its own.
 */
function changeBeforeStart(startTask: Task, tasks: readonly Task[]): Task | undefined {
  const earlier = tasks.slice(tasks.indexOf(startTask) + 1);
  return earlier.find(
    (task) => (stopsGuest(task) && !isTaskType(task, 'ha-stop')) || (isTaskType(task, 'start') && hasSucceeded(task)),
  );
}

function lastStop(facts: PowerFacts): LastChange | undefined {
  const { tasks } = facts;
  // If a VM's reboot (`qmreboot`) is the last of these, no start task has followed, so the reboot has left it off. A container's
  // reboot shows no such thing, because it starts the container again without a task.
  const lastPowerTask = tasks
    .filter(hasSucceeded)
    .find((task) => isTaskType(task, 'start', 'stop', 'shutdown', 'suspend', 'rollback', 'restore') || task.type === 'qmreboot');
  if (lastPowerTask === undefined) return undefined;
  const laterTasks = tasks.slice(0, tasks.indexOf(lastPowerTask));
  if (mayHaveRunOnOtherNode(lastPowerTask, laterTasks, facts)) return undefined;
  // The guest has been created or destroyed since, so the earlier tasks are those of another guest with this VMID.
  if (laterTasks.some((task) => isTaskType(task, 'create', 'destroy') && hasSucceeded(task))) return undefined;
  // The guest is stopped, although the last of these tasks started it.
  if (isTaskType(lastPowerTask, 'start')) return stopWithoutTask(lastPowerTask, laterTasks, facts);
  return stopByTask(lastPowerTask, facts);
}

/** Describes a stopped guest by the task that left it off. */
function stopByTask(task: Task, facts: PowerFacts): LastChange {
  const stop = { time: task.end ?? task.start, task };
  if (isTaskType(task, 'reboot')) return { ...stop, event: 'stopped', by: actorOf(task, facts), circumstance: 'reboot' };
  if (isTaskType(task, 'restore')) return { ...stop, event: 'restored', by: actorOf(task, facts) };
  if (isTaskType(task, 'rollback')) return { ...stop, event: 'rolled back', by: actorOf(task, facts) };
  if (isTaskType(task, 'suspend')) return { ...stop, event: 'hibernated', by: actorOf(task, facts) };
  const backup = mayBeShutdownByBackup(task) ? backupAt(task.start, facts) : undefined;
  if (backup === undefined) return { ...stop, event: 'stopped', by: actorOf(task, facts) };

  // Root shut the VM down during a backup. That explains why it is off if the backup still holds it, or was for it alone and
  // failed.
  const isLeftOffByBackup =
    backup.state === 'running' ? facts.guest.lock === 'backup' : isForOneGuest(backup) && !hasSucceeded(backup);
  if (isLeftOffByBackup) return { ...stop, event: 'stopped', by: { kind: 'backup' } };
  // The backup will have started it again, so it went down later, without a task.
  return { ...UNEXPLAINED_STOP, task, circumstance: 'backup' };
}

/** Whether the task looks like the one with which a backup in stop mode shuts a VM down. The start that follows is no task. */
export function mayBeShutdownByBackup({ type, user }: Task): boolean {
  return type === 'qmshutdown' && user === SYSTEM_USER;
}

function isForOneGuest({ id }: Task): boolean {
  return id !== undefined;
}

const UNEXPLAINED_STOP = { event: 'stopped', time: undefined, by: undefined, task: undefined } as const;

/**
 * Whether the guest has migrated since the task `last`, and may have been started or stopped on another node without a trace. Of
 * the other nodes, only the recent tasks are known, and only if they answered.
 */
function mayHaveRunOnOtherNode(last: Task, laterTasks: readonly Task[], { guest, now }: PowerFacts): boolean {
  const moves = laterTasks.filter((task) => isTaskType(task, 'migrate') && hasSucceeded(task));
  const [newest] = moves;
  if (newest === undefined) return false;
  // A migration is listed on the node that the guest left. If VM 100 is on pve1, and its newest migration left pve1, the tasks
  // of the node from which it came back are missing.
  const isReturnUnseen = newest.node === guest.node;
  const hasOldMove = moves.some(({ start = 0 }) => now - start >= RECENT_TASK_S);
  // The guest was started before it moved, so it may have been stopped on another node.
  const wasStartedBeforeMove = isTaskType(last, 'start');
  return wasStartedBeforeMove || isReturnUnseen || hasOldMove;
}

/** Whether a backup in stop mode may have shut the guest down without a task. For a VM, it leaves one. */
export function mayBeStoppedByBackup({ type, lock }: Pick<Guest, 'type' | 'lock'>): boolean {
  return type === 'lxc' && lock === 'backup';
}

/** Describes a guest that went down without a successful stop task, with anything since its start that may explain it. */
export function stopWithoutTask(
  earlierStart: Task | undefined,
  laterTasks: readonly Task[],
  { guest, boot = 0 }: PowerFacts,
): LastChange {
  const change = { ...UNEXPLAINED_STOP, earlierStart };
  // A task tried to stop the guest and failed, but the guest may have gone down after it gave up. A container's migration
  // (`vzmigrate`) is among those that begin with a shutdown.
  const beginsWithShutdown = (task: Task): boolean => isTaskType(task, 'reboot', 'rollback') || task.type === 'vzmigrate';
  const stopAttempt = laterTasks.find(
    (task) => isTaskType(task, 'stop', 'shutdown') || (beginsWithShutdown(task) && !hasSucceeded(task)),
  );
  if (stopAttempt !== undefined) return { ...change, task: stopAttempt, circumstance: 'failed shutdown' };
  const isInBackup =
    mayBeStoppedByBackup(guest) && laterTasks.some((task) => isTaskType(task, 'backup') && task.state === 'running');
  if (isInBackup) return { ...change, circumstance: 'running backup' };
  // Its node has booted since the guest's start, so it may have gone down with the node.
  const hasBooted = earlierStart?.node === guest.node && boot > (earlierStart.start ?? 0) + CLOCK_TOLERANCE_SECONDS;
  return { ...change, circumstance: hasBooted ? 'boot' : undefined };
}

/**
 * Dates a stop that has no time, with the one that the node's journal shows. A failed shutdown long before that time no longer
 * counts as its cause.
 */
export function withStopTime(change: LastChange | undefined, time: number | undefined): LastChange | undefined {
  if (change === undefined || change.time !== undefined) return change;
  const isAfterLastStart = time !== undefined && time > (change.earlierStart?.start ?? 0);
  if (!isAfterLastStart) return change;
  const isLongAfterShutdown =
    change.circumstance === 'failed shutdown' && time > (change.task?.end ?? time) + SLOW_SHUTDOWN_SECONDS;
  return isLongAfterShutdown ? { ...change, time, task: undefined, circumstance: undefined } : { ...change, time };
}

export function backupAt(time: number | undefined, { guest, tasks, nodeTasks }: PowerFacts): Task | undefined {
  return [...tasks, ...nodeTasks].find((task) => mayHaveBackedUpAt(task, guest, time));
}

/** Whether the task is a backup of this guest, or of several guests, that was running at that time. */
export function mayHaveBackedUpAt(task: Task, { vmid }: Guest, time: number | undefined): boolean {
  return isTaskType(task, 'backup') && (task.id === undefined || taskVmid(task) === vmid) && wasRunningAt(task, time);
}

/**
 * Whether the guest is down without a task that stopped it, or was until HA or a boot brought it back. One that a user has
 * started again was most likely shut down from inside.
 */
export function stoppedUnexpectedly(change: LastChange | undefined): boolean {
  if (change === undefined) return false;
  const { event, by, earlierStart, circumstance } = change;
  if (event === 'stopped') return by === undefined && circumstance !== 'failed shutdown' && circumstance !== 'running backup';
  // A guest that runs again counts only if a boot started it, or HA did or may have without a user's request.
  const isAutomatic = by?.kind === 'boot' || by?.kind === 'HA or root' || (by?.kind === 'HA' && by.user === undefined);
  return earlierStart !== undefined && isAutomatic;
}

export function wentDownWithNode(change: LastChange | undefined): boolean {
  return change?.by?.kind === 'shutdown' || change?.circumstance === 'boot';
}
