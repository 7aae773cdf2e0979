/** Qualifies the counts and reasons of an answer that has gaps. */

import type { Gaps } from './reading.ts';

/** Prefixes each reason with the name of the cluster or server that it is about. */
export function clausesAbout(place: string, { why, expectedGaps }: Gaps): Pick<Gaps, 'why' | 'expectedGaps'> {
  return {
    why: why?.map((clause) => `${place}: ${clause}`),
    expectedGaps: expectedGaps?.map((gap) => ({ ...gap, why: gap.why && `${place}: ${gap.why}` })),
  };
}

/**
 * Returns "visible " if anything is or could be hidden from the token, so that a count in a headline isn't mistaken for the total.
 */
export function visiblePrefix(gaps: Gaps): string {
  return gaps.hidden.length > 0 || gaps.coverage === 'unknown' ? 'visible ' : '';
}
