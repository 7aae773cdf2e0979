/** The server counts who reads a datastore. A request stays in that count until it ends or the server restarts. */
import { ApiError } from '../../api/errors.ts';
import { intOf, rawOf, rowsOf, textOf } from '../../api/lenient.ts';
import { attempt } from '../../api/reading.ts';
import { type Rights, readRights } from './rights.ts';
import type { ServerCall } from './server-call.ts';
import { parseUpid, type Upid } from './upid.ts';

/** Whether running tasks account for all readers. `unknown` if the token can't see the count, or the tasks behind it. */
export type Readers = 'explained' | 'unexplained' | 'unknown';

/** The types of task that read the datastore with which their id begins. */
const READING_TASK = /^(?:verif|reader|tape-backup)/;
/** The id of the verification that follows a backup. It counts as that backup's writer. */
const NEW_SNAPSHOT_VERIFICATION = /^[^:]+:(?:vm|ct|host)\/[^/]+\/[0-9A-F]{8}$/;
/** Stands in a sync job's task id where a remote would. */
const NO_REMOTE = '-';
/** Ordinary requests count too, for a moment, so a surplus has to last. */
const MIN_WAIT_MS = 600;
const FIRST_PAUSE_MS = 200;

export function canCount(rights: Rights, store: string): boolean {
  return rights.has('Datastore.Audit', `/datastore/${store}`);
}

/**
 * @param waitMs how long to wait for a surplus to end
 * @param countHarmless how many of the readers are known to be harmless requests
 */
export async function judgeReaders(
  call: ServerCall,
  store: string,
  waitMs = 0,
  countHarmless = (): number => 0,
): Promise<Readers> {
  const rights = await readRights(call);
  if (!canCount(rights, store)) return 'unknown';
  const { data = 'unknown' } = await attempt({}, async (): Promise<Readers> => {
    let msLeft = Math.max(MIN_WAIT_MS, waitMs);
    for (let pauseMs = FIRST_PAUSE_MS; (await countSurplus(call, store)) > countHarmless(); pauseMs *= 2) {
      if (msLeft <= 0) return rights.has('Sys.Audit', '/system/tasks') ? 'unexplained' : 'unknown';
      await call.session.clock.sleep(Math.min(pauseMs, msLeft));
      msLeft -= pauseMs;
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
  // A task that has started since the first count must not explain one of its readers.
  const after = await readCount(call, store);
  return Math.max(before.readers, after.readers) - countReadingTasks(tasks, store, after.writers);
}

async function readCount(call: ServerCall, store: string): Promise<Record<'readers' | 'writers', number>> {
  const { read, write } = rawOf((await call.get('/admin/datastore/{store}/active-operations', { store })).data);
  const readers = intOf(read);
  if (readers === undefined) throw new ApiError('malformed-answer', 'The API response has no count of readers.');
  return { readers, writers: intOf(write) ?? 0 };
}

/** One too many would hide a request that hangs, so only tasks that surely read the datastore count. */
function countReadingTasks(tasks: readonly Upid[], store: string, writers: number): number {
  const storeTasks = tasks.filter(({ id }) => id.split(/[:/]/, 1)[0] === store);
  const readers = storeTasks.filter(
    ({ type, id }) => READING_TASK.test(type) && !(type === 'verify' && NEW_SNAPSHOT_VERIFICATION.test(id)),
  );
  const syncs = tasks.filter(({ type }) => type === 'syncjob').map(({ id }) => id.split(':'));
  const localCopies = syncs.filter(([remote, source]) => remote === NO_REMOTE && source === store);
  const remoteSyncs = syncs.filter(([remote, , local]) => remote !== NO_REMOTE && local === store);
  // The id doesn't tell a push, which reads, from a pull, which writes.
  const pushes = Math.max(0, remoteSyncs.length - writers);
  return readers.length + localCopies.length + pushes;
}
