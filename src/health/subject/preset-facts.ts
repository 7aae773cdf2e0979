/**
 * Builds *facts* (kinds of data for the health checks) that are handed to the checks instead of being read: the pools that an
 * answer has read already, and a stand-in for data that it doesn't need. A fact's *gaps* say why data is missing from it.
 */

import { type Gaps, NO_GAPS } from '../../api/reading.ts';
import type { TracedDependencies } from '../../models/dependencies/read-dependencies.ts';
import type { HealthFacts } from '../all-facts.ts';
import type { Fact, PerNode } from '../engine/define-fact.ts';
import { type FactGap, hasFailed } from '../engine/missing-data.ts';
import { toFactGaps } from '../engine/to-fact-gaps.ts';

/** Stands in for a fact that must not be read. A check that needs it doesn't run, and the gap counts as skipped on purpose. */
export const NOT_READ: Fact<never> = {
  data: undefined,
  factGaps: [{ why: 'not needed for this answer', cause: 'not-applicable' }],
};

/**
 * Turns the pools that were read as dependencies into facts, so that the checks don't read them again. Only the pools under the
 * subject were read in detail.
 *
 * @param gaps what couldn't be read of the dependencies. The answer reports that itself, so here the gaps are marked as
 * skipped, and only let an alarm remark that data was missing
 */
export function poolFacts(byNode: ReadonlyMap<string, TracedDependencies>, gaps: Gaps = NO_GAPS): Partial<HealthFacts> {
  const failedReads = toFactGaps(gaps)
    .filter(hasFailed)
    .map(({ why, kind, about }): FactGap => ({ why, kind, about, cause: 'failed-before' }));
  const withoutData = failedReads.length === 0 ? NOT_READ : { data: undefined, factGaps: failedReads };
  function factOf<T>(pick: (nodeLayout: TracedDependencies['nodeLayout']) => T | undefined): Fact<PerNode<T>> {
    const entries = [...byNode].flatMap(([node, { nodeLayout }]) => {
      const data = pick(nodeLayout);
      return data === undefined ? [] : [[node, data] as const];
    });
    return entries.length === 0 ? withoutData : { data: new Map(entries), factGaps: [] };
  }
  return {
    zfsPools: factOf(({ zfs }) => zfs),
    thinPools: factOf(({ thin }) => thin),
    volumeGroups: factOf(({ groups }) => groups),
  };
}
