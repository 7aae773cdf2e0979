/** Holds back the requests that would probably hang, so that one cause costs a node one worker at most, and usually none. */

import { isoTime } from '../../answer/units.ts';
import { ApiError, toApiError } from '../../api/errors.ts';
import { textOf } from '../../api/lenient.ts';
import type { Blocking, Clearance, Gate, GateContext, GateReader, GateRequest } from '../../api/product.ts';
import { SLOTS } from '../../api/workers/limiter.ts';
import { clearingStep } from '../../api/workers/unblocking.ts';
import { onlyWith, phrase, variable, type Words } from '../../util/words/phrase.ts';
import { blockingOf, resourcesOf, runBy, storagesBehind } from './blocking.ts';
import type { Resource } from './endpoints.ts';
import { HAD_OUTAGE, type HeldRequest, isSameRequest, isShutOut, lostOn } from './lost-requests.ts';
import {
  ifReadable,
  isStatdStopped,
  pingDaemon,
  readDefinition,
  readEntryNode,
  readNodeSigns,
  SIGN_MS,
  whyCephBlocks,
} from './node-signs.ts';
import { hasStalledWith, isPbsListing, type Review, removeEnded, reviewLost } from './review-lost.ts';

/** What pvestatd runs in each round. If it is stuck, nothing shows on which of them. */
const POLLED_BY_STATD: readonly Resource[] = ['storages', 'storage', 'lvm', 'zfs'];
/** How old the signs can be that decide about a lost request, in milliseconds. */
const FRESH_SIGN_MS = 2_000;

/** The error for a request that wasn't sent, because it would probably hang. */
export class WouldHang extends ApiError {
  /** `last slot`: nothing speaks against the request, but this node can't afford to lose it. */
  readonly sign: 'pvestatd' | 'storage' | 'lost request' | 'last slot';

  constructor(sign: WouldHang['sign'], why: Words) {
    const hint = phrase`Repeating the call won't help for now.${onlyWith('check_health', ' check_health shows what is wrong.')}`;
    super('timeout', phrase`Not read: ${why}.`, { hint, isUnsent: true, isNodeBlocked: sign !== 'storage' });
    this.sign = sign;
  }
}

