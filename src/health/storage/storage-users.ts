/** Finds the guests that use a storage, a pool or a disk, in the fact `storageMap`. */

import type { FindingTarget } from '../../findings/finding.ts';
import { guestsReplicatedTo, isCopiedByReplication } from '../../models/placement/volume-use.ts';
import { describeLoad } from '../../models/storage-map/map-text.ts';
import { type GuestUse, guestsOnStorages, type Load } from '../../models/storage-map/storage-map.ts';
import type { Storage } from '../../pve/storage/read-storage.ts';
import type { CheckData } from '../engine/define-check.ts';

export interface StorageUsers {
  readonly known: readonly GuestUse[];
  /** False if other guests may use it too, because their configurations weren't read. */
  readonly isWhole: boolean;
}

export type UserFacts = CheckData<never, 'storageMap' | 'allGuests'>;

/** The guests on these nodes that use a storage. */
export function usersOf(storage: string, nodes: readonly string[], { storageMap, allGuests }: UserFacts): StorageUsers {
  if (storageMap === undefined) return { known: [], isWhole: false };
  const readVmids = new Set(storageMap.configs.map(({ guest }) => guest.vmid));
  return {
    known: guestsOnStorages(storageMap, [storage]).filter(({ guest }) => nodes.includes(guest.node)),
    isWhole: allGuests?.every(({ template, node, vmid }) => template || !nodes.includes(node) || readVmids.has(vmid)) === true,
  };
}

/** The replicas that a ZFS storage holds for the guests of other nodes. */
export interface Replicas extends StorageUsers {
  /** The guests that have a replica there, and those that may have, because their configurations weren't read. */
  readonly vmids: readonly number[];
}

type ReplicaFacts = CheckData<never, 'storageMap' | 'replicationJobs' | 'replicaConfigs'>;

export function replicasOn({ storage, plugin, nodes: [node = ''] }: Storage, facts: ReplicaFacts): Replicas {
  const { storageMap, replicationJobs, replicaConfigs = [] } = facts;
  if (plugin !== 'zfspool') return { known: [], isWhole: true, vmids: [] };
  if (storageMap === undefined || replicationJobs === undefined) return { known: [], isWhole: false, vmids: [] };
  const configByVmid = new Map([...storageMap.configs, ...replicaConfigs].map((entry) => [entry.guest.vmid, entry]));
  const replicatedVmids = guestsReplicatedTo(node, replicationJobs, storageMap.inventory.guests).map(({ vmid }) => vmid);
  const configs = replicatedVmids.flatMap((vmid) => configByVmid.get(vmid) ?? []);
  const known = guestsOnStorages({ ...storageMap, configs }, [storage])
    .map((use) => ({ ...use, disks: use.disks.filter(isCopiedByReplication) }))
    .filter(({ disks }) => disks.length > 0);
  const unreadVmids = replicatedVmids.filter((vmid) => !configByVmid.has(vmid));
  return { known, isWhole: unreadVmids.length === 0, vmids: [...known.map(({ guest }) => guest.vmid), ...unreadVmids] };
}

/**
 * Adds a disk's or pool's load (the storages and guests on it) to a finding about it. The guests also go into its target, so
 * that their own findings can name it as a cause.
 */
export function withLoad<F extends { readonly on: FindingTarget; readonly evidence: string }>(
  finding: F,
  load: Load | undefined,
): F {
  const text = load && describeLoad(load);
  if (load === undefined || text === undefined) return finding;
  const vmids = load.guests.map(({ guest }) => guest.vmid);
  return { ...finding, on: { ...finding.on, vmids }, evidence: `${finding.evidence}; holds ${text}` };
}
