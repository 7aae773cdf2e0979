/**
 * Holds back the requests that would probably hang, so that one cause blocks at most one of a node's three API workers.
 *
 * A node has two *slots* for requests that can block. A request that is never answered is *lost*, and keeps its slot. Take the
 * NFS share nas-backup, whose server dies:
 *
 * 1. A listing of nas-backup on pve1 gets no answer, and is lost. The `ledger` records it with the status `too slow`, because a
 *    large, healthy storage can time out too.
 * 2. A second listing would hang on the same thing, so the gate throws `WouldHang`. A request for pve1's LVM is still sent,
 *    unless pvestatd, the daemon that polls the node's storages, has stopped reporting too.
 * 3. The cluster lists nas-backup as inactive. That outage explains the loss, so the status becomes `hangs`.
 * 4. nas-backup is active again, so a *retry* is due. The gate repeats the lost listing, and its answer frees the slot.
 *
 * Two more statuses occur here. `timed out` is for an unexplained loss of anything but a listing, and is retried after ten
 * minutes. `interrupted` means that we stopped listening.
 *
 * A *bounded* request is one that the node itself times out, so it can't be lost. A *clearance* is the gate's permission to send
 * a request. `Evidence` holds what the gate decides from: the ledger, and the node's warning `signs`, such as a silent
 * pvestatd or an inactive storage.
 */

import { isoTime } from '../../answer/units.ts';
import { ApiError } from '../../api/errors.ts';
import { textOf } from '../../api/lenient.ts';
import type { Blocking, Clearance, Gate, GateContext, GateReader, GateRequest } from '../../api/product.ts';
import { SLOTS } from '../../api/workers/limiter.ts';
import { clearingStep } from '../../api/workers/unblocking.ts';
import { unique } from '../../util/collections/unique.ts';
import { onlyWith, phrase, variable, type Words } from '../../util/words/phrase.ts';
import { blockingOf, isLargeListing, resourcesOf } from './blocking.ts';
import { whyCephBlocks } from './ceph-signs.ts';
import { createClearances } from './clearances.ts';
import { createRetryFinder } from './due-retry.ts';
import type { Resource } from './endpoints.ts';
import { type Evidence, readEvidence } from './evidence.ts';
import { isSameRequest, isShutOut, lostRequestsOn, type UnboundedRequest } from './lost-requests.ts';
import { ifReadable, isStatdStopped, MAX_SIGN_AGE_MS, pingDaemon, readEntryNode, UNCACHED } from './node-signs.ts';
import { fellSilentWith } from './outage-of-loss.ts';
import { isPbsListing } from './review-lost.ts';
import { hasSameCause } from './same-cause.ts';

/** The resources that pvestatd polls in each round. If it is stuck, any of them can be the cause. */
const POLLED_BY_STATD: readonly Resource[] = ['storages', 'storage', 'lvm', 'zfs'];
/** The maximum age of the warning signs, once a node has a lost request. */
const FRESH_SIGN_MS = 2_000;

/** The error for a request that wasn't sent, because it would probably hang. */
export class WouldHang extends ApiError {
  /** Why the request was held back. `last slot`: nothing points to a hang, but the node can't afford the risk. */
  readonly sign: 'pvestatd' | 'storage' | 'lost request' | 'last slot';

  constructor(sign: WouldHang['sign'], why: Words) {
    const hint = phrase`Repeating the call won't help for now.${onlyWith('check_health', ' check_health shows what is wrong.')}`;
    super('timeout', phrase`Not read: ${why}.`, { hint, isUnsent: true, isNodeBlocked: sign !== 'storage' });
    this.sign = sign;
  }
}

