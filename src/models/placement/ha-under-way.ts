/**
 * Finds what HA is doing right now, or is about to do:
 * - a `DueRecovery`: pve3 went offline a minute ago, and HA should soon restart its VM 100 on another node
 * - a `Departure`: pve1 is in maintenance mode, and HA tries to migrate VM 101 away. If that VM has a USB device passed through,
 *   every attempt fails: `usb0: passed through without a mapping`
 *
 * An *obstacle* is a reason why a guest can't, or may not, run on another node. HA's *master* is the node whose manager decides.
 */

import { findLrm, heartbeatAge } from '../../pve/ha/read-ha.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { unique } from '../../util/collections/unique.ts';
import { MINUTE } from '../../util/time/durations.ts';
import type { HaReview } from './ha-review.ts';
import type { HaModel } from './ha-rules.ts';
import { storagesServedFrom } from './lost-storages.ts';
import { type Model, otherHosts } from './model.ts';
import { type ClusterWithoutNode, clusterWithout, moveOptions } from './move-options.ts';
import { ignoringObstacles, predictRecovery } from './node-loss.ts';
import { staysDown } from './obstacles/storage-servers.ts';
import { storageStateOn } from './obstacles/target.ts';
import { isHaMove } from './spread.ts';
import { detailsOf } from './verdict.ts';

/**
 * HA recovers a guest about two minutes after its node's loss, or three if that was the master. After this, something is stuck.
 */
const MAX_RECOVERY_DELAY_S = 5 * MINUTE;

const MOVING_STATES: ReadonlySet<string> = new Set(['migrate', 'relocate']);

/** The guests of a node that was lost just now, which HA is about to recover. */
export interface DueRecovery {
  readonly node: string;
  /** Those that HA should restart elsewhere. */
  readonly guests: readonly Guest[];
  /** Those that can't start, because they have no replica and every shared storage that could hold their disks is down. */
  readonly stranded: readonly Guest[];
  /** The shared storages that could hold the disks of the `stranded` guests. */
  readonly downStorages: readonly string[];
  /** True if the node was HA's master, so that another must take over first. */
  readonly wasMaster: boolean;
}

export function findDueRecoveries({ model }: HaReview, nowMs: number): readonly DueRecovery[] {
  const { ha } = model;
  if (ha === undefined) return [];
  const lostHosts = [...model.hosts.values()].filter(({ node, status }) => status === 'offline' && wasJustLost(ha, node, nowMs));
  return lostHosts.flatMap(({ node }) => findDueRecovery(model, ha, node) ?? []);
}

function findDueRecovery(model: Model, ha: HaModel, node: string): DueRecovery | undefined {
  const wasMaster = ha.status.managers.some((manager) => manager.role === 'master' && manager.node === node);
  // If the master was lost, another node will take its place, so the missing master mustn't count as an obstacle.
  const modelAfterTakeover = wasMaster ? { ...model, ha: { ...ha, hasMaster: true } } : model;
  const haGuests = listGuestsThatHaWouldTry(modelAfterTakeover, node);
  const restarting = haGuests.filter((guest) => mayHaveDisksElsewhere(model, guest));
  const withoutDisks = haGuests.filter((guest) => !restarting.includes(guest));
  // Such a guest counts as stranded only if the cluster has a shared storage for it. Otherwise it is in neither list.
  const stranded = withoutDisks.filter((guest) => sharedStoragesFor(model, guest).length > 0);
  if (restarting.length === 0 && stranded.length === 0) return undefined;
  const downStorages = unique(stranded.flatMap((guest) => sharedStoragesFor(model, guest)));
  return { node, guests: restarting, stranded, downStorages, wasMaster };
}

/** Goes by the last heartbeat of the node's LRM, which is HA's service on that node. */
function wasJustLost({ status }: HaModel, node: string, nowMs: number): boolean {
  const lrm = findLrm(status.managers, node);
  const age = lrm && heartbeatAge(lrm, status, nowMs);
  return age !== undefined && age < MAX_RECOVERY_DELAY_S;
}

