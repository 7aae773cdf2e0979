/** Turns tasks and replication runs into events. */

import { counted, formatDuration } from '../../answer/units.ts';
import { shortenError } from '../../logs/error-line.ts';
import type { Grade, TimelineEvent } from '../../models/incidents/timeline.ts';
import { minuteOf } from '../../models/metrics/observation-text.ts';
import type { Replication } from '../../pve/ha/read-replication.ts';
import { isFailing } from '../../pve/ha/replication-status.ts';
import { migrationBehind } from '../../pve/tasks/guest-moves.ts';
import { FAILURES, MAX_STATUS_CHARS, type Task, type TaskState, taskVmid } from '../../pve/tasks/read-tasks.ts';
import { streakOf } from '../../pve/tasks/streaks.ts';
import { actionName, isTaskType } from '../../pve/tasks/task-types.ts';
import { MINUTE } from '../../util/time/durations.ts';
import type { Period } from '../../util/time/period.ts';
import { type Repeats, repeatsIn, timesText } from '../tasks/repeats.ts';
import { foldRoutine, type Runs } from '../tasks/routine.ts';

const TASK_GRADES: Readonly<Record<TaskState, Grade>> = {
  failed: 'error',
  warning: 'warning',
  unknown: 'warning',
  running: 'info',
  ok: 'info',
  closed: 'info',
};

/** What tells the tasks that root seems to have run apart. */
export interface TaskOrigins {
  /** By UPID. */
  readonly byHa: ReadonlyMap<string, boolean>;
  readonly migrations: readonly Task[];
}

/**
 * Creates the events of tasks. A single run stands at its end if it had a problem or began before the time range, and at its start
 * otherwise. One that outlasted the range stands at the start of that. Repeated runs stand where the first began.
 *
 * @param causes what the logs of failed tasks add to their status, by UPID
 */
export function taskEvents(
  tasks: readonly Task[],
  span: Period,
  causes: ReadonlyMap<string, string> = new Map(),
  { byHa, migrations }: TaskOrigins = { byHa: new Map(), migrations: tasks.filter((task) => isTaskType(task, 'migrate')) },
): readonly TimelineEvent[] {
  return foldRepeats(foldRoutine(tasks, span.to - span.from)).flatMap(
    ({ last, count, since, recovery, isRoutine, repeats }): TimelineEvent[] => {
      const { start, end, upid } = last;
      if (start === undefined) return [];
      const grade = TASK_GRADES[last.state];
      const isDatedToEnd = end !== undefined && (grade !== 'info' || start < span.from);
      const migration = migrationBehind(last, migrations);
      const user = byHa.get(upid) === true ? 'HA' : last.user;
      const subject = [
        migration?.type === 'qmigrate' ? 'arrival' : actionName(last),
        last.id && (taskVmid(last) === undefined ? last.id : `of ${last.id}`),
        migration === undefined
          ? user && `by ${user}`
          : `by ${migration.type === 'qmigrate' ? 'live ' : ''}migration from ${migration.node}`,
      ]
        .filter(Boolean)
        .join(' ');
      const event = { source: 'task', node: last.node, vmid: taskVmid(last), upid } as const;
      if (count === 1 && ranThroughout(last, span))
        return [{ ...event, time: span.from, grade: 'info', what: `${subject} ran throughout, since ${minuteOf(start)}` }];
      const later = recovery === undefined ? '' : ` (succeeded later, at ${minuteOf(recovery.start ?? 0)})`;
      const times = repeats === undefined ? `${count} times` : `${timesText(repeats)}${longestText(repeats)}`;
      const outcome =
        count === 1 ? describeOutcome(last, isDatedToEnd) : `${RESULTS[last.state]} ${times}, last at ${minuteOf(start)}`;
      const [cause] = (repeats ?? [last]).flatMap((run) => causes.get(run.upid) ?? []);
      const why = cause ?? (FAILURES.includes(last.state) ? (last.status ?? 'no reason given') : undefined);
      const reason = why === undefined ? '' : `: ${why}`;
      const time = count > 1 ? Math.max(since ?? start, span.from) : isDatedToEnd ? end : start;
      const what = shortenError(`${subject} ${outcome}${later}${reason}`, MAX_STATUS_CHARS);
      const name = `${actionName(last)} ${RESULTS[last.state]}`;
      const episodes = (count === 1 ? [time] : [time, Math.min(end ?? start, span.to)]).map((at) => ({ from: at, to: at }));
      const course = { episodes, runs: count, keepsFailing: count > 1 && grade === 'error' && recovery === undefined };
      const words = { what, name, reason: why && `${why}${later}` };
      return [{ ...event, ...course, ...words, time, grade, isRoutine: isRoutine && grade === 'info' }];
    },
  );
}

