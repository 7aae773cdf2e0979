/** What the map says about the guests on a storage, a pool or a disk. */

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

/** Adds what rests on a disk or pool to a finding about it. The guests in its target let their own findings name it as a cause. */
export function withLoad<F extends { readonly on: FindingTarget; readonly evidence: string }>(
  finding: F,
  load: Load | undefined,
): F {
  const text = load && describeLoad(load);
  if (load === undefined || text === undefined) return finding;
  const vmids = load.guests.map(({ guest }) => guest.vmid);
  return { ...finding, on: { ...finding.on, vmids }, evidence: `${finding.evidence}; holds ${text}` };
}
