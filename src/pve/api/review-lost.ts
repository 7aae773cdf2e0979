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
 * `Evidence` holds the node's warning `signs` and the `ledger`, the record of its requests. Removing one from there frees its slot.
 */

import { commaList, numberOf, textOf } from '../../api/lenient.ts';
import type { GateReader, GateRequest } from '../../api/product.ts';
import { SLOTS } from '../../api/workers/limiter.ts';
import { storageBackendOf } from './blocking.ts';
import type { Evidence } from './evidence.ts';
import { lostRequestsOn, type UnboundedRequest } from './lost-requests.ts';
import { type NodeSigns, readStorageDefinition, wasDaemonRestarted } from './node-signs.ts';
import { canSeeSigns, noteOutage, showsOutage, storagesOf } from './outage-of-loss.ts';

const RETRY_AFTER_MS = 10 * 60_000;
/**
 * The age at which the listing of a backup server's storage must have ended. A node gives a backup server 120 s for the
 * login, and as long for the list. A dry run for one guest then starts proxmox-backup-client, which the node never kills,
 * but which has the same two limits.
 */
const PBS_LISTING_MS = 10 * 60_000;

/** Frees the slots of requests that have ended: by a backup server's time limits, by a reboot, or by a restart of its API daemon. */
export async function removeEnded({ ledger, read, node, signs, now }: Evidence): Promise<void> {
  for (const lost of lostRequestsOn(ledger, node)) {
    const hasExpired = now - lost.sentAt >= PBS_LISTING_MS && (await isPbsListing(read, lost.request));
    const hasEnded = hasExpired || hasRebooted(lost, signs) || (await wasDaemonRestarted(read, node, lost.sentAt));
    if (hasEnded) ledger.remove(lost);
  }
}

/** Whether the request is for a storage on a Proxmox Backup Server. */
export async function isPbsListing(read: GateReader, request: GateRequest | undefined): Promise<boolean> {
  const storage = textOf(request?.params?.['storage']);
  return storage !== undefined && (await readStorageDefinition(read, storage))?.['type'] === 'pbs';
}

function hasRebooted({ sentAt, detail: knownWhenSent }: UnboundedRequest, { uptime, at: uptimeReadAt }: NodeSigns): boolean {
  if (uptime === undefined || uptimeReadAt === undefined) return false;
  // A cached uptime from before the request says nothing about the time since.
  if (uptimeReadAt <= sentAt) return false;
  const bootedAfterRequest = 1000 * uptime < uptimeReadAt - sentAt;
  const hasUptimeShrunk = uptime < (numberOf(knownWhenSent['uptime']) ?? 0);
  return bootedAfterRequest || hasUptimeShrunk;
}

/** Applies the evidence to a node's lost requests, and returns the one that is due for its retry, if any. */
export async function reviewLost(evidence: Evidence): Promise<UnboundedRequest | undefined> {
  const { ledger, node } = evidence;
  await removeEnded(evidence);
  // An outage that came with a loss changes its status to `hangs`, so the list is read again afterwards.
  for (const lost of lostRequestsOn(ledger, node)) await noteOutage(evidence, lost);
  for (const lost of lostRequestsOn(ledger, node)) {
    if (!isRetryDue(evidence, lost)) continue;
    // Retry only if this token can see that the cause has gone.
    const causeMayRemain = !canSeeSigns(evidence, lost) || (await showsOutage(evidence, lost));
    if (causeMayRemain) continue;
    const hasSlotForRetry = lostRequestsOn(ledger, node).length < SLOTS;
    if (hasSlotForRetry) return lost;
    // Both slots are lost, so no retry can be sent. If pvestatd's recovery shows that this request has ended, free its slot
    // without one, and start again with the request that is left.
    if (lost.status === 'hangs' && isWatchedByStatd(lost)) {
      ledger.remove(lost);
      return reviewLost(evidence);
    }
  }
  return undefined;
}

function isRetryDue(evidence: Evidence, lost: UnboundedRequest): boolean {
  const isOldEnoughToRetry = evidence.now - lost.sentAt >= RETRY_AFTER_MS;
  switch (lost.status) {
    case 'timed out':
      return isOldEnoughToRetry;
    case 'interrupted':
      return true;
    case 'hangs':
      // It can be retried as soon as the outage is over. On ZFS, it must be ten minutes old too: pvestatd gives up on ZFS and
      // goes on reporting, which looks like a recovery until the pool is listed as inactive.
      return waitsForZfs(evidence, lost) ? isOldEnoughToRetry : true;
    default:
      return false;
  }
}

/** Whether a ZFS storage would hang with the request. A request for the state of all storages doesn't count. */
function waitsForZfs(evidence: Evidence, lost: UnboundedRequest): boolean {
  const isForAllStorages = lost.resources.includes('storages');
  return !isForAllStorages && storagesOf(evidence, lost).some((storage) => storageBackendOf(storage) === 'zfs');
}

/**
 * Whether pvestatd polls what the request waits for: a container or a storage, but not a disk's SMART data. Only then does
 * pvestatd's recovery show that the request has ended.
 */
function isWatchedByStatd({ resources: canHangOn, detail: knownWhenSent }: UnboundedRequest): boolean {
  if (canHangOn.includes('disk')) return false;
  const hadActiveStorages = commaList(knownWhenSent['storages']).length > 0;
  return canHangOn.includes('container') || hadActiveStorages;
}
