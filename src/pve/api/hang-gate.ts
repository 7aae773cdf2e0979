/** Holds back the requests that would probably hang, so that one cause costs a node one worker at most, and usually none. */
import { isoTime } from '../../answer/units.ts';
import { ApiError, toApiError } from '../../api/errors.ts';
import { textOf } from '../../api/lenient.ts';
import type { Clearance, Gate, GateContext, GateReader, GateRequest } from '../../api/product.ts';
import { SLOTS } from '../../api/workers/limiter.ts';
import { onlyWith, phrase, variable, type Words } from '../../util/words/phrase.ts';
import { blockingOf, resourcesOf, runBy, storagesBehind } from './blocking.ts';
import type { Resource } from './endpoints.ts';
import {
  clearingStep,
  type HeldRequest,
  hasStalledWith,
  isSameRequest,
  lostOn,
  type Review,
  removeEnded,
  reviewLost,
} from './lost-requests.ts';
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

/** What pvestatd runs in each round. If it is stuck, nothing shows on which of them. */
const RUN_BY_STATD: readonly Resource[] = ['storages', 'storage', 'lvm', 'zfs'];
/** How old the signs can be that decide about a lost request, in milliseconds. */
const FRESH_MS = 2_000;

/** The error for a request that wasn't sent, because it would probably hang. */
export class WouldHang extends ApiError {
  readonly sign: 'pvestatd' | 'storage' | 'lost request';

  constructor(sign: WouldHang['sign'], why: Words) {
    const hint = phrase`Repeating the call won't help until that is fixed.${onlyWith('check_health', ' check_health shows what is wrong.')}`;
    super('timeout', phrase`Not read: ${why}.`, { hint, isUnsent: true });
    this.sign = sign;
  }
}

export function createHangGate({ ledger, now, readAlone }: GateContext): Gate['check'] {
  /** When this token last retried a lost request. The response may have proved nothing, such as a refusal. */
  const retriedAt = new Map<string, number>();
  /** The latest `noteWhatHangs` of each node. The second slot isn't given out before it has ended. */
  const noting = new Map<string, Promise<unknown>>();

  async function startReview(read: GateReader, node: string, maxAgeMs: number): Promise<Review> {
    const signs = await readNodeSigns(read, node, maxAgeMs);
    if (signs.at !== undefined && signs.uptime !== undefined) ledger.noteBoot(node, signs.at - 1000 * signs.uptime);
    return { ledger, read: withCephOf(node, read), node, signs, now: now() };
  }

  /** What hangs with a request must be seen when it is lost. The next call may come after the recovery. */
  async function noteWhatHangs(request: GateRequest, node: string): Promise<void> {
    await reviewLost(await startReview(readAlone, node, 0));
    const own = lostOn(ledger, node).findLast((one) => isSameRequest(one, request));
    if (own?.state !== 'failed' || own.hasCompanion !== undefined) return;
    // If other clients hold all workers, the request has only waited for one.
    if ((await pingDaemon(readAlone, node)) !== undefined) ledger.amend(own, { hasCompanion: true });
  }

  function clearanceFor(request: GateRequest, { node, signs }: Review, lost: readonly HeldRequest[]): Clearance {
    const active = storagesBehind(request, signs.storages).filter(({ isInactive }) => !isInactive);
    const followsRecovery = lost.some((one) => isSameRequest(one, request) && one.hasCompanion === true);
    return {
      node,
      despite: lost.map(({ name }) => name),
      detail: {
        ...request,
        uptime: signs.uptime,
        storages: active.map(({ storage }) => storage),
        hasCompanion: followsRecovery ? false : undefined,
      },
      afterLoss() {
        const noted = Promise.allSettled([noteWhatHangs(request, node)]);
        noting.set(node, noted);
        return noted;
      },
    };
  }

  return async (request, read) => {
    const blocking = blockingOf(request);
    if (blocking === undefined) return undefined;
    const node = textOf(request.params?.['node']) ?? (await readEntryNode(read));
    // Requests that went through another URL are recognised by the node's boot time.
    if (ledger.needsBoot(node)) await startReview(read, node, SIGN_MS);
    if (!blocking.isBounded) await noting.get(node);
    const losses = lostOn(ledger, node).length;
    if (blocking.isBounded && losses < SLOTS) return { node, despite: [] };

    const review = await startReview(read, node, losses > 0 ? FRESH_MS : SIGN_MS);
    // A full review asks Ceph itself, so a request to Ceph can't wait for one.
    const isForCeph = resourcesOf(request).includes('ceph');
    if (isForCeph) await removeEnded(review);
    const due = isForCeph ? undefined : await reviewLost(review);
    if (due?.request !== undefined && now() - (retriedAt.get(due.name) ?? 0) > SIGN_MS) {
      // While the network or pvedaemon is down, the retry would be lost too, and the node's last slot with it.
      const silence = await pingDaemon(read, node);
      if (silence !== undefined) throw silence;
      const clearance = clearanceFor(due.request, review, [due]);
      if (isSameRequest(due, request)) return clearance;
      await ifReadable(read(due.request, 0, clearance));
      retriedAt.set(due.name, now());
    }
    const lost = lostOn(ledger, node);
    if (lost.length >= SLOTS) throw lostError(review, lost);
    if (blocking.isBounded) return { node, despite: [] };
    await throwIfSameCause(request, review, lost);
    await throwIfSignOfHang(request, review, lost);
    return clearanceFor(request, review, lost);
  };
}

