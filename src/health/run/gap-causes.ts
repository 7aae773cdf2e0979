/** Decides whether a finding is the known cause of a gap, as an offline node is for all that can't be read from it. */

import type { Where } from '../../api/reading.ts';
import type { CheckFinding } from '../../findings/check.ts';
import { CHECK } from '../../findings/check-ids.ts';
import { type FactName, factDefinitionOf } from '../all-facts.ts';
import type { CheckGap } from '../engine/missing-data.ts';

/** A gap in a single place: a node, storage, guest, server or datastore. */
export interface PlacedGap extends CheckGap {
  readonly where: Where;
}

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

export function explainsGap({ check, finding: { on, fault, stopsWrites }, severity }: CheckFinding, gap: PlacedGap): boolean {
  const { node, storage, server, datastore } = gap.where;
  const isInCluster = server === undefined;
  // A gap that names no node may be on any of them.
  const mayBeSameNode = isInCluster && (node === undefined || on.node === node || on.nodes?.includes(node) === true);
  const isTimeoutOnNode = mayBeSameNode && gap.kind === 'timeout';
  const hasNoError = gap.kind === undefined;
  switch (check.id) {
    case CHECK.noQuorum:
      return isInCluster;
    case CHECK.nodeOffline:
      return mayBeSameNode && gap.isDown === true;
    case CHECK.serviceFailed:
    case CHECK.coreServiceStopped:
      return mayBeSameNode && API_SERVICES.includes(fault ?? '');
    case CHECK.nodePartHangs:
      if (severity === 'info') return false;
      // The fact `hangs` has a gap too, because a blocked node can't be asked why its status daemon is silent.
      return isTimeoutOnNode || (hasNoError && mayBeSameNode && isGapIn('hangs', gap));
    case CHECK.storageUnreachable:
    case CHECK.storagePartlyUnreachable:
      return mayBeSameNode && on.storage === storage;
    case CHECK.storageNotAnswering:
      if (storage === undefined) return isTimeoutOnNode && gap.check.area === 'storage';
      return on.storage === undefined || on.storage === storage;
    case CHECK.zfsPoolUnhealthy:
      if (!mayBeSameNode || stopsWrites !== 'all') return false;
      return isTimeoutOnNode || storage !== undefined || isGapIn('zfsPools', gap);
    case CHECK.qemuNotResponding:
      return isGapIn('liveStatus', gap);
    case CHECK.cephNotAnswering:
      return gap.check.area === 'ceph' || (isTimeoutOnNode && gap.check.area !== 'disks');
    case CHECK.pbsUnreadable:
      return on.server === server || gap.missingServerPrivilege !== undefined || (hasNoError && isGapIn('serverBackups', gap));
    case CHECK.datastoreUnusable:
    case CHECK.datastoreInMaintenance:
      return on.server === server && on.object === datastore?.split('/')[0];
    default:
      return false;
  }
}
