/** Facts that confirm that every guest was read, for the checks that compare guests or conclude that none has something. */

import { readableGuests } from '../../pve/guests/config-scan.ts';
import type { Fact, ReadContext } from './define-fact.ts';
import { problemFactGaps } from './guest-fact.ts';
import type { GuestFact } from './guest-reader.ts';
import { guestsToScan, isInVmidRange } from './guests-in-scope.ts';
import type { FactGap } from './missing-data.ts';
import { scanGuests } from './read-guests.ts';
import { toFactGaps } from './to-fact-gaps.ts';

/** Explains why checks that compare all guests can't run, if `fact` wasn't read for all of them in this call. */
async function whyNotAllRead(context: ReadContext, fact: GuestFact, advice: string): Promise<FactGap | undefined> {
  const { stoppedAfter, read: readCount, resultOf } = await context.once(scanGuests);
  const [untriedGap] = resultOf(fact).untriedGaps;
  if (untriedGap !== undefined) return untriedGap;
  const all = guestsToScan(context);
  const ranOutOfTime = stoppedAfter !== undefined;
  const isComplete = !ranOutOfTime && all.every((guest) => isInVmidRange(guest, context));
  const why = `only ${readCount} of ${all.length} guests could be read in one call: ${advice}`;
  return isComplete ? undefined : { cause: ranOutOfTime ? 'late' : 'incomplete', why };
}

/**
 * Confirms that the configuration of every readable guest in the cluster, or on the requested node, was read. Checks that compare
 * guests require this.
 */
export async function readFullScan(context: ReadContext, configurations: GuestFact): Promise<Fact<true>> {
  if (context.vmid !== undefined)
    return missingFact({ why: 'only one guest was checked; omit vmid= to compare guests', cause: 'not-applicable' });
  const shortfall = await whyNotAllRead(context, configurations, context.advice.fullScan);
  return shortfall === undefined ? { data: true, factGaps: [] } : missingFact(shortfall);
}

/**
 * Confirms that every guest's firewall rules were read. Only then can a check conclude that no guest has a given rule. Guests on
 * offline nodes are returned as `unreachable`.
 *
 * @param rules the fact that contains the guests' rules
 */
export async function readEveryFirewall(
  context: ReadContext,
  rules: GuestFact,
): Promise<Fact<{ readonly unreachable: readonly number[] }>> {
  const { node, vmid, base, advice } = context;
  if (node !== undefined || vmid !== undefined)
    return missingFact({ why: "needs every guest's firewall rules; leave out node= and vmid=", cause: 'not-applicable' });
  const shortfall = await whyNotAllRead(context, rules, advice.everyFirewall);
  if (shortfall !== undefined) return missingFact(shortfall);
  const { problems } = (await context.once(scanGuests)).resultOf(rules);
  // Copy only the reason and the privilege. The error itself is reported with the guests' firewall rules.
  const unread = problemFactGaps(problems).map(({ why: reason, missingPrivilege }): FactGap => {
    const why = `needs every guest's firewall rules; ${reason}`;
    return missingPrivilege === undefined ? { cause: 'incomplete', why } : { cause: 'denied', why, missingPrivilege };
  });
  const factGaps = [...toFactGaps(base.guests), ...unread];
  if (factGaps.length > 0) return missingFact(...factGaps);
  const readable = new Set(readableGuests(base.inventory));
  return {
    data: { unreachable: base.inventory.guests.filter((g) => !g.template && !readable.has(g)).map((g) => g.vmid) },
    factGaps,
  };
}

function missingFact(...factGaps: readonly FactGap[]): Fact<never> {
  return { data: undefined, factGaps };
}
