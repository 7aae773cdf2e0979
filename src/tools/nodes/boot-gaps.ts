/**
 * Decides what a reboot plan makes of *gaps*: the data that its health checks had to do without. By the gap's `cause`:
 *
 *     cause         example                         the answer                        cuts the checks short
 *     denied        needs Sys.Audit on /            names the missing privilege       no
 *     down          pve3 is offline                 reports the outage already        no
 *     off           PROXMOX_HEALTH_SKIP=smart       "switched off in the settings"    no
 *     failed        a request ended in an error     reports the error                 yes
 *     late, spared  time or requests ran out        "... couldn't be checked"         yes
 *
 * A plan whose checks were cut short doesn't call the node ready.
 */

import { inSentence } from '../../answer/units.ts';
import { skippedGaps, unreadGaps } from '../../api/make-gaps.ts';
import { type Gaps, mergeGaps } from '../../api/reading.ts';
import { type CheckGap, standingOf } from '../../health/engine/missing-data.ts';
import { hidesProblem } from '../../health/run/check-gaps.ts';
import { hiddenDataText, missingDataNames } from '../../health/run/data-names.ts';
import { isGapIn } from '../../health/run/gap-causes.ts';
import { isReportedElsewhere, summariseCheckGaps } from '../../health/run/summarise-gaps.ts';

export function cutsChecksShort(gap: CheckGap): boolean {
  // Every plan would lack this data, for as long as the privilege is missing or the node is down.
  if (gap.cause === 'denied' || gap.cause === 'down') return false;
  // The checks tried to get the data and didn't, or the limit on requests didn't reach it.
  return standingOf(gap) === 'wanted' || standingOf(gap) === 'budget';
}

/** Converts the checks' gaps to those of the answer. Data that can hide no problem, as it doesn't apply here, isn't mentioned. */
export function describeBootGaps(allGaps: readonly CheckGap[]): Gaps {
  const gaps = allGaps.filter(hidesProblem);
  const errorsAndPrivileges = summariseCheckGaps(gaps, hiddenDataText);
  const switchedOff = gaps.filter(({ cause }) => cause === 'off');
  const unexplained = gaps.filter((gap) => gap.cause !== 'off' && !isReportedElsewhere(gap));
  return mergeGaps(errorsAndPrivileges, describeUnexplained(unexplained), describeSwitchedOff(switchedOff));
}

function describeUnexplained(gaps: readonly CheckGap[]): Gaps {
  const names = missingDataNames(gaps);
  // Only the inventory has no name of its own. It goes stale when pvestatd stops.
  const what = names.length === 0 ? 'the current state of its guests and storages' : inSentence(names);
  return unreadGaps(gaps.length > 0, `${what} couldn't be checked`);
}

function describeSwitchedOff(gaps: readonly CheckGap[]): Gaps {
  // The plan looks for its guests' ISO images itself, whatever the settings say.
  const unread = gaps.filter((gap) => !isGapIn('missingImages', gap));
  return skippedGaps(unread.length > 0, inSentence(missingDataNames(unread)), 'switched off in the settings');
}
