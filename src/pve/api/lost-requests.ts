/**
 * Decides when a lost request gives its slot back. Time alone is no evidence: a daily report would take one worker a day.
 *
 * | what is seen | what follows |
 * | --- | --- |
 * | the node has rebooted, or pvedaemon has restarted | the slot is free |
 * | the request was lost on our side, and nothing seems to hang | it is sent again, and an answer frees both slots |
 * | something hung together with it, and has recovered | the same; if both slots are lost, its own is used for that |
 */
import { allowedPath } from '../../api/allow-list.ts';
import { commaList, numberOf, rawOf, textOf } from '../../api/lenient.ts';
import type { GateReader, GateRequest } from '../../api/product.ts';
import type { Session } from '../../api/session.ts';
import { SLOTS } from '../../api/workers/limiter.ts';
import { isBounded, isLost, type NodeLedger } from '../../api/workers/node-ledger.ts';
import type { RecordedRequest } from '../../api/workers/request-files.ts';
import { resourcesOf, runBy } from './blocking.ts';
import { endpoints, isEndpoint, type Resource } from './endpoints.ts';
import { type ListedStorage, type NodeSigns, readDaemonRestart, readFiguresSince, whyCephBlocks } from './node-signs.ts';
import { segments } from './segments.ts';

const LATE_MS = 5_500;
/** pvestatd can report once more before it reaches what hangs. */
const LAST_REPORT_MS = 12_000;
/** A storage that has died is listed as available for five minutes. */
const SIGNS_APPEAR_MS = 6 * 60_000;

/** An unbounded request that is pending or lost. */
export interface HeldRequest extends RecordedRequest {
  /** Undefined if another release has recorded a request that this one doesn't know. */
  readonly request: Required<GateRequest> | undefined;
  readonly resources: readonly Resource[];
  /** Whether something else was seen to hang with it. Undefined while that is open. */
  readonly hasCompanion: boolean | undefined;
}

function heldOn(ledger: NodeLedger, node: string): readonly HeldRequest[] {
  return ledger.list(node).flatMap((held) => {
    const { hasCompanion } = held.detail;
    if (isBounded(held)) return [];
    const request = requestOf(held);
    const resources = request === undefined ? [] : resourcesOf(request);
    return [{ ...held, request, resources, hasCompanion: typeof hasCompanion === 'boolean' ? hasCompanion : undefined }];
  });
}

export function lostOn(ledger: NodeLedger, node: string): readonly HeldRequest[] {
  return heldOn(ledger, node).filter(isLost);
}

/** The lost requests, and a pending one that is late. */
export function overdueOn({ ledger, clock }: Session, node: string): readonly HeldRequest[] {
  return heldOn(ledger, node).filter((held) => isLost(held) || clock.now() - held.sentAt >= LATE_MS);
}

function requestOf({ detail }: RecordedRequest): HeldRequest['request'] {
  const path = textOf(detail['path']) ?? '';
  const params = Object.fromEntries(Object.entries(rawOf(detail['params'])).map(([name, value]) => [name, String(value)]));
  const query = Object.fromEntries(Object.entries(rawOf(detail['query'])).filter(hasPlainValue));
  return isEndpoint(path) ? { path, params, query } : undefined;
}

function hasPlainValue(entry: [string, unknown]): entry is [string, string | number | boolean] {
  return typeof entry[1] !== 'object';
}

export function isSameRequest({ detail }: RecordedRequest, { path, params, query }: GateRequest): boolean {
  return detail['key'] === allowedPath({ endpoints, segments }, path, params, query);
}

/** A large storage can take longer to list than the node's proxy waits, and still be healthy. */
export function isListing({ resources }: HeldRequest): boolean {
  return resources.includes('storage');
}

/** Whether pvestatd stopped reporting when the request was sent. That shows sooner than an overdue report. */
export function hasStalledWith({ state, sentAt }: HeldRequest, { reportedAt, at = 0 }: NodeSigns): boolean {
  return (
    state === 'failed' && reportedAt !== undefined && at - sentAt > 2 * LAST_REPORT_MS && reportedAt - sentAt < LAST_REPORT_MS
  );
}

/** The step with which the owner says that these requests have ended. */
export function clearingStep(ledger: NodeLedger, lost: readonly RecordedRequest[]): string {
  const files = lost.map(({ name }) => ledger.fileOf(name));
  return files.includes(undefined) ? 'restart mcp-proxmox' : `delete ${files.join(' and ')}`;
}

export interface Review {
  readonly ledger: NodeLedger;
  readonly read: GateReader;
  readonly node: string;
  readonly signs: NodeSigns;
  readonly now: number;
}