export function createHangGate({ ledger, now, readAlone }: GateContext): Gate['check'] {
  /** When this token last retried a lost request. The response may have proved nothing, such as a refusal. */
  const retriedAt = new Map<string, number>();
  /** The latest `noteWhatHangs` of each node. The second slot isn't given out before it has ended. */
  const lossReviews = new Map<string, Promise<unknown>>();
  /** When a large listing last got each node's second slot. */
  const listedAt = new Map<string, number>();

  async function startReview(read: GateReader, node: string, maxAgeMs: number): Promise<Review> {
    const signs = await readNodeSigns(read, node, maxAgeMs);
    if (signs.at !== undefined && signs.uptime !== undefined) ledger.noteBoot(node, signs.at - 1000 * signs.uptime);
    return { ledger, read: withCephFallback(node, read), node, signs, now: now() };
  }

  /** What hangs with a request must be seen when it is lost. The next call may come after the recovery. */
  async function noteWhatHangs(node: string): Promise<void> {
    await reviewLost(await startReview(readAlone, node, 0));
    const [firstLost, secondLost] = lostOn(ledger, node);
    if (firstLost?.status !== 'too slow' || secondLost !== undefined) return;
    // If other clients hold all workers, the listing has only waited for one. That earns a retry, but never the last worker.
    if ((await pingDaemon(readAlone, node)) !== undefined) ledger.amend(firstLost, { [HAD_OUTAGE]: true });
  }

  function clearanceFor(request: GateRequest, { node, signs }: Review, lost: readonly HeldRequest[]): Clearance {
    const activeStorages = storagesBehind(request, signs.storages).filter(({ isInactive }) => !isInactive);
    const earlierAttempt = lost.find((held) => isSameRequest(held, request));
    // An outage that is over, or that came before the request, can't explain its loss.
    const isOutageRuledOut = earlierAttempt?.status === 'hangs' || signs.isStalled === true;
    return {
      node,
      despite: lost.map(({ name }) => name),
      isRetry: earlierAttempt !== undefined,
      detail: {
        ...request,
        uptime: signs.uptime,
        storages: activeStorages.map(({ storage }) => storage),
        [HAD_OUTAGE]: isOutageRuledOut ? false : undefined,
      },
      afterLoss() {
        const noted = Promise.allSettled([noteWhatHangs(node)]);
        lossReviews.set(node, noted);
        return noted;
      },
    };
  }

  /** Returns the lost request that must be retried before this one can be judged, if any. */
  async function findDueRetry(request: GateRequest, review: Review): Promise<HeldRequest | undefined> {
    // A full review asks Ceph itself, so a request to Ceph can't wait for one.
    if (resourcesOf(request).includes('ceph')) return removeEnded(review).then(() => undefined);
    const due = await reviewLost(await excusingStoppedStatd(request, review));
    if (due === undefined || now() - (retriedAt.get(due.name) ?? 0) <= SIGN_MS) return undefined;
    // A listing that is too slow every day would always take the slot that the retry needs.
    if (due.status !== 'timed out' || isLargeListing(request, review)) return due;
    return (await hasSameCause(request, review, due)) ? due : undefined;
  }

  /** @param afterOthers undefined once the request has waited for them */
  async function check(
    request: GateRequest,
    read: GateReader,
    afterOthers?: () => Promise<unknown>,
  ): Promise<Clearance | undefined> {
    const blocking = blockingOf(request);
    if (blocking === undefined) return undefined;
    const node = textOf(request.params?.['node']) ?? (await readEntryNode(read));
    // Requests that went through another URL are recognised by the node's boot time.
    if (ledger.needsBoot(node)) await startReview(read, node, SIGN_MS);
    if (!blocking.isBounded) await lossReviews.get(node);
    const lostBefore = lostOn(ledger, node);
    if (blocking.isBounded && !isShutOut(lostBefore)) return boundedClearance(node, lostBefore);

    const review = await startReview(read, node, lostBefore.length > 0 ? FRESH_SIGN_MS : SIGN_MS);
    const due = await findDueRetry(request, review);
    const postpone = afterOthers && (() => afterOthers().then(() => check(request, read)));
    // If the retry fails, nothing more can be read, so the other reads go first.
    if (due?.status === 'timed out' && postpone !== undefined) return postpone();
    if (due?.request !== undefined) {
      await throwIfDaemonSilent(review, 0);
      const clearance = clearanceFor(due.request, review, [due]);
      if (isSameRequest(due, request)) return clearance;
      await ifReadable(read(due.request, 0, clearance));
      retriedAt.set(due.name, now());
    }
    return checkAfterRetry(request, blocking, review, postpone);
  }

  /** @param postpone waits for the session's other reads, and then checks afresh; undefined if the request has waited already */
  async function checkAfterRetry(
    request: GateRequest,
    blocking: Blocking,
    review: Review,
    postpone: (() => Promise<Clearance | undefined>) | undefined,
  ): Promise<Clearance | undefined> {
    const { node } = review;
    const lost = lostOn(ledger, node);
    if (blocking.isBounded && !isShutOut(lost)) return boundedClearance(node, lost);
    await throwIfHeldBack(request, review, lost);
    await throwIfSignOfHang(request, review, lost);
    if (lost[0]?.status === 'too slow' && isLargeListing(request, review)) {
      // It may be too slow as well, so the disks go first. The listings of further guests follow without a pause.
      const isFirst = now() - (listedAt.get(node) ?? 0) > SIGN_MS;
      if (isFirst && postpone !== undefined) return postpone();
      listedAt.set(node, now());
    }
    if (lost.length > 0) await throwIfDaemonSilent(review, FRESH_SIGN_MS);
    return clearanceFor(request, review, lost);
  }

  return check;
}

/** While the network or pvedaemon is down, a request would be lost too, and the node's last slot with it. */
async function throwIfDaemonSilent({ read, node }: Review, maxAgeMs: number): Promise<void> {
  const silence = await pingDaemon(read, node, maxAgeMs);
  if (silence !== undefined) throw silence;
}

function boundedClearance(node: string, lost: readonly HeldRequest[]): Clearance {
  return { node, despite: lost.length < SLOTS ? [] : lost.map(({ name }) => name) };
}

/** A pvestatd that is stopped mustn't prevent a retry. Finding that out takes a slot, and a request for the services. */
async function excusingStoppedStatd(request: GateRequest, review: Review): Promise<Review> {
  const { ledger, read, node, signs } = review;
  if (signs.isStalled !== true || resourcesOf(request).includes('service')) return review;
  if (lostOn(ledger, node).length !== 1 || !(await isStatdStopped(read, node))) return review;
  return { ...review, signs: { ...signs, isStalled: false, reportedAt: undefined } };
}

/** Returns the same reader, except that it asks the node for Ceph's status if the entry node has no slot for that. */
function withCephFallback(node: string, read: GateReader): GateReader {
  return (request, ...rest) =>
    read(request, ...rest).catch((thrown: unknown) => {
      if (request.path !== '/cluster/ceph/status' || !toApiError(thrown).isUnsent) throw thrown;
      return read({ path: '/nodes/{node}/ceph/status', params: { node } }, ...rest);
    });
}

