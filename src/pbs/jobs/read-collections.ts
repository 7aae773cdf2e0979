/**
 * Reads each datastore's garbage collection, which frees the space of deleted backups, and presents it as a job. The server
 * keeps the figures and the task id (UPID) only of the last good run.
 */

import { attempt, isNotApplicable } from '../../api/attempt.ts';
import { toApiError } from '../../api/errors.ts';
import { fanOut } from '../../api/fan-out.ts';
import { listOf, numberOf, type Raw, textOf, timeOf } from '../../api/lenient.ts';
import { gather, type Reading, withGaps } from '../../api/reading.ts';
import type { ServerCall } from '../api/call.ts';
import { parseUpid } from '../api/upid.ts';
import { type Datastore, isReadable } from '../datastores/read-datastores.ts';
import type { Space } from '../datastores/read-space.ts';
import { hasSucceeded, type Task } from '../tasks/read-tasks.ts';
import type { CollectionJob, LastRun } from './job.ts';

/** What the server says about the datastores' garbage collection, by datastore. */
export interface CollectionRows {
  /** The rows of `/admin/gc`. Missing for a datastore that can't be opened, and before 3.2. */
  readonly status: ReadonlyMap<string, Raw | undefined>;
  /** The datastores on which garbage collection may run, but whose status couldn't be read. */
  readonly unread: readonly string[];
  /** The rows of `/config/datastore`, which have the schedule too. */
  readonly config: ReadonlyMap<string, Raw>;
}

export async function readCollectionRows(call: ServerCall, datastores: readonly Datastore[]): Promise<Reading<CollectionRows>> {
  const readableStores = datastores.filter(isReadable).map(({ datastore }) => datastore);
  const { data, ...gaps } = await gather({
    status: readStatus(call, readableStores),
    config: attempt({}, async () => listOf((await call.get('/config/datastore', {})).data, 'the datastores')),
  });
  const mayRun = datastores.filter((store) => isReadable(store) || store.state === 'unknown');
  const unread = mayRun.map(({ datastore }) => datastore).filter((datastore) => !data.status.has(datastore));
  const byName = new Map(data.config?.map((row) => [textOf(row['name']) ?? '', row]));
  return withGaps({ status: data.status, unread, config: byName }, gaps);
}

async function readStatus(
  call: ServerCall,
  readableStores: readonly string[],
): Promise<Reading<ReadonlyMap<string, Raw | undefined>>> {
  const read = async (store: string): Promise<Raw | undefined> => {
    try {
      return listOf((await call.get('/admin/gc', {}, { store })).data, 'garbage collection')[0];
    } catch (thrown) {
      if (isNotApplicable(toApiError(thrown))) return undefined;
      throw thrown;
    }
  };
  const { byItem, gaps } = await fanOut(call, readableStores, (datastore) => ({ datastore }), read);
  return withGaps(byItem, gaps);
}

/** Whether a datastore keeps its backups in an S3 bucket. Its space is then that of the local cache. */
export function isOnS3(datastore: string, { config }: CollectionRows): boolean {
  return /(?:^|,)(?:type=)?s3(?:,|$)/.test(textOf(config.get(datastore)?.['backend']) ?? '');
}

/**
 * Describes a datastore's garbage collection as a job. Returns undefined if the token can see nothing of it.
 *
 * @param problemTasks tasks that aren't OK, newest first. Before 3.2, or if no run ever succeeded, only they show a failure.
 */
export function collectionOf(
  datastore: string,
  rows: CollectionRows,
  space: Space | undefined,
  problemTasks: readonly Task[],
): CollectionJob | undefined {
  const [statusRow, configRow] = [rows.status.get(datastore), rows.config.get(datastore)];
  if (statusRow === undefined && configRow === undefined) return undefined;
  // The datastore's usage has a copy of the figures, which serves if there is no status.
  const figures = statusRow ?? space?.collected ?? {};
  const goodRunUpid = textOf(figures['upid']);
  // Leave the job out if its status couldn't be read and no good run is known, or it would look as if it had never run.
  const hasGoodRun = goodRunUpid !== undefined;
  if (!hasGoodRun && rows.unread.includes(datastore)) return undefined;
  const goodRunStart = parseUpid(goodRunUpid)?.start;
  const problemSinceGoodRun = problemTasks.find(
    ({ type, id, start }) => type === 'garbage_collection' && id === datastore && start >= (goodRunStart ?? 0),
  );
  return {
    kind: 'gc',
    id: datastore,
    datastore,
    namespace: '',
    maxDepth: undefined,
    schedule: textOf(statusRow?.['schedule'] ?? configRow?.['gc-schedule']),
    disabled: false,
    nextRun: timeOf(statusRow?.['next-run']),
    last: problemSinceGoodRun ?? lastRunOf(statusRow ?? {}, goodRunUpid, goodRunStart),
    figures: hasGoodRun ? parseFigures(figures, goodRunStart) : undefined,
  };
}

function parseFigures(row: Raw, time: number | undefined): CollectionJob['figures'] {
  const amount = (key: string): number => numberOf(row[key]) ?? 0;
  return {
    time,
    indexFiles: amount('index-file-count'),
    logical: amount('index-data-bytes'),
    onDisk: amount('disk-bytes'),
    removed: amount('removed-bytes'),
    pending: amount('pending-bytes'),
  };
}

/**
 * Returns the last run, with its start and task id only if it succeeded. After a failure, the state is the new run's, but
 * the task id is still that of the last good run.
 */
function lastRunOf(row: Raw, goodRunUpid: string | undefined, goodRunStart: number | undefined): LastRun | undefined {
  const status = textOf(row['last-run-state']) ?? (goodRunUpid === undefined ? undefined : 'OK');
  if (status === undefined) return undefined;
  const isGoodRun = hasSucceeded({ status });
  return {
    status,
    end: timeOf(row['last-run-endtime']),
    start: isGoodRun ? goodRunStart : undefined,
    upid: isGoodRun ? goodRunUpid : undefined,
  };
}