/**
 * Returns the node's guests that HA would try to restart, going by quorum, HA's state and its rules. A guest's configuration
 * can't be read while its node is offline, so that obstacle is ignored.
 */
function listGuestsThatHaWouldTry(model: Model, node: string): readonly Guest[] {
  const cluster = clusterWithout(model, node);
  const haGuests = [...cluster.moves.values()].filter(isHaMove).map(({ guest }) => guest);
  return haGuests.filter((guest) => {
    const recovery = predictRecovery(moveOptions(cluster, guest, 'recovery'));
    const { verdict } = ignoringObstacles(recovery, ({ what }) => what === 'configuration');
    return verdict === 'yes' || verdict === 'risky';
  });
}

/**
 * Whether another node may have the guest's disks: as a replica, or on a shared storage that still works.
 *
 * Limit: the guest's own disks can't be read while its node is offline. So a guest with local disks passes if any such storage
 * exists, although HA can't restart it.
 */
function mayHaveDisksElsewhere(model: Model, guest: Guest): boolean {
  if (model.replicas.has(guest.vmid)) return true;
  return sharedStoragesFor(model, guest).some((storage) => !isDownWithout(model, guest.node, storage));
}

/** The enabled shared storages that take the disks of this type of guest. */
function sharedStoragesFor({ storages }: Model, { type }: Guest): readonly string[] {
  const wantedContent = type === 'lxc' ? 'rootdir' : 'images';
  const enabled = [...storages.values()].filter((storage) => storage.enabled !== false);
  const candidates = enabled.filter(({ shared, content }) => shared && content.includes(wantedContent));
  return candidates.map(({ storage }) => storage);
}

/** Whether no other node can use a storage. One that the lost node served is down even before they have noticed. */
function isDownWithout(model: Model, lostNode: string, storage: string): boolean {
  const wasServedByNode = storagesServedFrom(model, lostNode).some((served) => served.storage === storage && staysDown(served));
  return wasServedByNode || otherHosts(model, lostNode).every((host) => storageStateOn(model, host, storage) === 'missing');
}

export function isMoving({ state }: { readonly state: string }): boolean {
  return MOVING_STATES.has(state);
}

/** A guest that HA is moving, or has to move because its node is in maintenance mode. */
export interface Departure {
  readonly guest: Guest;
  /** The text of the obstacles that make every such migration fail; undefined if none is known. */
  readonly obstacles: string | undefined;
}

export function findDepartures({ model, clustersWithoutNode, recoveries }: HaReview): readonly Departure[] {
  // `recoveries` has an entry for each reviewed guest that HA keeps running on an online node.
  const haGuests = recoveries.map(({ guest }) => guest);
  return haGuests.flatMap((guest) => {
    const haState = model.ha?.resources.get(guest.vmid)?.state;
    const clusterWithoutItsNode = clustersWithoutNode.find(({ node }) => node === guest.node);
    if (haState === undefined || clusterWithoutItsNode === undefined) return [];
    // HA sets a guest back to "started" between two attempts.
    const mustLeave = haState === 'started' && model.ha?.inMaintenance.has(guest.node) === true;
    const isDeparting = isMoving({ state: haState }) || mustLeave;
    return isDeparting ? [{ guest, obstacles: whyEveryMigrationFails(clusterWithoutItsNode, guest, haState) }] : [];
  });
}

function whyEveryMigrationFails(cluster: ClusterWithoutNode, guest: Guest, haState: string): string | undefined {
  // A VM migrates live, unless it is being relocated. A container never does.
  const way = guest.type === 'qemu' && haState !== 'relocate' ? 'live' : 'offline';
  // A running migration locks the guest itself, and that lock is no obstacle.
  const unlockedGuest = guest.lock === 'migrate' ? { ...guest, lock: undefined } : guest;
  const { obstaclesOnEveryTarget } = moveOptions(cluster, unlockedGuest, 'migration');
  // An obstacle has a verdict for each way to migrate. `no` means that it rules that way out.
  const blockers = obstaclesOnEveryTarget.filter((obstacle) => obstacle[way] === 'no');
  return detailsOf(blockers) || undefined;
}