async function throwIfHeldBack(request: GateRequest, review: Review, lost: readonly HeldRequest[]): Promise<void> {
  const [first] = lost;
  if (first === undefined) return;
  if (lost.length >= SLOTS || (await hasSameCause(request, review, first))) throw lostError(review, lost);
  if (first.status !== 'too slow' || !isLargeListing(request, review)) return;
  // Two listings that are too slow, and never expire, would keep the node's disks unread for good.
  const expires = await Promise.all([first.request, request].map((listing) => isPbsListing(review.read, listing)));
  if (!expires.includes(true)) throw lostError(review, lost, 'last slot');
}

/** Whether it can take too long although the storage is healthy. */
function isLargeListing({ path, params, query }: GateRequest, { signs }: Review): boolean {
  if (path.endsWith('/prunebackups') || query?.['content'] === 'backup') return true;
  return signs.storages.some(({ storage, isShared }) => isShared && storage === params?.['storage']);
}

async function hasSameCause(request: GateRequest, review: Review, lost: HeldRequest): Promise<boolean> {
  if (lost.request === undefined) return true;
  const [suspects, needed] = await Promise.all([suspectedParts(lost.request, review), partsNeededBy(request, review)]);
  return needed.some((part) => suspects.includes(part));
}

/** The parts that must respond for the request. For the state of the storages, pvestatd's reports vouch for each mount. */
async function partsNeededBy(request: GateRequest, { read, signs }: Review): Promise<readonly string[]> {
  const resources = resourcesOf(request);
  if (resources.includes('storages')) return [...resources, ...signs.storages.map(runBy).filter(isLvmOrZfs)];
  const storage = textOf(request.params?.['storage']);
  if (storage === undefined) return resources;
  const { type, server, portal, base } = (await readDefinition(read, storage)) ?? {};
  const host = textOf(server ?? portal);
  const parts = [storage, textOf(base)?.split(':')[0]].map((name) => name && `storage ${name}`);
  return [...parts, host && `server ${host}`, runBy({ type: textOf(type) })].filter((part) => part !== undefined);
}

function isLvmOrZfs(resource: Resource | undefined): resource is 'lvm' | 'zfs' {
  return resource === 'lvm' || resource === 'zfs';
}

/**
 * The parts that can be why the request got no answer. If LVM had held up the state of the storages, pvestatd would be stuck too.
 * It kills ZFS's programs after a timeout, and goes on reporting.
 */
async function suspectedParts(request: GateRequest, review: Review): Promise<readonly string[]> {
  const needed = await partsNeededBy(request, review);
  if (!needed.includes('storages')) return needed;
  const mounts = review.signs.storages.filter((storage) => !isLvmOrZfs(runBy(storage)));
  return [...needed.filter((part) => part !== 'lvm'), ...mounts.map(({ storage }) => `storage ${storage}`)];
}

async function throwIfSignOfHang(
  request: GateRequest,
  { read, node, signs }: Review,
  lost: readonly HeldRequest[],
): Promise<void> {
  const resources = resourcesOf(request);
  // The services show whether pvestatd is stopped.
  if (resources.includes('service')) return;
  const name = variable('node', node);
  const isStalled = signs.isStalled === true || lost.some((held) => hasStalledWith(held, signs));
  const isAtRisk = lost.length > 0 || resources.some((resource) => POLLED_BY_STATD.includes(resource));
  if (isStalled && isAtRisk && !(await isStatdStopped(read, node)))
    throw new WouldHang(
      'pvestatd',
      phrase`pvestatd on ${name} has stopped reporting, and whatever holds it up could block the API too`,
    );
  const storage = signs.storages.find((listed) => listed.storage === request.params?.['storage']);
  if (storage === undefined) return;
  const why = storage.isInactive ? phrase`the storage is not active on ${name}` : await whyCephBlocks(read, node, storage);
  if (why !== undefined) throw new WouldHang('storage', phrase`${why}, so listing the storage could hang`);
}

/** It names no storage or guest, because another token may have sent the request. */
export function lostError(
  { ledger, node }: Pick<Review, 'ledger' | 'node'>,
  lost: readonly HeldRequest[],
  sign: WouldHang['sign'] = 'lost request',
): WouldHang {
  const what = [...new Set(lost.map(({ detail }) => textOf(detail['what'])))].join(' and ');
  const since = isoTime(Math.min(...lost.map(({ sentAt }) => sentAt)) / 1000) ?? '';
  const name = variable('node', node);
  const willRetry = lost.length < SLOTS && lost[0]?.status === 'timed out';
  const step = willRetry ? 'A call ten minutes after that retries it' : `Once nothing hangs there, ${clearingStep(ledger, lost)}`;
  const why = lost.every(({ status }) => status === 'interrupted')
    ? phrase`a request to ${name} for ${what} was interrupted at ${since}, and more could block logins`
    : phrase`${name} hasn't answered a request for ${what} since ${since}, and more could block logins`;
  return new WouldHang(sign, phrase`${why}. ${step}`);
}
