import type { Job } from '../../pbs/jobs/job.ts';
import { detectHang, type Hang } from './hung.ts';
import type { ServerSurvey } from './read-survey.ts';

/** Whether a job's current run hangs. A token that can't see its task still sees when it began. */
export function hangOfJob({ kind, last }: Job, { problemTasks, call }: ServerSurvey): Hang | undefined {
  if (last?.start === undefined || last.status !== undefined) return undefined;
  const task = problemTasks.find(({ upid }) => upid === last.upid);
  return task === undefined ? detectHang(call, { type: kind, start: last.start, status: undefined }, undefined) : task.hang;
}
