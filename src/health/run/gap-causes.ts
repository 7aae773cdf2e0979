/**
 * Decides whether a finding explains why some data is missing, so that one problem isn't reported twice. If pve3 is offline,
 * its disks can't be read either, and the owner should hear only "pve3 is offline".
 *
 * A *gap* is a piece of data that a check had to do without. `gap.check` is that check, `gap.where` is the place that couldn't
 * be read, and `gap.kind` is the error, if a request failed.
 */

import type { Where } from '../../api/reading.ts';
import type { CheckFinding } from '../../findings/check.ts';
import { CHECK } from '../../findings/check-ids.ts';
import { type FactName, factDefinitionOf } from '../all-facts.ts';
import type { CheckGap } from '../engine/missing-data.ts';

/** A gap in a single place: a node, storage, guest, server or datastore. */
export type PlacedGap = CheckGap & { readonly where: Where };

/** Returns a copy of the gap for each of its places. A gap that names none gets an empty `where`. */
export function splitByPlace(gap: CheckGap): readonly PlacedGap[] {
  const places = gap.places ?? gap.nodes?.map((node) => ({ node })) ?? [{}];
  return places.map((where) => ({ ...gap, where }));
}

/** Whether the gap is in this fact. A gap names its fact only by its description (`what`). */
export function isGapIn(fact: FactName, gap: CheckGap): boolean {
  return factDefinitionOf(fact).what === gap.what;
}

const API_SERVICES = ['pveproxy', 'pvedaemon', 'pve-cluster'];

/** Whether the finding accounts for the gap. Each case says what that kind of problem keeps from being read. */
export function explainsGap({ check, finding: { on, fault, stopsWrites }, severity }: CheckFinding, gap: PlacedGap): boolean {
  const { node, storage, server, datastore } = gap.where;
  // `server` names a backup server.
  const isInCluster = server === undefined;
  // A gap that names no node may be on any of them.
  const mayBeSameNode = isInCluster && (node === undefined || on.node === node || on.nodes?.includes(node) === true);
  const isTimeoutOnNode = mayBeSameNode && gap.kind === 'timeout';
  const hasNoOwnError = gap.kind === undefined;
  switch (check.id) {
    case CHECK.noQuorum:
      // Without quorum, any read of the cluster can fail.
      return isInCluster;
    case CHECK.nodeOffline:
      // All that is missing because the node is down.
      return mayBeSameNode && gap.cause === 'down';
    case CHECK.serviceFailed:
    case CHECK.coreServiceStopped:
      // Anything on the node, but only if the API needs that service (`fault`): pvedaemon counts, and postfix doesn't.
      return mayBeSameNode && API_SERVICES.includes(fault ?? '');
    case CHECK.nodePartHangs:
      // An info is about one slow request, which blocks no others.
      if (severity === 'info') return false;
      // Any timeout on the node. A blocked node also can't be asked why pvestatd is silent, so the data about that (`hangs`)
      // is missing without any request having failed.
      return isTimeoutOnNode || (hasNoOwnError && mayBeSameNode && isGapIn('hangs', gap));
    case CHECK.storageUnreachable:
    case CHECK.storagePartlyUnreachable:
      // That storage's data, such as its list of backups.
      return mayBeSameNode && on.storage === storage;
    case CHECK.storageNotAnswering:
      // A storage that hangs also makes requests about the node's storages in general time out.
      if (storage === undefined) return isTimeoutOnNode && gap.check.area === 'storage';
      // If the finding can't say which storage hangs, it may be any.
      return on.storage === undefined || on.storage === storage;
    case CHECK.zfsPoolUnhealthy:
      // A pool that is only degraded still works. One that takes no writes, such as a suspended pool, blocks what touches it.
      if (!mayBeSameNode || stopsWrites !== 'all') return false;
      return isTimeoutOnNode || storage !== undefined || isGapIn('zfsPools', gap);
    case CHECK.qemuNotResponding:
      // The live status of VMs, which comes from QEMU.
      return isGapIn('liveStatus', gap);
    case CHECK.cephNotAnswering:
      // Ceph's own data, and any timeout on the node except those of the checks of disks.
      return gap.check.area === 'ceph' || (isTimeoutOnNode && gap.check.area !== 'disks');
    case CHECK.pbsUnreadable:
      // That backup server's data, any data for which a backup server's token lacks a privilege, and the backups on servers.
      return on.server === server || gap.cause === 'server-denied' || (hasNoOwnError && isGapIn('serverBackups', gap));
    case CHECK.datastoreUnusable:
    case CHECK.datastoreInMaintenance:
      // That datastore's data. A gap can name a namespace too, as in `main/office`.
      return on.server === server && on.object === datastore?.split('/')[0];
    default:
      return false;
  }
}
