/**
 * Decides when a *lost* request, one that a node never answered, frees its slot, and when it is retried.
 *
 * A node has two *slots* for requests that can hang, and a lost request keeps its slot until there is evidence that it has ended.
 * If time alone freed the slot, a daily report would block one more API worker every day. Say that a request for pve1's LVM is
 * lost at 02:00:
 *
 *     what else is known                         its `status`   what follows
 *     pve1 rebooted at 02:05                     (any)          the slot is freed
 *     nothing else is wrong                      timed out      a retry is due at 02:10
 *     pvestatd stopped reporting at 02:00 too    hangs          a retry is due once pvestatd reports again
 *     we stopped listening before the response   interrupted    a retry is due at once
 *
 * pvestatd is the daemon that polls a node's storages, so it tends to hang together with the request. A storage's listing that
 * timed out without an outage (`too slow`) isn't retried, and nor is a request whose retry failed.
 *
 * Besides its `status`, a lost request has a `state`, which says how our wait ended: we stopped listening (`left`), or a proxy gave
 * up (`failed`). Its `detail` holds what was known when it was sent, and whether an outage came with it.
 */

import { commaList, numberOf, textOf } from '../../api/lenient.ts';
import type { GateReader, GateRequest } from '../../api/product.ts';
import { SLOTS } from '../../api/workers/limiter.ts';
import type { NodeLedger } from '../../api/workers/node-ledger.ts';
import { storageBackendOf } from './blocking.ts';
import { HAD_OUTAGE, isListing, lostRequestsOn, type UnboundedRequest } from './lost-requests.ts';
import {
  type ListedStorage,
  type NodeSigns,
  readDaemonRestart,
  readFiguresSince,
  readStorageDefinition,
  whyCephBlocks,
} from './node-signs.ts';

/** How long after a hang begins pvestatd can still send one last report. */
const LAST_REPORT_MS = 12_000;
/** How long an outage can take to show: a storage that has died is listed as available for five minutes. */
const SIGNS_APPEAR_MS = 6 * 60_000;
const RETRY_AFTER_MS = 10 * 60_000;
/**
 * The age at which the listing of a backup server's storage must have ended. A node gives a backup server 120 s for the
 * login, and as long for the list. A dry run for one guest then starts proxmox-backup-client, which the node never kills,
 * but which has the same two limits.
 */
const PBS_LISTING_MS = 10 * 60_000;

/** What the decisions about one node's lost requests are based on. */
export interface Evidence {
  /** The record of the pending and lost requests. Removing one frees its slot. */
  readonly ledger: NodeLedger;
  readonly read: GateReader;
  readonly node: string;
  /** The node's uptime, its storages, and whether pvestatd still reports. */
  readonly signs: NodeSigns;
  readonly now: number;
}

/** Frees the slots of requests that have ended: by a backup server's time limits, by a reboot, or by a restart of pvedaemon. */
export async function removeEnded({ ledger, read, node, signs, now }: Evidence): Promise<void> {
  for (const lost of lostRequestsOn(ledger, node)) {
    const hasExpired = now - lost.sentAt >= PBS_LISTING_MS && (await isPbsListing(read, lost.request));
    if (hasExpired || hasRebooted(lost, signs) || (await readDaemonRestart(read, node)) > lost.sentAt) ledger.remove(lost);
  }
}

/** Whether the request is for a storage on a Proxmox Backup Server. */
export async function isPbsListing(read: GateReader, request: GateRequest | undefined): Promise<boolean> {
  const storage = textOf(request?.params?.['storage']);
  return storage !== undefined && (await readStorageDefinition(read, storage))?.['type'] === 'pbs';
}

function hasRebooted({ sentAt, detail }: UnboundedRequest, { uptime, at = 0 }: NodeSigns): boolean {
  // The uptime is unknown, or was read (`at`) before the request was sent.
  if (uptime === undefined || at <= sentAt) return false;
  const bootedAfterRequest = 1000 * uptime < at - sentAt;
  const uptimeWhenSent = numberOf(detail['uptime']) ?? 0;
  return bootedAfterRequest || uptime < uptimeWhenSent;
}

/** Applies the evidence to a node's lost requests, and returns the one that is due for its retry, if any. */
export async function reviewLost(evidence: Evidence): Promise<UnboundedRequest | undefined> {
  const { ledger, node } = evidence;
  await removeEnded(evidence);
  for (const lost of lostRequestsOn(ledger, node)) await noteOutage(evidence, lost);
  for (const lost of lostRequestsOn(ledger, node)) {
    // No retry is due, or the cause may still be there.
    if (!isRetryDue(evidence, lost) || !canSeeSigns(evidence, lost) || (await showsOutage(evidence, lost))) continue;
    if (lostRequestsOn(ledger, node).length < SLOTS) return lost;
    // No slot is free for a retry. If pvestatd shows that the outage is over, free this one, and review the other request.
    if (lost.status === 'hangs' && isWatchedByStatd(lost)) {
      ledger.remove(lost);
      return reviewLost(evidence);
    }
  }
  return undefined;
}

