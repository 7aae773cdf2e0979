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
import { mergeStorages, type Storage, storagesOf } from '../../pve/storage/read-storage.ts';
import { unique } from '../../util/collections/unique.ts';
import { readWriteStops } from './examine-storages.ts';

/** Examines the local storages that the guests would need on these nodes. Returns a new model, with their write stops. */
export async function modelWithTargetWriteStops(
  call: Call,
  model: Model,
  guests: readonly Guest[],
  nodes: readonly string[],
): Promise<Reading<Model>> {
  const neededNames = localStoragesUsedBy(model, guests);
  const storages = availableLocalStorages(model, nodes).flatMap((ofOneNode) => {
    const needed = ofOneNode.filter(({ storage }) => neededNames.includes(storage));
    // If the node lacks one of the guests' storages, their disks could go to any other, so check them all.
    const lacksOne = needed.length < neededNames.length;
    return lacksOne ? ofOneNode : needed;
  });
  return addWriteStops(call, model, storages);
}

/**
 * Does the same for the nodes that the guests are replicated to. HA can't start a guest from a replica whose storage takes
 * no writes.
 */
export async function judgeReplicas(call: Call, model: Model, guests: readonly Guest[]): Promise<Reading<Model>> {
  const replicated = guests.filter(({ vmid }) => model.replicas.has(vmid));
  const replicas = replicated.flatMap(({ vmid }) => model.replicas.get(vmid) ?? []);
  const targetNodes = unique(replicas.flatMap(({ job }) => job.target ?? []));
  const neededNames = localStoragesUsedBy(model, replicated);
  const onTargets = availableLocalStorages(model, targetNodes).flat();
  // Replication copies only the volumes on ZFS.
  const storages = onTargets.filter(({ storage, plugin }) => neededNames.includes(storage) && plugin === 'zfspool');
  return addWriteStops(call, model, storages);
}

/** Examines the storages, and rebuilds the model with the result. */
async function addWriteStops(call: Call, model: Model, storages: readonly Storage[]): Promise<Reading<Model>> {
  const stops = await readWriteStops(call, model.facts.inventory, { storages });
  return withGaps(buildPlacementModel({ ...model.facts, writeStops: stops.data }), stops);
}

/** Returns one list for each of the nodes. */
function availableLocalStorages(model: Model, nodes: readonly string[]): readonly (readonly Storage[])[] {
  const { inventory, storages: definitions = [] } = model.facts;
  const storages = mergeStorages(inventory, definitions).filter(({ shared, state }) => !shared && state === 'available');
  return nodes.map((node) => storagesOf(node, storages));
}

function localStoragesUsedBy(model: Model, guests: readonly Guest[]): readonly string[] {
  return storagesUsedBy(model, guests).filter((name) => model.storages.get(name)?.shared !== true);
}

/** Returns the storages that hold these guests' volumes, except for those in CD drives. */
export function storagesUsedBy(model: Model, guests: readonly Guest[]): readonly string[] {
  const disks = configuredGuests(model, guests).flatMap(({ config }) => config.disks);
  const written = disks.filter(({ kind }) => kind !== 'cdrom');
  return unique(written.flatMap(({ storage }) => storage ?? []));
}
