/**
 * Remembers the nodes that have been off without harm, as one without guests or a vote can be. From then on, that is usual for
 * them. A storage has a history that tells the same, but a node's can't be read while it is off.
 */

import { objectKey, type SavedFinding } from '../../findings/health-run.ts';
import type { SavedRun } from '../runs.ts';

const NODE_OFFLINE = 'PVE-Q02';

/** Whether a finding is a harmless absence of a node that an earlier report has seen off too. */
export function isKnownAbsence(finding: SavedFinding, { told = [] }: SavedRun): boolean {
  return isHarmlessAbsence(finding) && told.includes(objectKey(finding));
}

/** Returns the keys that the next report needs in `told`. */
export function listKnownAbsences({ told = [], findings }: SavedRun): readonly string[] {
  return [...told.filter((key) => key.startsWith(`${NODE_OFFLINE} `)), ...findings.filter(isHarmlessAbsence).map(objectKey)];
}

function isHarmlessAbsence({ check, severity }: SavedFinding): boolean {
  return check === NODE_OFFLINE && severity === 'info';
}
