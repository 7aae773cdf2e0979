/** Garbage collection notices a missing chunk, but marks no snapshot: only its log names the one that needs the chunk. */
import { DAY } from '../../answer/durations.ts';
import { groupBy } from '../../api/group-by.ts';
import { complete, type Reading, truncationGaps, withGaps } from '../../api/reading.ts';
import { readRights } from '../api/rights.ts';
import { oncePerCall } from '../api/server-call.ts';
import { type Place, placeText } from '../datastores/place.ts';
import { readLogs } from '../tasks/read-task-log.ts';
import { outcomeOf, readTasks, seesAllTasks } from '../tasks/read-tasks.ts';

/** When a chunk was found missing, by `snapshotKey`. */
export type MissingChunks = ReadonlyMap<string, number>;

/** Long enough for a monthly schedule. */
const LOOK_BACK = 35 * DAY;
const MAX_TASKS = 1_000;

const MISSING_CHUNK = /non-existent chunk \S+ required by "(.+)"$/;
const INDEX_FILE = /((?:\/ns\/[^/]+){0,7})\/((?:vm|ct|host)\/[^/]+)\/([\d:T-]+Z)\/[^/]+$/;

/** @param group such as `vm/100` */
export function snapshotKey(place: Place, group: string, time: number): string {
  return `${placeText(place)} ${group} ${time}`;
}

/** Reads what the last garbage collection of each datastore missed. A run that broke off hasn't seen every snapshot. */
export const readMissingChunks = oncePerCall(async (call): Promise<Reading<MissingChunks>> => {
  if (!seesAllTasks(await readRights(call))) return complete(new Map());
  const since = Math.floor(call.now() / 1000) - LOOK_BACK;
  const { data: tasks } = await readTasks(call, { typefilter: 'garbage_collection', since }, MAX_TASKS);
  const completed = tasks.filter(
    ({ type, status }) => type === 'garbage_collection' && ['ok', 'warning'].includes(outcomeOf(status)),
  );
  const newest = [...groupBy(completed, ({ id }) => id).values()].map(([task]) => task);
  const warned = newest.filter(({ status }) => outcomeOf(status) === 'warning');
  const { data: logs, ...gaps } = await readLogs(
    call,
    warned.map(({ upid }) => upid),
  );
  const missing = warned.flatMap(({ upid, id: datastore, start }) =>
    (logs.get(upid)?.lines ?? []).flatMap(({ text }) => snapshotsNamedBy(text, datastore)).map((key) => [key, start] as const),
  );
  const isCut = missing.length > 0 && [...logs.values()].some(({ lines, total }) => lines.length < total);
  return withGaps(new Map(missing), gaps, truncationGaps(isCut, 'garbage collection reports more missing chunks than were read'));
});

function snapshotsNamedBy(line: string, datastore: string): readonly string[] {
  const [, path = ''] = MISSING_CHUNK.exec(line) ?? [];
  const [, directories = '', group, date = ''] = INDEX_FILE.exec(path) ?? [];
  if (group === undefined) return [];
  const namespace = directories.replace(/\/ns(\/[^/]+)/g, '$1').slice(1);
  return [snapshotKey({ datastore, namespace }, group, Date.parse(date) / 1000)];
}
