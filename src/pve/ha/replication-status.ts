import type { Replication } from './read-replication.ts';

/** Most severe first. */
export const REPLICATION_STATUSES = ['failing', 'unknown', 'late', 'never ran', 'running', 'ok', 'disabled'] as const;
export type ReplicationStatus = (typeof REPLICATION_STATUSES)[number];

/**
 * A failure counts as lasting once it has happened this many times in a row. Proxmox VE retries within minutes, so fewer may
 * only mean that the target was restarting.
 */
export const LASTING_FAILURES = 3;

export function isFailing({ job, state }: Omit<Replication, 'interval'>): boolean {
  return !job.disabled && state !== undefined && (state.failCount > 0 || state.error !== undefined);
}

/** For how many seconds the job's current run has lasted, if one is in progress. */
export function runningFor({ state }: Pick<Replication, 'state'>, now: number): number | undefined {
  return state?.running === true && state.lastTry !== undefined ? Math.max(0, now - state.lastTry) : undefined;
}

/**
 * Classifies a job. It is `late` if its last sync is older than the allowed intervals plus the duration of its last run.
 *
 * @param now seconds since the epoch, by the cluster's clock
 * @param allowedIntervals the `replication-intervals` threshold
 */
export function replicationStatus(
  { job, state, interval }: Replication,
  now: number,
  allowedIntervals: number,
): ReplicationStatus {
  if (job.disabled) return 'disabled';
  if (state === undefined) return 'unknown';
  if (isFailing({ job, state })) return 'failing';
  if (state.lastSync === undefined) return state.running ? 'running' : 'never ran';
  if (interval !== undefined && now - state.lastSync > allowedIntervals * interval + (state.duration ?? 0)) return 'late';
  return state.running ? 'running' : 'ok';
}

/** Whether a job has only just begun to fail, and its replica is still current. The parameters are those of `replicationStatus`. */
export function hasJustFailed({ job, state, interval = 0 }: Replication, now: number, allowedIntervals: number): boolean {
  if (!isFailing({ job, state }) || state?.lastSync === undefined) return false;
  return state.failCount < LASTING_FAILURES && now - state.lastSync <= allowedIntervals * interval;
}
