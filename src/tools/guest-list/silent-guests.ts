/**
 * Names the running guests that report nothing about themselves, since a configured address or OS may not be the real one:
 *
 *     the guest agents of 113 and 122 don't respond, so only configured values are shown
 */

import { inSentence } from '../../answer/units.ts';
import { unreadGaps } from '../../api/make-gaps.ts';
import { type Gaps, mergeGaps } from '../../api/reading.ts';
import { AGENT_SILENT, NO_AGENT } from '../../pve/guests/read-inside.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import type { GuestFacts } from './guest-value.ts';

const MAX_NAMED_GUESTS = 5;

/** Returns a clause for each reason. `selfReport.why` says why a guest reports nothing. */
export function unreportedGaps(facts: readonly GuestFacts[]): Gaps {
  const silentGuests = facts.filter(({ guest, selfReport }) => guest.status === 'running' && selfReport?.why !== undefined);
  const clauses = [...groupBy(silentGuests, ({ selfReport }) => selfReport?.why)].map(([why, group]) => {
    const vmids = group.map(({ guest }) => guest.vmid);
    return describeSilence(why, vmids);
  });
  return mergeGaps(...clauses.map((clause) => unreadGaps(true, clause)));
}

function describeSilence(why: string | undefined, vmids: readonly number[]): string {
  const names = inSentence(vmids, 'and', MAX_NAMED_GUESTS);
  const isOne = vmids.length === 1;
  const result = 'only configured values are shown';
  if (why === NO_AGENT) return `${names} ${isOne ? 'has' : 'have'} no guest agent, so ${result}`;
  if (why !== AGENT_SILENT) return `${result} for ${names} (${why})`;
  return isOne
    ? `the guest agent of ${names} doesn't respond, so ${result}`
    : `the guest agents of ${names} don't respond, so ${result}`;
}
