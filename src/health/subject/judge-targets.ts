/**
 * Finds out whether the storages that a guest would need on another node still take writes.
 *
 * VM 100 has its disk on `local-zfs`, and could migrate to pve2. But if the pool under `local-zfs` on pve2 is suspended, the
 * storage can still be listed as available. This file has the health checks examine it, and adds the resulting *write stop* to
 * the placement `Model`, which decides where guests can run.
 */

import { type Reading, withGaps } from '../../api/reading.ts';
import { buildPlacementModel, configuredGuests, type Model } from '../../models/placement/model.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { mergeStorages, storagesOf } from '../../pve/storage/read-storage.ts';
import { unique } from '../../util/collections/unique.ts';
import { readWriteStops } from './examine-storages.ts';

/** Checks the local storages that these guests would need on these nodes, and returns the model with their `writeStops`. */
export async function judgeTargets(
  call: Call,
  model: Model,
  guests: readonly Guest[],
  nodes: readonly string[],
  isReplication = false,
): Promise<Reading<Model>> {
  const { inventory, storages: definitions = [] } = model.facts;
  const localStorages = mergeStorages(inventory, definitions).filter(({ shared, state }) => !shared && state === 'available');
  const usedNames = storagesUsedBy(model, guests).filter((name) => model.storages.get(name)?.shared !== true);
  const storages = nodes.flatMap((node) => {
    const nodeStorages = storagesOf(node, localStorages);
    const matching = nodeStorages.filter(({ storage }) => usedNames.includes(storage));
    // Replication copies only the volumes on ZFS.
    if (isReplication) return matching.filter(({ plugin }) => plugin === 'zfspool');
    // If the node lacks one of the guests' storages, their disks could go to any other, so check them all.
    const lacksOne = matching.length < usedNames.length;
    return lacksOne ? nodeStorages : matching;
  });
  const stops = await readWriteStops(call, inventory, { storages });
  return withGaps(buildPlacementModel({ ...model.facts, writeStops: stops.data }), stops);
}

/**
 * Does the same for the nodes that the guests are replicated to. HA can't start a guest from a replica whose storage takes
 * no writes.
 */
export function judgeReplicas(call: Call, model: Model, guests: readonly Guest[]): Promise<Reading<Model>> {
  const replicated = guests.filter(({ vmid }) => model.replicas.has(vmid));
  const replicas = replicated.flatMap(({ vmid }) => model.replicas.get(vmid) ?? []);
  const targetNodes = unique(replicas.flatMap(({ job }) => job.target ?? []));
  const isReplication = true;
  return judgeTargets(call, model, replicated, targetNodes, isReplication);
}

/** Returns the storages that hold these guests' volumes, except for those in CD drives. */
export function storagesUsedBy(model: Model, guests: readonly Guest[]): readonly string[] {
  const disks = configuredGuests(model, guests).flatMap(({ config }) => config.disks);
  const written = disks.filter(({ kind }) => kind !== 'cdrom');
  return unique(written.flatMap(({ storage }) => storage ?? []));
}
