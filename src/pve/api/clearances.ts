/**
 * Issues a *clearance*, the permission to send a request that can hang. If the node never answers, the request is *lost*, and stays
 * in the `ledger`, the record of such requests. The clearance prepares for that: it saves the node's state, and checks right after
 * a loss whether an outage came with it (`HAD_OUTAGE`). If one did, the request can be retried once the outage is over.
 *
 * pvestatd is the daemon that polls a node's storages. A lost request's `status` is `hangs` if an outage explains it, and `too slow`
 * for a storage's listing that timed out without one.
 */

import type { Clearance, GateContext, GateRequest } from '../../api/product.ts';
import { storagesBehind } from './blocking.ts';
import { type Evidence, readEvidence } from './evidence.ts';
import { HAD_OUTAGE, isSameRequest, lostRequestsOn, type UnboundedRequest } from './lost-requests.ts';
import { pingDaemon, UNCACHED } from './node-signs.ts';
import { reviewLost } from './review-lost.ts';

export function createClearances(context: GateContext) {
  const { ledger, readInBackground } = context;
  /** The latest run of `recordOutageOfLoss` for each node. */
  const outageChecks = new Map<string, Promise<unknown>>();

  /**
   * Builds the permission to send the request. `detail` saves the node's present state, to compare with if the request is lost.
   */
  function clearanceFor(request: GateRequest, { node, signs }: Evidence, lost: readonly UnboundedRequest[]): Clearance {
    const activeStorages = storagesBehind(request, signs.storages).filter(({ isInactive }) => !isInactive);
    const earlierAttempt = lost.find((recorded) => isSameRequest(recorded, request));
    // No outage could explain a loss of this request: it is the retry after one has ended, or pvestatd was silent beforehand.
    // Otherwise `HAD_OUTAGE` stays undefined, for `recordOutageOfLoss` or a later review to fill in.
    const isOutageRuledOut = earlierAttempt?.status === 'hangs' || signs.isStatdSilent === true;
    return {
      node,
      // The lost requests that this decision has taken into account.
      lostRequestNames: lost.map(({ name }) => name),
      isRetry: earlierAttempt !== undefined,
      detail: {
        ...request,
        uptime: signs.uptime,
        storages: activeStorages.map(({ storage }) => storage),
        [HAD_OUTAGE]: isOutageRuledOut ? false : undefined,
      },
      afterLoss() {
        const noted = Promise.allSettled([recordOutageOfLoss(node)]);
        outageChecks.set(node, noted);
        return noted;
      },
    };
  }

  /** Right after a request is lost, records whether there is an outage. By the next call, the outage may be over. */
  async function recordOutageOfLoss(node: string): Promise<void> {
    // This records any outage that the signs show.
    await reviewLost(await readEvidence(context, readInBackground, node, UNCACHED));
    const [firstLost, secondLost] = lostRequestsOn(ledger, node);
    const isOnlySlowListing = firstLost?.status === 'too slow' && secondLost === undefined;
    if (!isOnlySlowListing) return;
    // If pvedaemon, the API's daemon, doesn't answer a ping either, other clients may hold all its workers, and the listing may
    // only have waited for one. Record that as an outage, which allows a retry, though never with the last worker.
    const isDaemonSilent = (await pingDaemon(readInBackground, node)) !== undefined;
    if (isDaemonSilent) ledger.amend(firstLost, { [HAD_OUTAGE]: true });
  }

  return { clearanceFor, outageCheckOn: (node: string) => outageChecks.get(node) };
}
