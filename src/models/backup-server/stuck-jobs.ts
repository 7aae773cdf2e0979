import type { Job } from '../../pbs/jobs/job.ts';
import { detectHang, type Hang } from './hung.ts';
import type { ServerSurvey } from './read-survey.ts';

/** Returns why a job's current run seems to hang; undefined if it doesn't, or if the job isn't running. */
export function hangOfJob({ kind, last: lastRun }: Job, { problemTasks, call }: ServerSurvey): Hang | undefined {
  const hasEnded = lastRun?.status !== undefined;
  if (lastRun?.start === undefined || hasEnded) return undefined;
  const task = problemTasks.find(({ upid }) => upid === lastRun.upid);
  if (task !== undefined) return task.hang;
  // The token can't see the task or its log, so the run is judged by its duration alone.
  const runningTask = { type: kind, start: lastRun.start, status: undefined };
  return detectHang(call, runningTask, undefined);
}
