/**
 * Words the last line of `check_health` and the overview. It lists the *expected* gaps: data that a healthy cluster lacks too.
 *
 *     Not checked: corosync's links (in part); ... Hidden from this token: settings (guest 200); ...
 *
 * In a gap, `what` names the data and `why` the reason. An item with `isOfToken` goes after "Hidden from this token:".
 */

import { formatDuration, inSentence } from '../../answer/units.ts';
import { clearerName } from '../../answer/unread-words.ts';
import type { ExpectedGap } from '../../api/reading.ts';
import {
  type CheckGap,
  isInapplicable,
  isLeftToCheckHealth,
  isUnexpectedGap,
  lacksPrivilege,
  standingOf,
} from '../../health/engine/missing-data.ts';
import { UNKNOWN_RULES } from '../../health/run/check-gaps.ts';
import { INVENTORY, missingDataNames, namePartOf } from '../../health/run/data-names.ts';
import type { TokenScope } from '../../pve/inventory/token-scope.ts';
import { unique } from '../../util/collections/unique.ts';

export const OUTSIDE_SCOPE = 'the rest of the cluster';

/** @param tokenScope set if the token is limited to some pools or guests */
export function listNotChecked(checkGaps: readonly CheckGap[], tokenScope: TokenScope | undefined): readonly ExpectedGap[] {
  const isExpected = (gap: CheckGap): boolean => !isUnexpectedGap(gap);
  const expectedGaps = checkGaps.filter((gap) => isExpected(gap) && !isInapplicable(gap));
  return tokenScope === undefined ? describeExpectedGaps(expectedGaps) : describeForLimitedToken(expectedGaps);
}

/**
 * Sums up what lies outside a limited token's pools or guests as "the rest of the cluster". Only the backups are named apart,
 * because they are those of its own guests.
 */
function describeForLimitedToken(expectedGaps: readonly CheckGap[]): readonly ExpectedGap[] {
  const isOutOfScope = ({ missingPrivilege }: CheckGap): boolean => missingPrivilege?.isOutOfScope === true;
  const lacksBackups = expectedGaps.some((gap) => isOutOfScope(gap) && gap.check.area === 'backups');
  const names = [...(lacksBackups ? ['backups'] : []), OUTSIDE_SCOPE];
  return [
    ...describeExpectedGaps(expectedGaps.filter((gap) => !isOutOfScope(gap))),
    ...names.map((what) => ({ what, isOfToken: true })),
  ];
}

/** Returns the items of the line "Not checked": what the overview skips, what the program can't read, and what is hidden. */
function describeExpectedGaps(expectedGaps: readonly CheckGap[]): readonly ExpectedGap[] {
  const programLimits = expectedGaps.filter((gap) => !lacksPrivilege(gap) && !isLeftToCheckHealth(gap));
  // A gap has a `reach` if only older data is missing: the seconds of history that were read.
  const otherLimits = programLimits.filter(({ reach }) => reach === undefined);
  return [
    ...describeLeftToCheckHealth(expectedGaps),
    ...describeShortestReach(programLimits),
    ...otherLimits.map((gap) => toExpectedGap(describeMissingData(gap))),
    ...describeHiddenData(expectedGaps),
  ];
}

function toExpectedGap(name: string): ExpectedGap {
  return { what: clearerName(name) };
}

/** For example, `corosync's links, journal entries and SMART of hard disks (left to check_health)`. */
function describeLeftToCheckHealth(gaps: readonly CheckGap[]): readonly ExpectedGap[] {
  const names = unique(gaps.filter(isLeftToCheckHealth).flatMap(({ what = [] }) => what));
  return names.length === 0 ? [] : [toExpectedGap(`${inSentence(names)} (left to check_health)`)];
}

/** Says how far back the data was read, as in `journal entries older than 10 min`. The shortest reach stands for all nodes. */
function describeShortestReach(gaps: readonly CheckGap[]): readonly ExpectedGap[] {
  const [shortest] = gaps
    .flatMap(({ what, reach }) => (reach === undefined ? [] : { what, reach }))
    .sort((a, b) => a.reach - b.reach);
  return shortest === undefined ? [] : [{ what: `${shortest.what} older than ${formatDuration(shortest.reach)}` }];
}

/**
 * Names the missing data. If it is missing on certain nodes, or on any day, the name stands alone: `certificates` if none was
 * read, or else `some certificates`. Other data gets its reason in brackets, unless the gap lists `places`.
 */
function describeMissingData(gap: CheckGap): string {
  const { what = INVENTORY, why, isWhollyMissing, nodes, places } = gap;
  // The gap is in certain storages, guests or datastores, which `missingDataNames` can name.
  if (places !== undefined) return missingDataNames([gap])[0] ?? what;
  const isOnCertainNodes = nodes !== undefined;
  // Some data is missing on any day, such as that of a VM without an agent. "Rules with unknown settings" don't count as such.
  const isNormallyUnreadable = standingOf(gap) === 'unobtainable' && what !== UNKNOWN_RULES;
  if (isOnCertainNodes || isNormallyUnreadable) return isWhollyMissing ? what : namePartOf(what);
  return `${what} (${why})`;
}

/** Names what the token can't see, such as `settings (guest 200)`. */
function describeHiddenData(gaps: readonly CheckGap[]): readonly ExpectedGap[] {
  const deniedGaps = gaps.filter(lacksPrivilege).map((gap) => {
    // Everything that is hidden for lack of VM.Config.Options follows from the guest's settings, so only those are named.
    const hidesSettings = gap.missingPrivilege?.privilege === 'VM.Config.Options';
    return hidesSettings ? { ...gap, what: 'settings', isWhollyMissing: false } : gap;
  });
  return missingDataNames(deniedGaps).map((name) => ({ ...toExpectedGap(name), isOfToken: true }));
}
