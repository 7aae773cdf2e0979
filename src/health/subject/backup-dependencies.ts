import { type Dependency, traceDependencies } from '../../models/dependencies/dependencies.ts';
import type { DirectDependencies } from '../../models/dependencies/direct-dependencies.ts';
import { jobsWritingTo } from '../../pve/backups/job-coverage.ts';
import type { Guest, Inventory } from '../../pve/inventory/inventory.ts';
import type { HealthFacts } from '../all-facts.ts';

/** Returns what the backups of a node's guests rest on: the storages that their jobs write to, the pools under those, and the node. */
export function backupDependencies(
  place: Pick<DirectDependencies, 'node' | 'withoutNode'>,
  guests: readonly Guest[],
  { facts, inventory }: { readonly facts: HealthFacts; readonly inventory: Inventory },
): readonly Dependency[] {
  const targets =
    facts.storages.data?.filter((storage) => jobsWritingTo(storage, facts.jobs.data ?? [], guests).length > 0) ?? [];
  const { definitions = [], zfsPools, volumeGroups } = facts.storageMap.data ?? {};
  const layout = { inventory, definitions, zfs: zfsPools?.get(place.node), groups: volumeGroups?.get(place.node) };
  return traceDependencies({ ...place, storages: targets.map(({ storage }) => storage) }, layout);
}
