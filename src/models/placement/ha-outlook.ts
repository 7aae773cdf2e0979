/** Puts the review of HA into words for get_ha_status. */

import { inSentence, shortList } from '../../answer/units.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { findMemoryShortages, findStrayGuests, type HaReview, ownRecovery } from './ha-review.ts';
import { outcomeOf, type RecoveryOutcome } from './node-loss.ts';
import { decisiveObstaclesFor, detailsOf } from './verdict.ts';

export interface HaOutlook {
  /** For the headline, worst first; none if HA would work. */
  readonly clauses: readonly string[];
  /** What hinders a guest's recovery, by vmid. */
  readonly hindrances: ReadonlyMap<number | undefined, string>;
}

const OUTCOME_PHRASES: readonly (readonly [RecoveryOutcome, (guests: string) => string])[] = [
  ['stale replica', (guests) => `${guests} would start from a stale replica`],
  ['stays down', (guests) => `HA would fail to recover ${guests}`],
  ['may fail', (guests) => `HA may fail to start ${guests}`],
  ['unknown', (guests) => `can't tell whether HA could recover ${guests}`],
];

export function haOutlookOf(review: HaReview): HaOutlook {
  const { model, clustersWithoutNode, recoveries } = review;
  if (model.hosts.size < 2) return { clauses: ['there is no other node to recover on'], hindrances: new Map() };
  const failureClause = (nodes: readonly { readonly node: string }[], effect: string): readonly string[] => {
    const names = nodes.map(({ node }) => node);
    return names.length === 0 ? [] : [`if ${inSentence(names, 'or', 3)} fails, ${effect}`];
  };
  const byOutcome = groupBy(recoveries.map(ownRecovery), outcomeOf);
  const strayVmids = findStrayGuests(review).map(({ guest }) => guest.vmid);
  const quorumLosses = clustersWithoutNode.filter(({ quorum }) => quorum === 'lost');
  const cephStalls = clustersWithoutNode.filter(({ ceph }) => ceph?.isCertain === true);
  const strayText = strayVmids.length === 1 ? "isn't on its" : "aren't on their";
  const outcomes = OUTCOME_PHRASES.flatMap(([outcome, phrase]) => {
    const vmids = byOutcome.get(outcome)?.map(({ guest }) => guest.vmid);
    return vmids === undefined ? [] : [phrase(`${vmids.length === 1 ? 'guest' : 'guests'} ${shortList(vmids)}`)];
  });
  const clauses = [
    ...failureClause(quorumLosses, 'quorum is lost and HA recovers nothing'),
    ...failureClause(cephStalls, 'Ceph stops'),
    // After "HA recovers nothing", "502 would start" alone would be a contradiction.
    ...(quorumLosses.length > 0 && outcomes.length > 0 ? [`even with quorum, ${outcomes.join(', and ')}`] : outcomes),
    ...failureClause(findMemoryShortages(review), 'memory is short for its HA guests'),
    ...(strayVmids.length === 0 ? [] : [`${shortList(strayVmids)} ${strayText} preferred node`]),
  ];
  // Quorum is left out here, because the headline says what its loss means for all guests.
  const hindrances = recoveries.flatMap(({ guest, obstacles }) => {
    const guestObstacles = obstacles.filter(({ what }) => what !== 'quorum');
    return guestObstacles.length === 0
      ? []
      : [[guest.vmid, detailsOf(decisiveObstaclesFor(guestObstacles, 'recovery'))] as const];
  });
  return { clauses, hindrances: new Map(hindrances) };
}
