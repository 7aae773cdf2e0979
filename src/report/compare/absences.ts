/**
 * A spare node can be off for weeks at a time, and without harm. So that it gets one message at most, a report saves a key such as
 * `PVE-Q02 pve3` in `SavedRun.announcedKeys`, the list of what needn't be announced again.
 */

import { CHECK } from '../../findings/check-ids.ts';
import { objectKey, type SavedFinding } from '../../findings/health-run.ts';
import type { SavedRun } from '../runs.ts';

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
    ...announcedKeys.filter((key) => key.startsWith(`${CHECK.nodeOffline} `)),
    ...findings.filter(isHarmlessAbsence).map(objectKey),
  ];
}

/** An offline node is graded `info` only if it has no guests, and its vote never counts. */
function isHarmlessAbsence({ check, severity }: SavedFinding): boolean {
  return check === CHECK.nodeOffline && severity === 'info';
}
