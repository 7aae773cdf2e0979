/** Explains the columns of check_backup_coverage that were asked for by name, but stay empty. An empty cell would read as "none". */

import { type GuestCoverage, restsOnLogs } from '../../models/backups/coverage.ts';
import { resultBehind } from '../../models/backups/history/run-copies.ts';
import { isOutOfReach } from '../../models/backups/job-targets.ts';
import { said } from '../common/first-lines.ts';

export function asksForFigures(fields: readonly string[] = []): boolean {
  return fields.includes('took') || fields.includes('archive_size');
}

export function emptyColumnNotes(verdicts: readonly GuestCoverage[], fields: readonly string[] = []): readonly string[] {
  return said([
    fields.some((field) => field.startsWith('second_copy')) &&
      verdicts.some(lacksServer) &&
      "second_copy needs a connected backup server, so an empty cell doesn't mean no. get_guest with sections=backups shows one guest's backups on each storage.",
    fields.includes('oldest_backup') &&
      verdicts.some(lacksList) &&
      "oldest_backup is empty where a storage can't be listed: the task logs don't show how far back its backups go.",
    asksForFigures(fields) &&
      verdicts.some(lacksLastLog) &&
      "took and archive_size are empty where the backup's log wasn't read, so that guest may be the slowest or largest.",
  ]);
}

function lacksServer({ safety }: GuestCoverage): boolean {
  return safety === undefined;
}

function lacksList(coverage: GuestCoverage): boolean {
  const { targets = [] } = coverage;
  return restsOnLogs(coverage) || (lacksServer(coverage) && targets.some(isOutOfReach));
}

function lacksLastLog({ usableCopies: [last], results }: GuestCoverage): boolean {
  return last !== undefined && resultBehind(last, results)?.log === undefined;
}
