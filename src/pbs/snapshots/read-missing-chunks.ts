/**
 * Finds the snapshots that lack a chunk of their data. Garbage collection notices a missing chunk, but doesn't mark the
 * snapshot: only its log names it.
 */

import { oncePerCall } from '../../api/call-cache.ts';
import { capGaps } from '../../api/make-gaps.ts';
import { complete, type Reading, withGaps } from '../../api/reading.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { DAY } from '../../util/time/durations.ts';
import type { ServerCall } from '../api/call.ts';
import { readRights } from '../api/rights.ts';
import { placeText } from '../datastores/place.ts';
import { readLogs } from '../tasks/read-task-log.ts';
import { outcomeOf, readTasks, seesAllTasks, type Task } from '../tasks/read-tasks.ts';

export interface MissingChunk {
  /** The snapshot's group, in the form of `groupText`: `main/office vm/100`. */
  readonly group: string;
  /** The time of the snapshot that needs it. */
  readonly time: number;
  /** When the garbage collection began. */
  readonly foundAt: number;
}

/** By group. */
type MissingChunks = ReadonlyMap<string, readonly MissingChunk[]>;

/** Long enough for a monthly schedule. */
const LOOK_BACK_S = 35 * DAY;
const MAX_TASKS = 1_000;

const MISSING_CHUNK = /non-existent chunk \S+ required by "(.+)"$/;
/**
 * Captures the namespace's directories, the group and the time in
 * `/ns/office/vm/100/2026-01-31T02:00:00Z/drive-scsi0.img.fidx`.
 */
const INDEX_FILE = /((?:\/ns\/[^/]+){0,7})\/((?:vm|ct|host)\/[^/]+)\/([\d:T-]+Z)\/[^/]+$/;

/** Reads the chunks that each datastore's last garbage collection reported as missing. */
export const readMissingChunks = oncePerCall(async (call: ServerCall): Promise<Reading<MissingChunks>> => {
  if (!seesAllTasks(await readRights(call))) return complete(new Map());
  const since = Math.floor(call.now() / 1000) - LOOK_BACK_S;
  const { data: tasks } = await readTasks(call, { typefilter: 'garbage_collection', since }, MAX_TASKS);
  const ended = tasks.filter(({ type, status }) => type === 'garbage_collection' && status !== undefined);
  const runs = [...groupBy(ended, ({ id }) => id).values()].flatMap(runsToRead);
  const { data: logs, ...gaps } = await readLogs(
    call,
    runs.map(({ upid }) => upid),
  );
  const missing = runs.flatMap((run) => (logs.get(run.upid)?.lines ?? []).flatMap(({ text }) => parseMissingChunk(text, run)));
  const isCut = missing.length > 0 && [...logs.values()].some(({ lines, total }) => lines.length < total);
  const cutGaps = capGaps(isCut, 'further missing chunks', 'garbage collection reports more missing chunks than were read');
  return withGaps(
    groupBy(missing, ({ group }) => group),
    gaps,
    cutGaps,
  );
});

/**
 * Returns a datastore's last completed run and its newest run, in that order, unless they ended with OK. An interrupted run
 * hasn't seen every snapshot, so the last completed one still counts.
 */
function runsToRead(newestFirst: readonly Task[]): readonly Task[] {
  const completed = newestFirst.find(({ status }) => outcomeOf(status) !== 'failed');
  const relevantRuns = newestFirst.filter((run, index) => index === 0 || run === completed);
  return relevantRuns.filter(({ status }) => outcomeOf(status) !== 'ok').reverse();
}

function parseMissingChunk(line: string, { id: datastore, start }: Task): readonly MissingChunk[] {
  const [, path = ''] = MISSING_CHUNK.exec(line) ?? [];
  const [, directories = '', group, date = ''] = INDEX_FILE.exec(path) ?? [];
  if (group === undefined) return [];
  // `/ns/a/ns/b` is the namespace `a/b`.
  const namespace = directories.replace(/\/ns(\/[^/]+)/g, '$1').slice(1);
  return [{ group: `${placeText({ datastore, namespace })} ${group}`, time: Date.parse(date) / 1000, foundAt: start }];
}