/** Frees the slots of the requests whose workers are gone. */
export async function removeEnded({ ledger, read, node, signs }: Review): Promise<void> {
  for (const lost of lostOn(ledger, node))
    if (hasRebooted(lost, signs) || (await readDaemonRestart(read, node)) > lost.sentAt) ledger.remove(lost);
}

/** Applies the evidence to a node's lost requests, and returns the one that should be sent again, if any. */
export async function reviewLost(review: Review): Promise<HeldRequest | undefined> {
  const { ledger, node } = review;
  await removeEnded(review);
  const clear = new Set<string>();
  for (const lost of lostOn(ledger, node)) if (await noteCompanion(review, lost)) clear.add(lost.name);
  const all = lostOn(ledger, node);
  // A retry that has failed shows that the recovery meant nothing for this request.
  const isDisproved = ({ detail }: HeldRequest): boolean =>
    all.some((other) => other.detail['key'] === detail['key'] && other.hasCompanion === false);
  const recovered = all.filter((lost) => clear.has(lost.name) && lost.hasCompanion === true && !isDisproved(lost));
  const freed = all.length >= SLOTS ? recovered.find(isWatchedByStatd) : undefined;
  if (freed !== undefined) ledger.remove(freed);
  const [only, another] = all.filter((lost) => lost !== freed);
  if (only === undefined || another !== undefined) return undefined;
  const isInnocent = only.state === 'left' && clear.has(only.name);
  return isInnocent || recovered.includes(only) ? only : undefined;
}

/** Whether pvestatd needs what the request waits for. Only then is a recovery good enough to give a slot back without an answer. */
function isWatchedByStatd({ resources, detail }: HeldRequest): boolean {
  return resources.includes('container') || commaList(detail['storages']).length > 0;
}

function hasRebooted({ sentAt, detail }: HeldRequest, { uptime, at = 0 }: NodeSigns): boolean {
  if (uptime === undefined || at <= sentAt) return false;
  return 1000 * uptime < at - sentAt || uptime < (numberOf(detail['uptime']) ?? 0);
}

/** Records whether something hangs together with the request. Returns true if nothing does now. */
async function noteCompanion(review: Review, lost: HeldRequest): Promise<boolean> {
  const { ledger, read, node, signs, now } = review;
  const names = commaList(lost.detail['storages']);
  const storages = signs.storages.filter(({ storage }) => names.includes(storage));
  const ceph = isListing(lost) ? await Promise.all(storages.map((storage) => whyCephBlocks(read, node, storage))) : [];
  const isStalled = signs.isStalled === true || (!isListing(lost) && hasStalledWith(lost, signs));
  const hangs = isStalled || storages.some(({ isInactive }) => isInactive) || ceph.some((why) => why !== undefined);
  // A token that sees less than the sender did can't tell that all is well.
  const seesAll = storages.length === names.length && (signs.uptime !== undefined || lost.detail['uptime'] === undefined);
  const isClear = !hangs && signs.isStalled === false && seesAll;
  if (lost.hasCompanion !== undefined) return isClear && !(await isZfsSilent(review, lost, storages));
  const isOld = now - lost.sentAt > SIGNS_APPEAR_MS;
  // What hangs much later may be another accident. That is worth the second slot, but never the last worker.
  if (hangs && (!isOld || lostOn(ledger, node).length < SLOTS))
    ledger.amend(lost, { hasCompanion: true, isStatdCompanion: isStalled });
  if (!isClear || lost.state === 'left') return isClear;
  const histories = await Promise.all(names.map((storage) => readFiguresSince(read, { node, storage }, lost.sentAt, now)));
  if (histories.some(wasAway)) ledger.amend(lost, { hasCompanion: true });
  else if (isOld) ledger.amend(lost, { hasCompanion: false });
  return true;
}

/** Whether pvestatd got no figures from a storage at first, and has got some since. */
function wasAway(hasFigures: readonly boolean[] = []): boolean {
  // The first step can have figures from before the outage.
  const gap = hasFigures.slice(0, 2).indexOf(false);
  return gap >= 0 && hasFigures.includes(true, gap);
}

/** pvestatd gives up on ZFS and goes on reporting, so only new figures from a pool show that the pool responds again. */
async function isZfsSilent({ read, node, now }: Review, lost: HeldRequest, storages: readonly ListedStorage[]): Promise<boolean> {
  if (lost.detail['isStatdCompanion'] !== true || lost.resources.includes('storages')) return false;
  const pools = storages.filter((one) => runBy(one) === 'zfs');
  const since = lost.sentAt + LAST_REPORT_MS;
  const histories = await Promise.all(pools.map(({ storage }) => readFiguresSince(read, { node, storage }, since, now)));
  return histories.some((hasFigures) => hasFigures?.includes(true) === false);
}
