import { capFor } from '../../api/call.ts';
import { eachOnItsNode } from '../../api/fan-out.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import { shortenError } from '../../logs/error-line.ts';
import type { Call } from '../api/call.ts';
import { readTail } from '../logs/read-node-log.ts';
import { failureReason, needsLog } from '../tasks/failure-reason.ts';
import { MAX_STATUS_CHARS } from '../tasks/read-tasks.ts';
import type { JobAndState } from './read-replication.ts';
import { isFailing } from './replication-status.ts';

const LOG_LINES = 50;
/** Maximum number of logs that are read for one answer. */
const MAX_REPLICATION_LOGS = 5;
/** Matches the time and the job id that begin a line: `2026-01-31 02:00:01 100-0: `. */
const LINE_PREFIX = /^[\d-]+ [\d:]+ \d+-\d+: /;

export interface ReplicationLog {
  /** The end of the last run's log, oldest line first. Empty if the job has never run. */
  readonly lines: readonly string[];
  /** The log's first specific error, if the job's own error is vague. */
  readonly reason: string | undefined;
}

/** Whether a job fails with an error that only its log explains. */
export function failsVaguely(replication: JobAndState): boolean {
  return isFailing(replication) && needsLog(replication.state?.error);
}

/**
 * Reads the logs of the first few jobs whose source node has answered, keyed by job id.
 *
 * Source: GET /nodes/{node}/replication/{id}/log (VM.Audit on the guest or Sys.Audit on the node; at most two requests each).
 */
export async function readReplicationLogs(
  call: Call,
  jobs: readonly JobAndState[],
): Promise<Reading<ReadonlyMap<string, ReplicationLog>>> {
  const readableJobs = jobs.flatMap((replication) =>
    replication.job.source === undefined || replication.state === undefined
      ? []
      : [{ ...replication, node: replication.job.source }],
  );
  const tails = await eachOnItsNode(call, readableJobs.slice(0, capFor(call, MAX_REPLICATION_LOGS)), (_, { node, job: { id } }) =>
    readTail((start, limit) => call.get('/nodes/{node}/replication/{id}/log', { node, id }, { start, limit }), LOG_LINES),
  );
  const logs = tails.results.map(({ item, data }) => {
    const lines = data.lines.toReversed();
    return [item.job.id, { lines, reason: failsVaguely(item) ? findReason(lines) : undefined }] as const;
  });
  return withGaps(new Map(logs), tails.gaps);
}

/** Replaces the job's error with the reason in its log, if that was read and gives one. */
export function withLoggedReason<R extends JobAndState>(
  replication: R,
  logs: ReadonlyMap<string, ReplicationLog> | undefined,
): R {
  const { job, state } = replication;
  const reason = logs?.get(job.id)?.reason;
  return state === undefined || reason === undefined ? replication : { ...replication, state: { ...state, error: reason } };
}

function findReason(lines: readonly string[]): string | undefined {
  const messages = lines.map((line) => line.replace(LINE_PREFIX, ''));
  // Skip the closing line, which only repeats the job's error.
  const reason = failureReason(
    messages.filter((message) => !message.startsWith('end replication job')),
    undefined,
  );
  return reason && shortenError(reason, MAX_STATUS_CHARS);
}
