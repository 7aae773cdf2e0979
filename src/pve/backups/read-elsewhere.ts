/** A script can save a guest to two places. Its success at one doesn't make up for its failure at the other. */

import { fanOut } from '../../api/fan-out.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../api/call.ts';
import type { Task } from '../tasks/read-tasks.ts';
import type { Streak } from '../tasks/streaks.ts';
import { does } from '../tasks/task-types.ts';
import { commandIn, readBackupLog } from './read-backup-log.ts';

/** The storage or directory that a backup couldn't write to, if its status names it. */
export function refusedPlace({ status = '' }: Task): string | undefined {
  return /\b(?:storage|dumpdir) '([\w./-]+)'/.exec(status)?.[1];
}

/**
 * Returns the UPIDs of the failed backups of one guest whose later success went to another place.
 *
 * Source: GET /nodes/{node}/tasks/{upid}/log, for both runs of at most `max` streaks.
 */
export async function readSavedElsewhere(
  call: Call,
  streaks: readonly Streak[],
  max: number,
): Promise<Reading<ReadonlySet<string>>> {
  const pairs = streaks.flatMap(({ last, recovery }) =>
    does(last, 'backup') && last.id !== undefined && recovery !== undefined ? [{ last, recovery }] : [],
  );
  const placeOf = async (task: Task): Promise<string | undefined> =>
    / --(?:storage|dumpdir) (\S+)/.exec(commandIn((await readBackupLog(call, task)).head))?.[1] ?? refusedPlace(task);
  const out = await fanOut(
    call,
    pairs.slice(0, max),
    ({ last }) => ({ node: last.node }),
    ({ last, recovery }) => Promise.all([placeOf(last), placeOf(recovery)]),
  );
  const elsewhere = out.results.filter(
    ({ data: [failed, saved] }) => failed !== undefined && saved !== undefined && failed !== saved,
  );
  return withGaps(new Set(elsewhere.map(({ item }) => item.last.upid)), out.gaps);
}
