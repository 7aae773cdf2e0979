/**
 * Decides whether a finding is about one *dependency*: a node, storage, pool or interface that a guest or task relies on.
 *
 * A finding names its object in `on`, whose fields depend on the kind of object:
 *
 *     the cluster           { name: 'cluster' }
 *     a node                { name: 'pve1', node: 'pve1' }
 *     a storage             { name: 'pve1/local', storage: 'local', node: 'pve1' }, or just { name: 'nas', storage: 'nas' }
 *     a pool or interface   { name: 'pve1 tank', object: 'tank', node: 'pve1' }
 *
 * `on.storages` can add the storages that depend on the object, and `on.nodes` replaces `node` if there are several.
 */

import type { CheckFinding } from '../../findings/check.ts';
import { CHECK } from '../../findings/check-ids.ts';
import { CLUSTER, type FindingTarget } from '../../findings/finding.ts';
import type { Dependency } from '../../models/dependencies/dependencies.ts';
import { isOnVnet } from '../network/sdn-targets.ts';
import { isFault } from './faults.ts';

/** Whether a finding is about this one dependency, such as the storage `local-zfs` or the interface `vmbr0`. */
export function isAbout(checkFinding: CheckFinding, dependency: Dependency): boolean {
  const { kind, name, node = '', devices = [] } = dependency;
  const { on, fault } = checkFinding.finding;
  const { area } = checkFinding.check;
  // Findings about Ceph match only Ceph dependencies, and the other way round.
  if (kind === 'Ceph') return area === 'ceph' && isAboutCephPart(on, dependency);
  if (area === 'ceph' || !appliesToNode(on, node)) return false;
  const objectName = on.object ?? on.name;
  switch (kind) {
    case 'node':
      return isAboutNode(checkFinding, name);
    case 'storage':
      return isAboutStorage(checkFinding, dependency);
    case 'VNet':
      return area === 'network' && isOnVnet(on, dependency);
    case 'interface':
      // `devices` are the interfaces under a bridge. A finding can name one as its object (`bond0`) or as its fault (`eno1`).
      return area === 'network' && devices.some((device) => device === objectName || device === fault);
    default: {
      // A ZFS pool, volume group or thin pool is matched by name. A storage or node can have the same name, and doesn't count.
      const isOnStorageOrNode = on.storage !== undefined || on.name === node;
      return !isOnStorageOrNode && objectName === name;
    }
  }
}

/** A finding that lists no `storages` is about Ceph as a whole. One that does is about the Ceph pools under those storages. */
function isAboutCephPart({ storages: affectedStorages }: FindingTarget, { storage }: Dependency): boolean {
  // Likewise, the dependency is Ceph as a whole, or the Ceph pool under one `storage`.
  const isCephAsWhole = storage === undefined;
  if (isCephAsWhole) return affectedStorages === undefined;
  return affectedStorages?.includes(storage) === true;
}

function isAboutNode(checkFinding: CheckFinding, node: string): boolean {
  const { finding, check, severity } = checkFinding;
  // Of the findings on the whole cluster, only a critical fault such as "No quorum" counts.
  if (finding.on.name === CLUSTER.name) return severity === 'critical' && isFault(checkFinding);
  // Of those on the node itself, infos don't count. Nor does its network, which matters only through the subject's interfaces.
  return finding.on.name === node && severity !== 'info' && check.area !== 'network';
}

function isAboutStorage({ finding: { on }, check }: CheckFinding, { name, isOnRoot }: Dependency): boolean {
  if (on.storage === name) return true;
  // The finding is on something else that the storage depends on.
  if (on.storages?.includes(name) === true) return true;
  // The storage is a directory on the node's root file system, as `local` usually is, and that is filling up.
  if (isOnRoot === true && check.id === CHECK.rootFileSystemFull) return true;
  // A storage of the node hangs, and nothing shows which. That concerns each of them.
  return on.storage === undefined && check.id === CHECK.storageNotAnswering;
}

/** Whether a finding's target is on this node. A target that names no node is on all of them. */
export function appliesToNode({ node, nodes }: FindingTarget, name: string): boolean {
  return node === undefined ? (nodes?.includes(name) ?? true) : node === name;
}
