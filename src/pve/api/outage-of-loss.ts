/**
 * Finds out whether an outage explains a *lost* request, one that a node never answered. If one does, the request can be retried
 * once the outage is over. Say that a listing of the storage nas-backup on pve1 is lost at 02:00:
 *
 *     what is seen                                                       recorded as `HAD_OUTAGE`
 *     at 02:05, nas-backup is listed as inactive                         true
 *     at 03:00, all is well, but its usage history has a gap at 02:00    true
 *     at 02:01, all is well                                              nothing yet
 *     at 03:00, all is well, and the history has no gap                  false
 *
 * pvestatd is the daemon that polls a node's storages, so it tends to hang together with a request. The node's *signs* are its
 * uptime, its storages' states, and whether pvestatd still reports.
 *
 * The `ledger` is the record of pending and lost requests. A lost request's `detail` there holds what was known when it was sent.
 * Its `state` is `left` if we stopped listening, and `failed` if a proxy gave up.
 */

import { commaList, numberOf, rowsOf } from '../../api/lenient.ts';
import type { GateReader } from '../../api/product.ts';
import { SLOTS } from '../../api/workers/limiter.ts';
import { whyCephBlocks } from './ceph-signs.ts';
import type { Evidence } from './evidence.ts';
import { HAD_OUTAGE, isListing, lostRequestsOn, type UnboundedRequest } from './lost-requests.ts';
import { ifReadable, type ListedStorage, MAX_SIGN_AGE_MS, type NodeSigns } from './node-signs.ts';

/** How long after a hang begins pvestatd can still send one last report. */
const LAST_REPORT_MS = 12_000;
/** How long an outage can take to show: a storage that has died is listed as available for five minutes. */
const SIGNS_APPEAR_MS = 6 * 60_000;

/** Records whether an outage came with the lost request, unless that is known already. */
export async function noteOutage(evidence: Evidence, lost: UnboundedRequest): Promise<void> {
  const { ledger, read, node, now } = evidence;
  if (lost.detail[HAD_OUTAGE] !== undefined) return;
  const isRecent = now - lost.sentAt <= SIGNS_APPEAR_MS;
  if (await showsOutage(evidence, lost)) {
    // An outage that shows much later may be unrelated, and the retry that it allows could then hang too. The node's API has
    // three workers. If two (`SLOTS`) may be held by lost requests already, that retry could take the last, and nobody could
    // log in. So a late outage counts only while a slot is free.
    const hasSlotLeft = (): boolean => lostRequestsOn(ledger, node).length < SLOTS;
    if (isRecent || hasSlotLeft()) ledger.amend(lost, { [HAD_OUTAGE]: true });
    return;
  }
  // No outage shows. That proves nothing if we stopped listening ourselves, or if this token can't see the signs.
  if (lost.state === 'left' || !canSeeSigns(evidence, lost)) return;
  // Nothing is down now, so look for a past outage in the storages' usage histories. Finding none is final only once the
  // request is old.
  const histories = await Promise.all(
    storagesOf(evidence, lost).map(({ storage }) => readFiguresSince(read, { node, storage }, lost.sentAt, now)),
  );
  const hadOutage = histories.some(showsPastOutage);
  if (hadOutage || !isRecent) ledger.amend(lost, { [HAD_OUTAGE]: hadOutage });
}

/** Whether pvestatd got no figures from a storage at first, and has got some since, as in `[true, false, false, true]`. */
function showsPastOutage(hasFigures: readonly boolean[] = []): boolean {
  // The first step can have figures from before the outage.
  const firstMissing = hasFigures.slice(0, 2).indexOf(false);
  return firstMissing >= 0 && hasFigures.includes(true, firstMissing);
}

/** Whether this token can see the signs that the request's sender saw. If not, it can't tell that all is well. */
export function canSeeSigns(evidence: Evidence, lost: UnboundedRequest): boolean {
  const { isStatdSilent, uptime } = evidence.signs;
  // The request lists a storage that this token can't see, or that wasn't active when the request was sent.
  if (isListing(lost) && storagesOf(evidence, lost).length === 0) return false;
  // The sender could read the node's uptime, but this token can't.
  if (lost.detail['uptime'] !== undefined && uptime === undefined) return false;
  const isStatdStateKnown = isStatdSilent !== undefined;
  return isStatdStateKnown;
}

/** Whether something that the lost request needs is down right now. */
export async function showsOutage(evidence: Evidence, lost: UnboundedRequest): Promise<boolean> {
  const { read, node, signs } = evidence;
  // The request waits for a system service, and none of the signs says anything about those.
  if (lost.resources.includes('service')) return false;
  const storages = storagesOf(evidence, lost);
  if (signs.isStatdSilent === true || storages.some(({ isInactive }) => isInactive)) return true;
  if (!isListing(lost)) return fellSilentWith(lost, signs);
  // A Ceph storage can hang although it is listed as active.
  const reasons = await Promise.all(storages.map((storage) => whyCephBlocks(read, node, storage)));
  return reasons.some((why) => why !== undefined);
}

/**
 * Whether pvestatd stopped reporting when the request was sent: its last report came less than 12 s after that, and over 24 s
 * have passed. This shows sooner than a report counts as overdue.
 */
export function fellSilentWith({ state, sentAt }: UnboundedRequest, { reportedAt, at: signsReadAt = 0 }: NodeSigns): boolean {
  if (state !== 'failed' || reportedAt === undefined) return false;
  const hadTimeToReport = signsReadAt - sentAt > 2 * LAST_REPORT_MS;
  return hadTimeToReport && reportedAt - sentAt < LAST_REPORT_MS;
}

/** The storages that would hang with the request, and were active when it was sent. */
export function storagesOf({ signs }: Evidence, { detail }: UnboundedRequest): readonly ListedStorage[] {
  return signs.storages.filter(({ storage }) => commaList(detail['storages']).includes(storage));
}

/**
 * Returns, for each step of a storage's usage history after `since`, whether pvestatd got figures from the storage. `[false, true]`
 * means that the storage was away, and came back. Undefined if there is no history.
 *
 * The request doesn't touch the storage. Times are in epoch milliseconds.
 */
async function readFiguresSince(
  read: GateReader,
  params: { node: string; storage: string },
  since: number,
  now: number,
): Promise<readonly boolean[] | undefined> {
  const hours = (now - since) / 3_600_000;
  const timeframe = timeframeCovering(hours);
  const path = '/nodes/{node}/storage/{storage}/rrddata';
  const history = await ifReadable(read({ path, params, query: { timeframe } }, MAX_SIGN_AGE_MS));
  const steps = rowsOf(history?.data);
  if (steps.length === 0) return undefined;
  const startByNodeClock = since + (history?.clockOffset ?? 0);
  const laterSteps = steps.filter(({ time }) => 1000 * (numberOf(time) ?? 0) >= startByNodeClock);
  return laterSteps.map(({ total }) => numberOf(total) !== undefined);
}

function timeframeCovering(hours: number): 'hour' | 'day' | 'week' {
  if (hours < 1) return 'hour';
  return hours < 24 ? 'day' : 'week';
}
