/** Finds the guests that use a storage, a pool or a disk, in the fact `storageMap`. */

import type { FindingTarget } from '../../findings/finding.ts';
import { describeLoad } from '../../models/storage-map/map-text.ts';
import { type GuestUse, guestsOnStorages, type Load } from '../../models/storage-map/storage-map.ts';
import type { FactData } from '../all-facts.ts';

export interface StorageUsers {
  readonly known: readonly GuestUse[];
  /** False if other guests may use it too, because their configurations weren't read. */
  readonly isWhole: boolean;
}

export interface UserFacts {
  readonly storageMap: FactData['storageMap'] | undefined;
  readonly allGuests: FactData['allGuests'] | undefined;
}

/** The guests on these nodes that use a storage. */
export function usersOf(storage: string, nodes: readonly string[], { storageMap, allGuests }: UserFacts): StorageUsers {
  if (storageMap === undefined) return { known: [], isWhole: false };
  const readVmids = new Set(storageMap.configs.map(({ guest }) => guest.vmid));
  return {
    known: guestsOnStorages(storageMap, [storage]).filter(({ guest }) => nodes.includes(guest.node)),
    isWhole: allGuests?.every(({ template, node, vmid }) => template || !nodes.includes(node) || readVmids.has(vmid)) === true,
  };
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
