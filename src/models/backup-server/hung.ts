/** Tells a task that hangs from one that only takes long. A hung task never fails, so no list of failures would name it. */

import { formatDuration } from '../../answer/units.ts';
import { thresholdOf } from '../../config/health-thresholds.ts';
import { shortenError } from '../../logs/error-line.ts';
import type { ServerCall } from '../../pbs/api/call.ts';
import type { TaskLog } from '../../pbs/tasks/read-task-log.ts';
import type { Task } from '../../pbs/tasks/read-tasks.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';

const MAX_LINE_CHARS = 120;
/** Healthy work on a large datastore can take this long. */
export const LONGEST_HEALTHY_TASK_SECONDS = 3 * DAY;

type Clock = Pick<ServerCall, 'now' | 'session'>;
type Run = Pick<Task, 'status' | 'start' | 'type'>;

/** Why a task seems to hang. Its times are in seconds. */
export interface Hang {
  readonly runningFor: number;
  /** For how long its log hasn't grown. Undefined if the log wasn't read, so that its duration is the only sign. */
  readonly silence: { readonly duration: number; readonly lastLine: string } | undefined;
}

function isLongAgo(call: Clock, time: number): boolean {
  return call.now() / 1000 - time > thresholdOf(call.session.health.thresholds, 'task-hours') * HOUR;
}

/**
 * Whether a task is still running after the `task-hours` threshold. A console (`termproxy`) doesn't count: it runs for as
 * long as it is open.
 */
export function runsLong(call: Clock, { status, start, type }: Run): boolean {
  return status === undefined && type !== 'termproxy' && isLongAgo(call, start);
}

/**
 * Returns why a task seems to hang, or undefined if it doesn't. A verification or a sync can take days, but then its log
 * grows.
 *
 * @param log undefined if it wasn't read
 */
export function detectHang(call: Clock, task: Run, log: TaskLog | undefined): Hang | undefined {
  if (!runsLong(call, task)) return undefined;
  const now = call.now() / 1000;
  const runningFor = now - task.start;
  if (log === undefined) return { runningFor, silence: undefined };
  const { lastWritten = task.start, lines } = log;
  if (!isLongAgo(call, lastWritten)) return undefined;
  return { runningFor, silence: { duration: now - lastWritten, lastLine: lines.at(-1)?.text ?? '' } };
}

export function hangText({ silence }: Hang): string {
  if (silence === undefined) return 'may be stuck: it runs unusually long';
  const after = silence.lastLine === '' ? '' : `, after: ${shortenError(silence.lastLine, MAX_LINE_CHARS)}`;
  return `may be stuck: nothing logged for ${formatDuration(silence.duration)}${after}`;
}