export function createHangGate(context: GateContext): Gate['check'] {
  const { ledger, now } = context;
  const retries = createRetryFinder(now);
  const { clearanceFor, outageCheckOn } = createClearances(context);
  /** When a large listing last got each node's second slot. */
  const largeListingAt = new Map<string, number>();

  /**
   * Throws if the request must not be sent, and otherwise returns its clearance. A request that can't block needs none.
   *
   * @param waitForOtherReads waits for the session's other reads; undefined in the second check, so that a request waits only once
   */
  async function check(
    request: GateRequest,
    read: GateReader,
    waitForOtherReads?: () => Promise<unknown>,
  ): Promise<Clearance | undefined> {
    const blocking = blockingOf(request);
    if (blocking === undefined) return undefined;

    // A request that names no node runs on the one that we are connected to.
    const node = textOf(request.params?.['node']) ?? (await readEntryNode(read));
    // The ledger has a request to a pve1 that went through another URL. That may be this pve1, or another cluster's. The node's
    // boot time tells them apart, so `readEvidence` is called here to put that in the ledger.
    if (ledger.needsBoot(node)) await readEvidence(context, read, node, MAX_SIGN_AGE_MS);
    // A request may just have been lost. Wait for the check of whether an outage came with it.
    if (!blocking.isBounded) await outageCheckOn(node);
    const lostBefore = lostRequestsOn(ledger, node);
    // A bounded request passes, unless both slots are held by lost requests that weren't merely interrupted (`isShutOut`).
    if (blocking.isBounded && !isShutOut(lostBefore)) return boundedClearance(node, lostBefore);

    // Before the request is judged, a lost one may be due for its retry, which would free a slot.
    const evidence = await readEvidence(context, read, node, lostBefore.length > 0 ? FRESH_SIGN_MS : MAX_SIGN_AGE_MS);
    const dueRetry = await retries.findDue(request, evidence);
    // Lets the session's other reads go first, and then starts over. Undefined if this request has waited once already.
    const checkAgainLater = waitForOtherReads && (() => waitForOtherReads().then(() => check(request, read)));
    // If the retry of a timed-out request is lost too, the node has no slot left. So the session's other reads go first.
    if (dueRetry?.status === 'timed out' && checkAgainLater !== undefined) return checkAgainLater();
    // A due retry has no `request` if its record is damaged, or names an endpoint that this release doesn't know.
    if (dueRetry?.request !== undefined) {
      await throwIfDaemonSilent(evidence, UNCACHED);
      const clearance = clearanceFor(dueRetry.request, evidence, [dueRetry]);
      // A request that repeats the lost one serves as its retry. Otherwise the gate sends the retry, only to free the slot.
      if (isSameRequest(dueRetry, request)) return clearance;
      await ifReadable(read(dueRetry.request, UNCACHED, clearance));
      retries.noteSent(dueRetry);
    }
    return checkAfterRetry(request, blocking, evidence, checkAgainLater);
  }

  /**
   * The second half of `check`: decides about the request itself, once any due retry is over.
   *
   * @param checkAgainLater waits for the session's other reads, and then checks afresh; undefined if the request has waited already
   */
  async function checkAfterRetry(
    request: GateRequest,
    blocking: Blocking,
    evidence: Evidence,
    checkAgainLater: (() => Promise<Clearance | undefined>) | undefined,
  ): Promise<Clearance | undefined> {
    const { node } = evidence;
    const lost = lostRequestsOn(ledger, node);
    // A slot may have been freed meanwhile.
    if (blocking.isBounded && !isShutOut(lost)) return boundedClearance(node, lost);
    await throwIfLostRequestsForbid(request, evidence, lost);
    await throwIfSignOfHang(request, evidence, lost);
    const hasLostSlowListing = lost[0]?.status === 'too slow';
    if (hasLostSlowListing && isLargeListing(request, evidence.signs.storages)) {
      // A slow listing holds one of pve1's slots. This one may be too slow as well and keep the other, so reads such as that of
      // pve1's disks go first. If a large listing has just been let through there, the next follows without waiting.
      const isFirstListing = now() - (largeListingAt.get(node) ?? 0) > MAX_SIGN_AGE_MS;
      if (isFirstListing && checkAgainLater !== undefined) return checkAgainLater();
      largeListingAt.set(node, now());
    }
    if (lost.length > 0) await throwIfDaemonSilent(evidence, FRESH_SIGN_MS);
    return clearanceFor(request, evidence, lost);
  }

  return check;
}

/**
 * Throws if the node's API daemon doesn't answer a ping. While the network or pvedaemon is down, a request would be lost
 * too, and the node's last slot with it.
 */
async function throwIfDaemonSilent({ read, node }: Evidence, maxAgeMs: number): Promise<void> {
  const silence = await pingDaemon(read, node, maxAgeMs);
  if (silence !== undefined) throw silence;
}

