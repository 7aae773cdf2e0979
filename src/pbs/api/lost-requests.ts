/** The server counts who reads a datastore, and a request that hangs stays in that count. So one process can see what another lost. */
import { setTimeout as sleep } from 'node:timers/promises';
import { intOf, rawOf, rowsOf, textOf } from '../../api/lenient.ts';
import { attempt } from '../../api/reading.ts';
import { type Rights, readRights } from './rights.ts';
import type { ServerCall } from './server-call.ts';
import type { Watch } from './silence.ts';
import { parseUpid } from './upid.ts';

/** The types of task that read the datastore with which their id begins. */
const READING_TASK = /^(?:verif|reader|tape-backup)/;
/** Stands in a sync job's task id where a remote would. */
const NO_REMOTE = '-';
/** Ordinary requests count too, for a moment, so a surplus has to last. */
const LOOKS = 3;
const BETWEEN_LOOKS_MS = 400;

export function seesReaders(rights: Rights, store: string): boolean {
  return rights.has('Datastore.Audit', `/datastore/${store}`);
}

/** Whether a datastore has more readers than tasks and this process explain. Undefined if the count can't be read. */
export async function hasLostRequests(call: ServerCall, watch: Watch, store: string): Promise<boolean | undefined> {
  if (!seesReaders(await readRights(call), store)) return undefined;
  const { data } = await attempt({}, async () => {
    for (let look = 0; look < LOOKS; look += 1) {
      if (look > 0) await sleep(BETWEEN_LOOKS_MS);
      const { read, write } = rawOf((await call.get('/admin/datastore/{store}/active-operations', { store })).data);
      const others = (intOf(read) ?? 0) - watch.countWaiting(store);
      if (others <= 0 || others <= (await countReadingTasks(call, store, intOf(write) ?? 0))) return false;
    }
    return true;
  });
  return data;
}

/** One too many would hide a lost request, so only tasks that surely read the datastore count. */
async function countReadingTasks(call: ServerCall, store: string, writers: number): Promise<number> {
  const { data } = await call.get('/nodes/localhost/tasks', {}, { running: true, limit: 1_000 });
  const tasks = rowsOf(data).flatMap((row) => parseUpid(textOf(row['upid'])) ?? []);
  const readers = tasks.filter(({ type, id }) => READING_TASK.test(type) && id.split(/[:/]/, 1)[0] === store);
  const syncs = tasks.filter(({ type }) => type === 'syncjob').map(({ id }) => id.split(':'));
  const localCopies = syncs.filter(([remote, source]) => remote === NO_REMOTE && source === store);
  const withRemotes = syncs.filter(([remote, , own]) => remote !== NO_REMOTE && own === store);
  // The id doesn't tell a push, which reads, from a pull, which writes.
  const pushes = Math.max(0, withRemotes.length - writers);
  return readers.length + localCopies.length + pushes;
}