/** Returns the same reader, except that it asks the node for Ceph's status if the entry node has no slot for that. */
function withCephOf(node: string, read: GateReader): GateReader {
  return (request, ...rest) =>
    read(request, ...rest).catch((thrown: unknown) => {
      if (request.path !== '/cluster/ceph/status' || !toApiError(thrown).isUnsent) throw thrown;
      return read({ path: '/nodes/{node}/ceph/status', params: { node } }, ...rest);
    });
}

async function throwIfSameCause(request: GateRequest, review: Review, lost: readonly HeldRequest[]): Promise<void> {
  for (const one of lost) {
    if (one.request === undefined) throw lostError(review, lost);
    const [suspects, needed] = await Promise.all([suspectsOf(one.request, review), neededBy(request, review)]);
    if (needed.some((part) => suspects.includes(part))) throw lostError(review, lost);
  }
}

/** The parts that must respond for the request. For the state of the storages, pvestatd's reports vouch for each mount. */
async function neededBy(request: GateRequest, { read, signs }: Review): Promise<readonly string[]> {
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
async function suspectsOf(request: GateRequest, review: Review): Promise<readonly string[]> {
  const needed = await neededBy(request, review);
  if (!needed.includes('storages')) return needed;
  const mounts = review.signs.storages.filter((one) => !isLvmOrZfs(runBy(one)));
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
  const isStalled = signs.isStalled === true || lost.some((one) => hasStalledWith(one, signs));
  const isAtRisk = lost.length > 0 || resources.some((resource) => RUN_BY_STATD.includes(resource));
  if (isStalled && isAtRisk && !(await isStatdStopped(read, node)))
    throw new WouldHang(
      'pvestatd',
      phrase`pvestatd on ${name} has stopped reporting, and whatever holds it up could block the API too`,
    );
  const storage = signs.storages.find((one) => one.storage === request.params?.['storage']);
  if (storage === undefined) return;
  const why = storage.isInactive ? phrase`the storage is not active on ${name}` : await whyCephBlocks(read, node, storage);
  if (why !== undefined) throw new WouldHang('storage', phrase`${why}, so listing the storage could hang`);
}

/** It names no storage or guest, because another token may have sent the request. */
export function lostError({ ledger, node }: Pick<Review, 'ledger' | 'node'>, lost: readonly HeldRequest[]): WouldHang {
  const what = [...new Set(lost.map(({ detail }) => textOf(detail['what'])))].join(' and ');
  const since = isoTime(Math.min(...lost.map(({ sentAt }) => sentAt)) / 1000) ?? '';
  const name = variable('node', node);
  const step = clearingStep(ledger, lost);
  const why = lost.every(({ state }) => state === 'left')
    ? phrase`a request to ${name} for ${what} was interrupted at ${since}, and may still hold a worker. If nothing hangs there, ${step}`
    : phrase`${name} hasn't answered a request for ${what} since ${since}, and more could block logins. Once that works again, ${step}`;
  return new WouldHang('lost request', why);
}