function ranThroughout(task: Task, { from, to }: Period): boolean {
  const { start = from, end = start, state } = task;
  // A task that died with its node gets the time of the next boot as its end.
  if (isTaskType(task, 'console') || state === 'unknown') return false;
  return start < from && (state === 'running' || end > to);
}

/** Joins the single runs of a task that ran many times. */
function foldRepeats(allRuns: readonly Runs[]): readonly (Runs & { readonly repeats?: Repeats })[] {
  const groups = repeatsIn(allRuns.filter(({ isRoutine }) => !isRoutine).map(({ last }) => last));
  const byNewest = new Map(groups.map((repeats) => [repeats[0], repeats]));
  const folded = new Set(groups.flat());
  return allRuns.flatMap((runs) => {
    const repeats = byNewest.get(runs.last);
    if (repeats !== undefined) return [{ ...runs, ...streakOf(repeats), repeats }];
    return folded.has(runs.last) ? [] : [runs];
  });
}

function longestText(runs: Repeats): string {
  const longest = Math.max(...runs.map(({ start = 0, end = start }) => end - start));
  return longest < MINUTE ? '' : `, for up to ${formatDuration(longest)}`;
}

const RESULTS: Readonly<Record<TaskState, string>> = {
  failed: 'failed',
  warning: 'ended with warnings',
  unknown: 'ended with an unknown result',
  running: 'started and is still running',
  ok: 'succeeded',
  closed: 'closed',
};

function describeOutcome({ state, start = 0, end }: Task, isDatedToEnd: boolean): string {
  if (end === undefined || state === 'unknown') return RESULTS[state];
  const took = formatDuration(Math.max(0, end - start));
  return state === 'ok' && !isDatedToEnd ? `ran for ${took}` : `${RESULTS[state]} after ${took}`;
}

/** A failing replication job shows its last success and its last run, and that all runs in between failed. */
export function replicationEvents(jobs: readonly Replication[], span: Period): readonly TimelineEvent[] {
  return jobs.flatMap(({ job, state }): TimelineEvent[] => {
    if (state?.lastTry === undefined || !isFailing({ job, state })) return [];
    const { lastTry, lastSync, failCount, error } = state;
    const toEvent = (time: number, grade: Grade, what: string): TimelineEvent => ({
      time,
      source: 'replication',
      grade,
      node: job.source,
      vmid: job.vmid,
      what: shortenError(`replication ${job.id} to ${job.target ?? '?'} ${what}`, MAX_STATUS_CHARS),
    });
    const failures = counted(failCount, 'failure');
    const history = lastSync === undefined ? 'never succeeded' : `${failures} since it last succeeded, at ${minuteOf(lastSync)}`;
    const lastFailure: TimelineEvent = {
      ...toEvent(lastTry, 'error', `failed (${history})${error === undefined ? '' : `: ${error}`}`),
      reason: `${error ?? 'no reason given'} (to ${job.target ?? '?'}; ${history})`,
      runs: failCount,
      keepsFailing: true,
      failingSince: lastSync === undefined || failCount < 2 ? undefined : Math.max(lastSync, span.from),
    };
    if (lastSync === undefined) return [lastFailure];
    // One problem is one error, so the last success stands for it only in a period that ends before the last run.
    const isLastRunAfterPeriod = lastTry > span.to;
    if (lastSync >= span.from)
      return [
        toEvent(lastSync, isLastRunAfterPeriod ? 'error' : 'info', `succeeded for the last time; ${failures} since`),
        lastFailure,
      ];
    return isLastRunAfterPeriod
      ? [toEvent(span.from, 'warning', `has not succeeded since ${minuteOf(lastSync)}`)]
      : [lastFailure];
  });
}
