/**
 * Finds what a backup job needs on its guests' nodes, and can't use there. Each node backs up its own guests, so it needs the
 * job's target and, for its VMs, the job's fleecing storage.
 */

import { shortList } from '../../answer/units.ts';
import { jobSelects } from '../../pve/backups/job-coverage.ts';
import { type BackupJob, targetStorageOn } from '../../pve/backups/read-jobs.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { Storage, StorageDefinition } from '../../pve/storage/read-storage.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { findStorageFault, whyStorageUnusable } from '../storage/unusable-storage.ts';

export interface UnmetNeed {
  readonly role: 'target' | 'fleecing';
  readonly storage: string;
  /** Completes "the storage is", e.g. `not on pve3`. */
  readonly why: string;
  /** True if the storage is only disabled, and the job has a script, which may enable it for each run. */
  readonly mayBeEnabledByScript?: boolean;
  /** The guests whose backups fail for this reason. */
  readonly guests: readonly Guest[];
}

interface ClusterStorages {
  /** All definitions, so that a storage without one doesn't exist. */
  readonly definitions: readonly StorageDefinition[];
  /** Their states. Without them, only the definitions are judged. */
  readonly storages?: readonly Storage[];
}

/**
 * Returns what the job lacks on the nodes of those guests that it selects. Of a target, this finds only that it isn't allowed on
 * a node; its other faults are graded in health/backups/backup-targets.ts.
 */
export function findUnmetNeeds(job: BackupJob, guests: readonly Guest[], cluster: ClusterStorages): readonly UnmetNeed[] {
  const selected = guests.filter((guest) => guest.isOnFormerNode !== true && jobSelects(job, guest) === true);
  const needsByNode = [...groupBy(selected, ({ node }) => node)].flatMap(([node, guestsOnNode]) => [
    ...judgeTarget(job, node, guestsOnNode, cluster),
    ...judgeFleecing(job, node, guestsOnNode, cluster),
  ]);
  const sameNeeds = groupBy(needsByNode, ({ role, storage, why }) => `${role} ${storage} ${why}`);
  return [...sameNeeds.values()].map((same) => ({ ...same[0], guests: same.flatMap((need) => need.guests) }));
}

/** Like {@link findUnmetNeeds}, for only those that are sure to make a run fail. */
export function findFatalNeeds(job: BackupJob, guests: readonly Guest[], cluster: ClusterStorages): readonly UnmetNeed[] {
  return findUnmetNeeds(job, guests, cluster).filter(({ mayBeEnabledByScript }) => mayBeEnabledByScript !== true);
}

function judgeTarget(job: BackupJob, node: string, guests: readonly Guest[], cluster: ClusterStorages): readonly UnmetNeed[] {
  const target = cluster.definitions.find(({ storage }) => storage === targetStorageOn(job, node));
  const why = target && whyStorageUnusable({ nodes: target.nodes }, node);
  return target === undefined || why === undefined ? [] : [{ role: 'target', storage: target.storage, why, guests }];
}

/** Limit: a fleecing storage that only /etc/vzdump.conf names isn't judged. */
function judgeFleecing(job: BackupJob, node: string, guests: readonly Guest[], cluster: ClusterStorages): readonly UnmetNeed[] {
  const { fleecingStorage: storage } = job;
  // Containers and templates are backed up without fleecing.
  const vms = guests.filter(({ type, template }) => type === 'qemu' && !template);
  if (storage === undefined || vms.length === 0) return [];
  const why = findStorageFault(storage, node, cluster.definitions, cluster.storages ?? []);
  if (why === undefined) return [];
  const isDisabled = cluster.definitions.some((definition) => definition.storage === storage && !definition.enabled);
  return [{ role: 'fleecing', storage, why, guests: vms, mayBeEnabledByScript: isDisabled && job.hasHook === true }];
}

/** For example, `pbs is not on pve3`, or `the fleecing storage fast is not defined`. */
export function needText({ role, storage, why }: UnmetNeed): string {
  return `${role === 'fleecing' ? 'the fleecing storage ' : ''}${storage} is ${why}`;
}

/** For example, `pbs is not on pve3, so it can't back up 101`. */
export function describeUnmetNeed(need: UnmetNeed): string {
  return `${needText(need)}, so it can't back up ${shortList(need.guests.map(({ vmid }) => vmid))}`;
}
