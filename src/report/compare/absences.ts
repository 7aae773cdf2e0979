/** What a report remembers of the nodes and storages that are away without harm, so that each gets one message at most. */

import { type CurrentFinding, objectKey, type SavedFinding } from '../../findings/health-run.ts';
import type { SavedRun } from '../runs.ts';

const NODE_OFFLINE = 'PVE-Q02';

/**
 * Whether a node without guests or a vote is off, as an earlier report has seen it. That is then usual for it. A storage has a
 * history that tells the same.
 */
export function isKnownAbsence(finding: SavedFinding, { told = [] }: SavedRun): boolean {
  return isHarmlessAbsence(finding) && told.includes(objectKey(finding));
}

/** Returns the keys of the nodes that have been seen off, for `told`. */
export function listKnownAbsences({ told = [], findings }: SavedRun): readonly string[] {
  return [...told.filter((key) => key.startsWith(`${NODE_OFFLINE} `)), ...findings.filter(isHarmlessAbsence).map(objectKey)];
}

function isHarmlessAbsence({ check, severity }: SavedFinding): boolean {
  return check === NODE_OFFLINE && severity === 'info';
}

/** Whether a storage that went away as usual has now stayed away for longer than usual. */
export function hasOverslept(finding: CurrentFinding, { told = [] }: SavedRun): boolean {
  return finding.isUnexpectedAbsence === true && told.includes(sleepKey(finding));
}

/**
 * Returns the keys of the storages that were seen to go away as usual, for `told`.
 *
 * @param olds has the findings that the earlier report had too
 */
export function listSleeping(
  findings: readonly CurrentFinding[],
  olds: ReadonlyMap<CurrentFinding, unknown>,
  { told = [] }: SavedRun,
): readonly string[] {
  const usual = findings.filter(({ isUnexpectedAbsence, severity }) => isUnexpectedAbsence === false && severity === 'info');
  return usual.filter((finding) => !olds.has(finding) || told.includes(sleepKey(finding))).map(sleepKey);
}

function sleepKey(finding: SavedFinding): string {
  return `${objectKey(finding)} asleep`;
}
