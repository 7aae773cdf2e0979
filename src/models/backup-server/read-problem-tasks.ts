import { capFor } from '../../api/call.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import type { ServerCall } from '../../pbs/api/call.ts';
import { readLogs } from '../../pbs/tasks/read-task-log.ts';
import { readTasks, type Task } from '../../pbs/tasks/read-tasks.ts';
import { DAY } from '../../util/time/durations.ts';
import { detectHang, type Hang, runsLong } from './hung.ts';

export interface ProblemTask extends Task {
  readonly hang: Hang | undefined;
}

const DAYS_BACK = 7;
const MAX_TASKS = 1_000;
const MAX_LOGS = 12;

/** Reads the running tasks, and those that ended in the last week and weren't OK, newest first. */
export async function readProblemTasks(call: ServerCall): Promise<Reading<readonly ProblemTask[]>> {
  const since = Math.floor(call.now() / 1000) - DAYS_BACK * DAY;
  const { data: tasks, ...gaps } = await readTasks(call, { errors: true, since }, MAX_TASKS);
  const longRunningUpids = tasks.filter((task) => runsLong(call, task)).map(({ upid }) => upid);
  const logs = await readLogs(call, longRunningUpids.slice(0, capFor(call, MAX_LOGS)));
  const problemTasks = tasks.map((task) => ({ ...task, hang: detectHang(call, task, logs.data.get(task.upid)) }));
  return withGaps(problemTasks, gaps, logs);
}
