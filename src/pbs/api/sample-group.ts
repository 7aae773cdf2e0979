/** Finds a group that exists, without opening its datastore. */

import { oncePerCall } from '../../api/ask-once.ts';
import { createCallerMemory } from '../../api/caller-memory.ts';
import { intOf, rowsOf, textOf } from '../../api/lenient.ts';
import { attempt } from '../../api/reading.ts';
import type { ServerCall } from './server-call.ts';

/** A group, as the query that lists its snapshots. */
type GroupQuery = Readonly<Record<'ns' | 'backup-type' | 'backup-id', string | undefined>>;

/** By datastore. */
const seen = createCallerMemory<Map<string, GroupQuery>>();

/** Keeps the group of a list that is cheapest to open. */
export function rememberSampleGroup(call: ServerCall, store: string, namespace: string, groups: unknown): void {
  const counted = rowsOf(groups).map((row) => ({ row, count: intOf(row['backup-count']) ?? 0 }));
  const [smallest] = counted.filter(({ count }) => count > 0).sort((a, b) => a.count - b.count);
  if (smallest === undefined) return;
  const { 'backup-type': type, 'backup-id': id } = smallest.row;
  const group = { ns: textOf(namespace), 'backup-type': textOf(type), 'backup-id': textOf(id) };
  seen.set(call, (seen.get(call) ?? new Map<string, GroupQuery>()).set(store, group));
}

/** The group may have been removed since, so an empty list of its snapshots proves nothing. */
export async function findSampleGroup(call: ServerCall, store: string): Promise<GroupQuery | undefined> {
  return seen.get(call)?.get(store) ?? (await attempt({}, () => readLastBackedUp(call, store))).data;
}

/** A backup task's id lacks the namespace, but its log begins with the snapshot's whole path. */
const readLastBackedUp = oncePerCall(async (call: ServerCall, store: string): Promise<GroupQuery | undefined> => {
  const tasks = await call.get('/nodes/localhost/tasks', {}, { store, typefilter: 'backup', limit: 1 });
  const upid = textOf(rowsOf(tasks.data)[0]?.['upid']);
  if (upid === undefined) return undefined;
  const log = await call.get('/nodes/localhost/tasks/{upid}/log', { upid }, { limit: 1 });
  const firstLine = textOf(rowsOf(log.data)[0]?.['t']) ?? '';
  const [, above, type, id] = /"((?:ns\/[\w.-]+\/){0,7})(vm|ct|host)\/([\w.-]+)\/\d{4}-/.exec(firstLine) ?? [];
  if (above === undefined) return undefined;
  const namespaces = above.split('/').filter((_, index) => index % 2 === 1);
  return { ns: textOf(namespaces.join('/')), 'backup-type': type, 'backup-id': id };
}, String);
