/**
 * Decides whether a *lost* request, one that a node never answered, is retried before a new request to that node is judged. A lost
 * request keeps one of the node's two slots for requests that can hang, and an answer to its retry frees that slot.
 *
 * Say that a request for pve1's LVM timed out over ten minutes ago, so that `reviewLost` finds its retry due. It is retried before
 * a new request for LVM, but not before one for ZFS. pvestatd is the daemon that polls the node's storages.
 */

import type { GateRequest } from '../../api/product.ts';
import { isLargeListing, resourcesOf } from './blocking.ts';
import type { Evidence } from './evidence.ts';
import { lostRequestsOn, type UnboundedRequest } from './lost-requests.ts';
import { isStatdStopped, MAX_SIGN_AGE_MS } from './node-signs.ts';
import { removeEnded, reviewLost } from './review-lost.ts';
import { hasSameCause } from './same-cause.ts';

interface RetryFinder {
  /** Returns the lost request that must be retried before this one can be judged, if any. */
  findDue(request: GateRequest, evidence: Evidence): Promise<UnboundedRequest | undefined>;
  noteSent(retried: UnboundedRequest): void;
}

export function createRetryFinder(now: () => number): RetryFinder {
  /** When this token last retried each lost request, so that a retry which was merely denied isn't repeated at once. */
  const retriedAt = new Map<string, number>();

  async function findDue(request: GateRequest, evidence: Evidence): Promise<UnboundedRequest | undefined> {
    // Looking for a due retry can itself ask Ceph. So for a request to Ceph, only free the slots of the requests that have ended.
    if (resourcesOf(request).includes('ceph')) return removeEnded(evidence).then(() => undefined);
    const dueRetry = await reviewLost(await ignoreSilenceIfStopped(request, evidence));
    if (dueRetry === undefined) return undefined;
    const wasJustRetried = now() - (retriedAt.get(dueRetry.name) ?? 0) <= MAX_SIGN_AGE_MS;
    if (wasJustRetried) return undefined;
    // A request that was interrupted, or whose outage is over, is retried at the first chance.
    if (dueRetry.status !== 'timed out') return dueRetry;
    // A timed-out request is retried only when that matters: before a large listing, or before a request with the same cause. A
    // listing that times out every day would otherwise always take the slot that the retry needs.
    if (isLargeListing(request, evidence.signs.storages)) return dueRetry;
    return (await hasSameCause(request, evidence, dueRetry)) ? dueRetry : undefined;
  }

  return { findDue, noteSent: ({ name }) => void retriedAt.set(name, now()) };
}

/**
 * If pvestatd is silent only because the service is stopped, returns the evidence without that sign, which would prevent a retry.
 * Finding that out takes a request for the node's services, and so a free slot.
 */
async function ignoreSilenceIfStopped(request: GateRequest, evidence: Evidence): Promise<Evidence> {
  const { ledger, read, node, signs } = evidence;
  if (signs.isStatdSilent !== true) return evidence;
  // The request being judged is for the services itself, so asking for them would never end.
  if (resourcesOf(request).includes('service')) return evidence;
  // With no lost request there is nothing to retry, and with two there is no slot.
  if (lostRequestsOn(ledger, node).length !== 1 || !(await isStatdStopped(read, node))) return evidence;
  return { ...evidence, signs: { ...signs, isStatdSilent: false, reportedAt: undefined } };
}