/**
 * Clears a request that the node itself times out. If lost requests hold all slots, the limiter refuses it unless
 * `lostRequestNames` has each of them.
 */
function boundedClearance(node: string, lost: readonly UnboundedRequest[]): Clearance {
  const hasFreeSlot = lost.length < SLOTS;
  return { node, lostRequestNames: hasFreeSlot ? [] : lost.map(({ name }) => name) };
}

/** Throws if the lost requests rule this one out: no slot is left, it would hang on the same thing, or it is too risky. */
async function throwIfLostRequestsForbid(
  request: GateRequest,
  evidence: Evidence,
  lost: readonly UnboundedRequest[],
): Promise<void> {
  const [first] = lost;
  if (first === undefined) return;
  if (lost.length >= SLOTS || (await hasSameCause(request, evidence, first))) throw lostError(evidence, lost);
  const isSecondLargeListing = first.status === 'too slow' && isLargeListing(request, evidence.signs.storages);
  if (!isSecondLargeListing) return;
  // One slow listing is lost already, and this one may follow. Risk that only if either lists a backup server, whose slot
  // expires by itself. Otherwise both slots would be gone, and the node's disks would stay unread for good.
  const areOnBackupServer = await Promise.all([first.request, request].map((listing) => isPbsListing(evidence.read, listing)));
  if (!areOnBackupServer.includes(true)) throw lostError(evidence, lost, 'last slot');
}

/** Throws if pvestatd is stuck, or if the request lists a storage that is inactive or waits for Ceph. */
async function throwIfSignOfHang(
  request: GateRequest,
  { read, node, signs }: Evidence,
  lost: readonly UnboundedRequest[],
): Promise<void> {
  const resources = resourcesOf(request);
  // A request for the services always passes, because it shows whether pvestatd is stuck or only stopped.
  if (resources.includes('service')) return;
  const name = variable('node', node);
  // pvestatd's report is overdue, or its reports ended just when a request was lost.
  const isStatdSilent = signs.isStatdSilent === true || lost.some((recorded) => fellSilentWith(recorded, signs));
  // pvestatd may be stuck on what this request needs, or the request would risk the node's last slot.
  const isAtRisk = lost.length > 0 || resources.some((resource) => POLLED_BY_STATD.includes(resource));
  if (isStatdSilent && isAtRisk && !(await isStatdStopped(read, node)))
    throw new WouldHang(
      'pvestatd',
      phrase`pvestatd on ${name} has stopped reporting, and whatever holds it up could block the API too`,
    );
  const storage = signs.storages.find((listed) => listed.storage === request.params?.['storage']);
  // The request is for no storage, or for one that isn't listed for this token.
  if (storage === undefined) return;
  const why = storage.isInactive ? phrase`the storage is not active on ${name}` : await whyCephBlocks(read, node, storage);
  if (why !== undefined) throw new WouldHang('storage', phrase`${why}, so listing the storage could hang`);
}

/**
 * Builds the error for a request that is held back by lost ones: "Not read: pve1 hasn't answered a request for LVM since ..., and
 * more could block logins." It names no storage or guest, because another token may have sent the lost requests.
 */
export function lostError(
  { ledger, node }: Pick<Evidence, 'ledger' | 'node'>,
  lost: readonly UnboundedRequest[],
  sign: WouldHang['sign'] = 'lost request',
): WouldHang {
  const what = unique(lost.map(({ detail }) => textOf(detail['what']))).join(' and ');
  const since = isoTime(Math.min(...lost.map(({ sentAt }) => sentAt)) / 1000) ?? '';
  const name = variable('node', node);
  const willRetry = lost.length < SLOTS && lost[0]?.status === 'timed out';
  const step = willRetry ? 'A call ten minutes after that retries it' : `Once nothing hangs there, ${clearingStep(ledger, lost)}`;
  const why = lost.every(({ status }) => status === 'interrupted')
    ? phrase`a request to ${name} for ${what} was interrupted at ${since}, and more could block logins`
    : phrase`${name} hasn't answered a request for ${what} since ${since}, and more could block logins`;
  return new WouldHang(sign, phrase`${why}. ${step}`);
}
