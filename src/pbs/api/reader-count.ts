/**
 * Detects requests that hang on a backup server. The server counts each datastore's readers, and a request stays in that
 * count until it ends or the server restarts. So a lasting surplus of readers over running tasks points to a lost request.
 */

import { attempt } from '../../api/attempt.ts';
import { ApiError } from '../../api/errors.ts';
import { intOf, rawOf, rowsOf, textOf } from '../../api/lenient.ts';
import { type Rights, readRights } from './rights.ts';
import type { ServerCall } from './server-call.ts';
import { parseUpid, type Upid } from './upid.ts';

/** Whether running tasks account for all readers. `unknown` if the token can't see the count, or the tasks behind it. */
export type Readers = 'explained' | 'unexplained' | 'unknown';

/** The types of task that read the datastore with which their id begins. */
const READING_TASK = /^(?:verif|reader|tape-backup)/;
/**
 * Matches the task id of the verification that follows a backup. The server counts that as the backup's writer, not as a
 * reader.
 */
const NEW_SNAPSHOT_VERIFICATION = /^[^:]+:(?:vm|ct|host)\/[^/]+\/[0-9A-F]{8}$/;
/** Replaces the remote in the task id of a local sync job. */
const NO_REMOTE = '-';
/** A surplus must last at least this long, because ordinary requests are counted too while they run. */
const MIN_WAIT_MS = 600;
const FIRST_PAUSE_MS = 200;

export function canCountReaders(rights: Rights, store: string): boolean {
  return rights.has('Datastore.Audit', `/datastore/${store}`);
}

/**
 * Polls a datastore's readers until the surplus is gone, or the wait is over.
 *
 * @param waitMs how long to wait for a surplus to end
 * @param countHarmless returns how many of the readers are known to be harmless requests
 */
export async function judgeReaders(
  call: ServerCall,
  store: string,
  waitMs: number,
  countHarmless = (): number => 0,
): Promise<Readers> {
  const rights = await readRights(call);
  if (!canCountReaders(rights, store)) return 'unknown';
  const { data = 'unknown' } = await attempt({}, async (): Promise<Readers> => {
    let msLeft = Math.max(MIN_WAIT_MS, waitMs);
    let pauseMs = FIRST_PAUSE_MS;
    while ((await countSurplus(call, store)) > countHarmless()) {
      // If other users' tasks are hidden from the token, one of them may explain the surplus.
      if (msLeft <= 0) return rights.has('Sys.Audit', '/system/tasks') ? 'unexplained' : 'unknown';
      await call.session.clock.sleep(Math.min(pauseMs, msLeft));
      msLeft -= pauseMs;
      pauseMs *= 2;
    }
    return 'explained';
  });
  return data;
}

async function countSurplus(call: ServerCall, store: string): Promise<number> {
  const before = await readCount(call, store);
  if (before.readers === 0) return 0;
  const { data } = await call.get('/nodes/localhost/tasks', {}, { running: true, limit: 1_000 });
  const tasks = rowsOf(data).flatMap((row) => parseUpid(textOf(row['upid'])) ?? []);
  // Count again and take the higher count. A task that has just started would otherwise cancel out a request that hangs.
  const after = await readCount(call, store);
  return Math.max(before.readers, after.readers) - countReadingTasks(tasks, store, after.writers);
}

async function readCount(call: ServerCall, store: string): Promise<Record<'readers' | 'writers', number>> {
  const { read, write } = rawOf((await call.get('/admin/datastore/{store}/active-operations', { store })).data);
  const readers = intOf(read);
  if (readers === undefined) throw new ApiError('malformed-answer', 'The API response has no count of readers.');
  return { readers, writers: intOf(write) ?? 0 };
}

/** Counts the tasks that are certain to read the datastore. Counting one too many would hide a request that hangs. */
function countReadingTasks(tasks: readonly Upid[], store: string, writers: number): number {
  const storeTasks = tasks.filter(({ id }) => id.split(/[:/]/, 1)[0] === store);
  const readers = storeTasks.filter(
    ({ type, id }) => READING_TASK.test(type) && !(type === 'verify' && NEW_SNAPSHOT_VERIFICATION.test(id)),
  );
  // A sync job's id begins with `remote:remote datastore:local datastore`.
  const syncs = tasks.filter(({ type }) => type === 'syncjob').map(({ id }) => id.split(':'));
  const localCopies = syncs.filter(([remote, source]) => remote === NO_REMOTE && source === store);
  const remoteSyncs = syncs.filter(([remote, , local]) => remote !== NO_REMOTE && local === store);
  // The id doesn't distinguish a push, which reads, from a pull, which writes, so assume that every writer is a pull.
  const pushes = Math.max(0, remoteSyncs.length - writers);
  return readers.length + localCopies.length + pushes;
}
