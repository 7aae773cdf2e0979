/** Qualifies the counts and reasons of an answer that has gaps. */

import { coverageOf, type Gaps, type Omission } from './reading.ts';

/** Prefixes each reason with the name of the cluster or server that it is about. */
export function omissionsAbout(place: string, { omissions }: Gaps): readonly Omission[] {
  return omissions.map((omission) => ({ ...omission, why: omission.why && `${place}: ${omission.why}` }));
}

/**
 * Returns "visible " if anything is or could be hidden from the token, so that a count in a headline isn't mistaken for the total.
 */
export function visiblePrefix(gaps: Gaps): string {
  return gaps.hidden.length > 0 || coverageOf(gaps) === 'unknown' ? 'visible ' : '';
}
