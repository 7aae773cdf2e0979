/**
 * Some nodes and storages are switched off regularly, and without harm. So that each gets one message at most, a report saves a key
 * for it in `SavedRun.announcedKeys`, the list of what needn't be announced again. The keys look like this:
 * - for a node: `PVE-Q02 pve3`
 * - for a storage: `PVE-S01 nas asleep`
 */

import { type CurrentFinding, objectKey, type SavedFinding } from '../../findings/health-run.ts';
import type { SavedRun } from '../runs.ts';

const NODE_OFFLINE = 'PVE-Q02';

/**
 * Whether the finding is about a node that is harmlessly offline, and has been so before. Storages don't need this, because
 * their history shows what is usual.
 */
export function isKnownAbsence(finding: SavedFinding, { announcedKeys = [] }: SavedRun): boolean {
  return isHarmlessAbsence(finding) && announcedKeys.includes(objectKey(finding));
}

/** Returns the keys to save for nodes: those that the run had saved already, and those of its harmlessly offline nodes. */
export function listKnownAbsences({ announcedKeys = [], findings }: SavedRun): readonly string[] {
  return [
    ...announcedKeys.filter((key) => key.startsWith(`${NODE_OFFLINE} `)),
    ...findings.filter(isHarmlessAbsence).map(objectKey),
  ];
}

/** An offline node is graded `info` only if it has no guests, and its vote never counts. */
function isHarmlessAbsence({ check, severity }: SavedFinding): boolean {
  return check === NODE_OFFLINE && severity === 'info';
}

/** Whether a storage that went away as usual has now stayed away for longer than usual. */
export function isAwayLongerThanUsual(finding: CurrentFinding, { announcedKeys = [] }: SavedRun): boolean {
  return finding.isUnexpectedAbsence === true && announcedKeys.includes(usualAbsenceKey(finding));
}

/**
 * Returns the keys to save for the storages that are away as usual. A storage gets its key only in the run that sees it go,
 * and keeps it from then on.
 *
 * @param earlierVersions maps today's findings to the same ones in the earlier report
 */
export function listUsualStorageAbsences(
  findings: readonly CurrentFinding[],
  earlierVersions: ReadonlyMap<CurrentFinding, unknown>,
  { announcedKeys = [] }: SavedRun,
): readonly string[] {
  const awayAsUsual = findings.filter(
    ({ isUnexpectedAbsence, severity }) => isUnexpectedAbsence === false && severity === 'info',
  );
  const hasJustGone = (finding: CurrentFinding): boolean => !earlierVersions.has(finding);
  const hasKeyAlready = (finding: CurrentFinding): boolean => announcedKeys.includes(usualAbsenceKey(finding));
  return awayAsUsual.filter((finding) => hasJustGone(finding) || hasKeyAlready(finding)).map(usualAbsenceKey);
}

function usualAbsenceKey(finding: SavedFinding): string {
  return `${objectKey(finding)} asleep`;
}
