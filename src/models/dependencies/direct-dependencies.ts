/** What a guest, task, storage or node depends on directly. `dependencies.ts` traces that down to pools and interfaces. */

import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { unique } from '../../util/collections/unique.ts';
import { snippetsToStart } from '../storage-map/storage-map.ts';

export interface DirectDependencies {
  readonly node: string;
  /** `all` includes the node's pools that hold no storage. */
  readonly storages: readonly string[] | 'all';
  /** Those of a guest's `storages` that hold none of its disks, but only a CD image or a snippet. */
  readonly mediaStorages?: readonly string[];
  readonly bridges?: readonly string[];
  /** True if it sends tagged traffic over one of its bridges. */
  readonly hasVlan?: boolean;
  /** Reads all of the node's ZFS pools, and not only those under the storages. */
  readonly withAllPools?: boolean;
  /** The storages whose settings and route are shown even if they can be reached. */
  readonly withRouteTo?: readonly string[];
  /** Leaves out the node's own state: its memory, load, root file system, services and quorum. */
  readonly withoutNode?: boolean;
}

export function directDependenciesOf({ node }: Pick<Guest, 'node'>, config: GuestConfig | undefined) {
  if (config === undefined) return { node, storages: [], bridges: [] } satisfies DirectDependencies;
  const volumes = [...config.disks.filter(({ kind }) => kind !== 'unused'), ...snippetsToStart(config)];
  const storages = unique(volumes.flatMap(({ storage }) => storage ?? []));
  const disks = config.disks.filter(({ kind }) => kind !== 'unused' && kind !== 'cdrom');
  return {
    node,
    storages,
    mediaStorages: storages.filter((name) => !disks.some(({ storage }) => storage === name)),
    bridges: unique(config.nics.flatMap(({ bridge }) => bridge ?? [])),
    hasVlan: config.nics.some(({ vlan, trunks }) => vlan !== undefined || trunks !== undefined),
  } satisfies DirectDependencies;
}
