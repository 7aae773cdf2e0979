/**
 * Chooses the *call* with which each *fact* (kind of data for the health checks) is read. A call carries the deadline, queueing
 * and caching of its requests:
 *
 *     a fact with `isReadLast`     the original call, with all the remaining time
 *     any other fact               a call that queues its requests, and in a scheduled report ends at 90% of the time
 *     ... with `cacheSeconds`      the same, but it can reuse responses of up to that age
 */

import { isPartOfReport, withTimeout } from '../../api/call.ts';
import { type Call, type Reuse, withCache } from '../../pve/api/call.ts';
import { type FactDefinition, FULLY_CHECKED, type HealthScope, RECENT_S } from './define-fact.ts';
import { guestsToScan } from './guests-in-scope.ts';
import { paced } from './pacing.ts';

/** The share of a report's time for ordinary facts. The rest is reserved for those marked `isReadLast`. */
const MAIN_FACTS_TIME_SHARE = 0.9;

/**
 * Creates `callFor`, which chooses the deadline, queueing and caching with which a fact is read. `fact` is undefined for a step
 * that facts share, such as the scan.
 */
export function createCallChooser(call: Call, scope: HealthScope): (fact: FactDefinition<unknown> | undefined) => Call {
  const mainCall = isPartOfReport(call) ? withTimeout(call, call.remaining() * MAIN_FACTS_TIME_SHARE) : call;
  const waitsForSlowReads = scope.deep || call.session.isForReport;
  // This call queues the requests per guest and storage, and gives up on those that hang unless `waitsForSlowReads`.
  const pacedCall = paced(mainCall, waitsForSlowReads);
  const oldResponses = chooseOldResponses(scope);
  return (fact) => {
    // A last fact bypasses the queues. They are empty by then, and a dead mount may have made `pacedCall` give up for good.
    if (fact?.isReadLast === true) return call;
    if (fact?.cacheSeconds === undefined) return pacedCall;
    const cacheSeconds = scope.deep ? Math.min(fact.cacheSeconds, RECENT_S) : fact.cacheSeconds;
    return withCache(pacedCall, { ms: 1000 * cacheSeconds, what: fact.what, oldResponses, vmid: scope.vmid });
  };
}

/**
 * Decides which cached responses may be reused. A broad question (not deep, and about no one node or guest) reuses all that its
 * facts allow. A narrower one reuses only costly responses, and those about guests count as costly if there are many.
 */
function chooseOldResponses(scope: HealthScope): Reuse['oldResponses'] {
  if (scope.isBroad === true) return 'all';
  return scope.subject === undefined && hasManyGuests(scope) ? 'of guests' : undefined;
}

function hasManyGuests(scope: Pick<HealthScope, 'base' | 'node' | 'vmid'>): boolean {
  return guestsToScan(scope).length > FULLY_CHECKED;
}
