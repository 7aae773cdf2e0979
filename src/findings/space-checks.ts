import type { CheckFinding } from './check.ts';
import { CHECK } from './check-ids.ts';

/** The checks that report both "nearly full" and "full". */
export const SPACE_CHECKS: ReadonlySet<string> = new Set([
  CHECK.storageFull,
  CHECK.zfsPoolFillingUp,
  CHECK.thinMetadataFull,
  CHECK.nonStorageThinPoolFull,
  CHECK.rootFileSystemFull,
  CHECK.datastoreFillingUp,
  CHECK.pbsRootFileSystemFull,
]);

/** Whether the finding is about space that is running out, but still takes all writes. */
export function isNearlyFull({ check, finding }: CheckFinding): boolean {
  return SPACE_CHECKS.has(check.id) && finding.stopsWrites === undefined;
}
