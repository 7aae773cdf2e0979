/** Parses a snapshot's verification result. A sync job copies the result with the manifest, so it can belong to another copy. */

import { attemptReading } from '../../api/attempt.ts';
import { oncePerCall } from '../../api/call-cache.ts';
import { textOf } from '../../api/lenient.ts';
import { areKnownToDiffer } from '../../util/known-to-differ.ts';
import type { ServerCall } from '../api/call.ts';
import { parseUpid } from '../api/upid.ts';
import { readSyncJobs } from '../jobs/read-jobs.ts';
import { readTasks } from '../tasks/read-tasks.ts';

export interface Verification {
  /** `failed-elsewhere`: another copy failed. A sync checks each chunk that it fetches, so this one may well be intact. */
  readonly state: 'ok' | 'failed' | 'failed-elsewhere';
  /** When the verifying task started. */
  readonly time: number | undefined;
  /** The host and the datastore on which it ran. */
  readonly node: string | undefined;
  readonly datastore: string | undefined;
}

/**
 * Returns undefined if the snapshot has no result.
 *
 * @param location where the snapshot is stored. A failure counts as this copy's unless the task is known to have run
 * elsewhere.
 */
export function parseVerification(
  state: unknown,
  upid: string | undefined,
  location: Partial<Pick<Verification, 'node' | 'datastore'>> = {},
): Verification | undefined {
  if (state !== 'ok' && state !== 'failed') return undefined;
  const task = parseUpid(upid);
  const node = task?.node;
  // Every kind of verification task has an id that starts with its datastore.
  const datastore = textOf(task?.id.split(/[:/]/, 1)[0]);
  const isElsewhere =
    task?.type.startsWith('verif') && (areKnownToDiffer(datastore, location.datastore) || areKnownToDiffer(node, location.node));
  return { state: state === 'failed' && isElsewhere ? 'failed-elsewhere' : state, time: task?.start, node, datastore };
}

/** The server's host name, which only task ids show. Undefined if the token sees none. */
export const readHostName = oncePerCall(async (call: ServerCall): Promise<string | undefined> => {
  const { data: tasks = [] } = await attemptReading(() => readTasks(call, {}, 1));
  if (tasks[0] !== undefined) return tasks[0].node;
  const { data: jobs = [] } = await attemptReading(() => readSyncJobs(call));
  return jobs.flatMap(({ last }) => parseUpid(last?.upid) ?? []).sort((a, b) => b.start - a.start)[0]?.node;
});
