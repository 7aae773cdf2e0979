/** Reads the tasks of one backup server as rows for list_backup_server_tasks. */

import { type Reading, withGaps } from '../../api/reading.ts';
import { shortenError } from '../../logs/error-line.ts';
import { excerptText } from '../../logs/log-excerpt.ts';
import { detectHang, hangText, runsLong } from '../../models/backup-server/hung.ts';
import type { ServerCall } from '../../pbs/api/call.ts';
import { readLogs, reasonsOf, type TaskLog } from '../../pbs/tasks/read-task-log.ts';
import { outcomeOf, readTasksOn, type Task, type TaskFilter } from '../../pbs/tasks/read-tasks.ts';
import { needsLog, reasonText, taskExcerpt } from '../../pbs/tasks/reasons.ts';
import { groupBy } from '../../util/collections/group-by.ts';

const MAX_TASKS = 2_000;
const MAX_REASON_CHARS = 120;
const MAX_LOGS = 12;

export function taskRow(task: Task, call: ServerCall, log: TaskLog | undefined) {
  const { start, type, id, user, status, end, upid } = task;
  const state = outcomeOf(status);
  const until = state === 'running' ? call.now() / 1000 : end;
  const hang = detectHang(call, task, log);
  return {
    server: call.session.name,
    start,
    type,
    on: id,
    subject: `${call.session.name} ${subjectKey(task)}`,
    user,
    state,
    duration: until && until - start,
    reason: hang === undefined ? reasonText(status, log && reasonsOf(log)) : hangText(hang),
    upid,
  };
}

export type TaskRow = ReturnType<typeof taskRow> & { readonly times?: number; readonly later_ok?: number | undefined };

const OUTCOMES = { ok: 'succeeded', warning: 'ended with warnings', failed: 'failed', running: 'is running' };

export function taskText({ type, on, state, reason }: TaskRow): string {
  const task = on ? `The ${type} task on ${on}` : `The ${type} task`;
  return `${task} ${OUTCOMES[state]}${reason === undefined ? '' : `: ${shortenError(reason, MAX_REASON_CHARS)}`}`;
}

export interface ListQuery {
  readonly filter: TaskFilter;
  isWanted(task: Task): boolean;
  /** Lists only tasks that failed, warned or hang. Repeated failures share a row. */
  readonly onlyProblems: boolean;
  readonly wantsExcerpt: boolean;
}

export interface TaskRows {
  readonly rows: readonly TaskRow[];
  /** For export, where repeated failures don't share a row. */
  readonly everyRun: readonly TaskRow[];
  /** The newest task that failed, warned or hangs. */
  readonly quote: (Task & { readonly excerpt: string | undefined }) | undefined;
}

export async function readTaskRows(
  call: ServerCall,
  { filter, isWanted, onlyProblems, wantsExcerpt }: ListQuery,
): Promise<Reading<TaskRows>> {
  const [allTasks, errors, running] = await Promise.all([
    readTasksOn(call, filter, MAX_TASKS),
    onlyProblems ? readTasksOn(call, { ...filter, errors: true }, MAX_TASKS) : undefined,
    // A task that hangs may have begun before the period.
    onlyProblems ? readTasksOn(call, { ...filter, since: undefined, running: true }, MAX_TASKS) : undefined,
  ]);
  const longRunning = (running ?? allTasks).data.filter((task) => isWanted(task) && runsLong(call, task));
  const listed = (errors?.data.filter(({ status }) => status !== undefined) ?? allTasks.data).filter(isWanted);
  const laterOk = laterSuccessFinder(allTasks.data);
  const runGroups = [...groupBy(listed, (task) => (onlyProblems ? `${subjectKey(task)} ${task.status}` : task.upid)).values()];
  const latestRuns = runGroups.map(([task]) => task);

  // A failure that a later run made up for is quoted only in a search for problems.
  const problemTask = latestRuns.find((task) => hasProblem(task) && (onlyProblems || laterOk(task) === undefined));
  const quotable = wantsExcerpt && problemTask ? [problemTask] : [];
  const needingLog = [...quotable, ...longRunning, ...latestRuns.filter(({ status }) => needsLog(status))];
  const logs = await readLogs(call, [...new Set(needingLog.map(({ upid }) => upid))].slice(0, MAX_LOGS));
  const hung = longRunning.filter((task) => detectHang(call, task, logs.data.get(task.upid)) !== undefined);
  const newest = wantsExcerpt ? [...hung, ...quotable].sort((a, b) => b.start - a.start)[0] : undefined;
  const quote = newest && { ...newest, excerpt: excerptText(taskExcerpt(logs.data.get(newest.upid)?.lines ?? [])) };

  const toRow = (task: Task): TaskRow => taskRow(task, call, logs.data.get(task.upid));
  if (!onlyProblems) return withGaps({ rows: listed.map(toRow), everyRun: listed.map(toRow), quote }, allTasks, logs);
  const toFailureRow = (task: Task, times: number): TaskRow => ({ ...toRow(task), times, later_ok: laterOk(task) });
  const rows = [...hung.map(toRow), ...runGroups.map((runs) => toFailureRow(runs[0], runs.length))];
  const everyRun = [...hung.map(toRow), ...listed.map((task) => toFailureRow(task, 1))];
  return withGaps({ rows, everyRun, quote }, errors ?? allTasks, logs);
}

/** Returns a function that gives the start of a later, successful run of a task. */
function laterSuccessFinder(tasks: readonly Task[]): (task: Task) => number | undefined {
  const succeeded = groupBy(
    tasks.filter(({ status }) => status === 'OK'),
    subjectKey,
  );
  return (task) => succeeded.get(subjectKey(task))?.find(({ start }) => start > task.start)?.start;
}

/** Returns a key that is equal for the runs of the same task. A backup's task names no namespace, so its user is included. */
function subjectKey({ type, id, user }: Task): string {
  return `${type} ${id} ${type === 'backup' ? user : ''}`;
}

function hasProblem({ status }: Pick<Task, 'status'>): boolean {
  return status !== undefined && status !== 'OK';
}
