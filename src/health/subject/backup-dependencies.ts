import { type Dependency, traceDependencies } from '../../models/dependencies/dependencies.ts';
import { jobsWritingTo } from '../../pve/backups/job-coverage.ts';
import type { Guest, Inventory } from '../../pve/inventory/inventory.ts';
import type { FactName, HealthFacts } from '../all-facts.ts';

/** The facts that say where guests are backed up to. A check that can find a faulty pool reads the pools itself. */
export const BACKUP_TARGET_FACTS: readonly FactName[] = ['jobs', 'storages', 'definitions'];

/** Returns the storages that the jobs of these guests write to from this node, and the pools under them. */
export function backupDependencies(
  node: string,
  guests: readonly Guest[],
  { facts, inventory }: { readonly facts: HealthFacts; readonly inventory: Inventory },
): readonly Dependency[] {
  const jobs = facts.jobs.data ?? [];
  const targets = (facts.storages.data ?? []).filter((storage) => jobsWritingTo(storage, jobs, guests).length > 0);
  const layout = {
    inventory,
    definitions: facts.definitions.data ?? [],
    zfs: facts.zfsPools.data?.get(node),
    groups: facts.volumeGroups.data?.get(node),
  };
  return traceDependencies({ node, storages: targets.map(({ storage }) => storage), withoutNode: true }, layout);
}
