/** Remembers from report to report the storages whose backups the token can't list. Those backups are judged by task logs. */

import { unique } from '../../util/collections/unique.ts';
import type { CurrentRun, SavedRun } from '../runs.ts';

/** Returns the unlisted storages that are in use. Each stays until it is listed again, even while it is unreachable. */
export function unlistedStoragesToSave({ logged }: CurrentRun, before: SavedRun | undefined): readonly string[] {
  const { places: unlistedToday = [], listed: listedToday = [] } = logged ?? {};
  // The earlier report counted backups by their place, such as `storage nas`.
  const placesThatHadBackups = new Set(before?.backups?.map(({ place }) => place));
  const inUse = unlistedToday.filter(({ storage, isInUse }) => isInUse || placesThatHadBackups.has(`storage ${storage}`));
  const stillUnlisted = (before?.storagesJudgedByLogs ?? []).filter((storage) => !listedToday.includes(storage));
  return unique([...stillUnlisted, ...inUse.map(({ storage }) => storage)]);
}
