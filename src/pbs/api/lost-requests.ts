/** The server counts who reads a datastore, and a request that hangs stays in that count. So one process can see what another lost. */
import { setTimeout as sleep } from 'node:timers/promises';
import { intOf, rawOf, rowsOf, textOf } from '../../api/lenient.ts';
import { attempt } from '../../api/reading.ts';
import { type Rights, readRights } from './rights.ts';
import type { ServerCall } from './server-call.ts';
import type { Watch } from './silence.ts';
import { parseUpid } from './upid.ts';

/** The types of task that count as a reader for as long as they run. */
const READING_TASK = /^(?:verif|reader|syncjob|tape-backup)/;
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
      const operations = await call.get('/admin/datastore/{store}/active-operations', { store });
      const others = (intOf(rawOf(operations.data)['read']) ?? 0) - watch.countWaiting(store);
      if (others <= 0 || others <= (await countReadingTasks(call, store))) return false;
    }
    return true;
  });
  return data;
}

async function countReadingTasks(call: ServerCall, store: string): Promise<number> {
  const { data } = await call.get('/nodes/localhost/tasks', {}, { running: true, limit: 1_000 });
  const tasks = rowsOf(data).flatMap((row) => parseUpid(textOf(row['upid'])) ?? []);
  return tasks.filter(({ type, id }) => READING_TASK.test(type) && id.split(/[:/]/).includes(store)).length;
}
