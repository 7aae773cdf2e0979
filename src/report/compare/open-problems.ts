/**
 * Tests whether a problem goes on, although the earlier finding about it (`old`) has gone. Most tests follow what the finding's
 * check declares, such as when it `resolves`. finding-status.ts has a case for each test.
 */

import { codeOf } from '../../findings/finding.ts';
import { objectKey, type SavedFinding } from '../../findings/health-run.ts';
import type { PairedRuns } from './paired-runs.ts';

export function createOpenProblemTests(runs: PairedRuns) {
  const { now, checkById, objectsWithFinding } = runs;
  const stoppedGuests = new Set<number | undefined>(now.stoppedGuests);
  // A fault shows that its object isn't repaired, even if another cluster reports it.
  const objectsWithOpenFinding = new Set([...now.findings, ...(now.ofOtherClusters ?? [])].filter(isOpen).map(objectKey));
  // A code is the first word of a fault, such as `OSD_NEARFULL`.
  const openCodes = new Set(now.findings.filter(isOpen).flatMap((finding) => codeOf(finding) ?? []));
  const checksWithLastingAlarm = findChecksWithLastingAlarm(runs);
  return {
    hasExpiredWhileGuestIsOff: ({ fadesWith, vmid }: SavedFinding): boolean => fadesWith === 'age' && stoppedGuests.has(vmid),

    hasFaultsLeft: (old: SavedFinding): boolean =>
      checkById.get(old.check)?.resolves === 'with its last fault' && objectsWithOpenFinding.has(objectKey(old)),

    isCodeStillRaised: (old: SavedFinding): boolean =>
      checkById.get(old.check)?.resolves === 'with its code' && openCodes.has(codeOf(old) ?? ''),

    hasAgedIntoOtherFinding(old: SavedFinding): boolean {
      const laterCheck = checkById.get(old.check)?.agesInto;
      return laterCheck !== undefined && objectsWithFinding.has(objectKey({ ...old, check: laterCheck }));
    },

    /** A report saves only the check of the cause that a finding is listed `under`, and not its object. */
    isCauseStillOpen: ({ under }: SavedFinding): boolean => under !== undefined && checksWithLastingAlarm.has(under),
  };
}

/** Returns the checks that have an open alarm, and that still report all that they did in the last run. */
function findChecksWithLastingAlarm({ now, gone, carriedBefore }: PairedRuns): ReadonlySet<string> {
  const checksWithGoneFinding = new Set(gone.filter((old) => !carriedBefore.has(old)).map(({ check }) => check));
  const alarms = now.findings.filter((finding) => isOpen(finding) && finding.severity !== 'info');
  return new Set(alarms.map(({ check }) => check).filter((check) => !checksWithGoneFinding.has(check)));
}

function isOpen({ accepted }: SavedFinding): boolean {
  return accepted !== true;
}