function isRetryDue(evidence: Evidence, lost: UnboundedRequest): boolean {
  const isOldEnoughToRetry = evidence.now - lost.sentAt >= RETRY_AFTER_MS;
  if (lost.status === 'timed out') return isOldEnoughToRetry;
  if (lost.status === 'interrupted') return true;
  if (lost.status !== 'hangs') return false;
  // The request hung during an outage, and can be retried as soon as that is over. On ZFS, it must be ten minutes old too:
  // pvestatd gives up on ZFS and goes on reporting, which looks like a recovery until the pool is listed as inactive.
  const waitsForZfs =
    !lost.resources.includes('storages') && storagesOf(evidence, lost).some((storage) => storageBackendOf(storage) === 'zfs');
  return isOldEnoughToRetry || !waitsForZfs;
}

/**
 * Whether pvestatd polls what the request waits for: a container or a storage, but not a disk's SMART data. Only then does
 * pvestatd's recovery show that the request has ended.
 */
function isWatchedByStatd({ resources, detail }: UnboundedRequest): boolean {
  if (resources.includes('disk')) return false;
  return resources.includes('container') || commaList(detail['storages']).length > 0;
}

/** Records whether an outage came with the lost request, unless that is known already. An outage makes its status `hangs`. */
async function noteOutage(evidence: Evidence, lost: UnboundedRequest): Promise<void> {
  const { ledger, read, node, now } = evidence;
  if (lost.detail[HAD_OUTAGE] !== undefined) return;
  const hasHadTimeToShow = now - lost.sentAt > SIGNS_APPEAR_MS;
  if (await showsOutage(evidence, lost)) {
    // An outage that shows much later may be unrelated. Count it only while a slot is free, so that the last worker is never
    // risked.
    if (!hasHadTimeToShow || lostRequestsOn(ledger, node).length < SLOTS) ledger.amend(lost, { [HAD_OUTAGE]: true });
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
  if (hadOutage || hasHadTimeToShow) ledger.amend(lost, { [HAD_OUTAGE]: hadOutage });
}

/** Whether pvestatd got no figures from a storage at first, and has got some since, as in `[true, false, false, true]`. */
function showsPastOutage(hasFigures: readonly boolean[] = []): boolean {
  // The first step can have figures from before the outage.
  const firstMissing = hasFigures.slice(0, 2).indexOf(false);
  return firstMissing >= 0 && hasFigures.includes(true, firstMissing);
}

/** Whether this token can see the signs that the request's sender saw. If not, it can't tell that all is well. */
function canSeeSigns(evidence: Evidence, lost: UnboundedRequest): boolean {
  const { isStatdSilent, uptime } = evidence.signs;
  // The request lists a storage that this token can't see, or that wasn't active when the request was sent.
  if (isListing(lost) && storagesOf(evidence, lost).length === 0) return false;
  return isStatdSilent !== undefined && (uptime !== undefined || lost.detail['uptime'] === undefined);
}

/** Whether something that the lost request needs is down right now. */
async function showsOutage(evidence: Evidence, lost: UnboundedRequest): Promise<boolean> {
  const { read, node, signs } = evidence;
  // The request waits for a system service, and none of the signs says anything about those.
  if (lost.resources.includes('service')) return false;
  const storages = storagesOf(evidence, lost);
  if (signs.isStatdSilent === true || storages.some(({ isInactive }) => isInactive)) return true;
  if (!isListing(lost)) return fellSilentWith(lost, signs);
  const reasons = await Promise.all(storages.map((storage) => whyCephBlocks(read, node, storage)));
  return reasons.some((why) => why !== undefined);
}

/**
 * Whether pvestatd stopped reporting when the request was sent: its last report came less than 12 s after that, and over 24 s
 * have passed. This shows sooner than a report counts as overdue.
 */
export function fellSilentWith({ state, sentAt }: UnboundedRequest, { reportedAt, at = 0 }: NodeSigns): boolean {
  if (state !== 'failed' || reportedAt === undefined) return false;
  const hadTimeToReport = at - sentAt > 2 * LAST_REPORT_MS;
  return hadTimeToReport && reportedAt - sentAt < LAST_REPORT_MS;
}

/** The storages that would hang with the request, and were active when it was sent. */
function storagesOf({ signs }: Evidence, { detail }: UnboundedRequest): readonly ListedStorage[] {
  return signs.storages.filter(({ storage }) => commaList(detail['storages']).includes(storage));
}
