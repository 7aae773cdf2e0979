/**
 * Describes a *subject*: the one guest, node, task or storage that an answer is about, and that the health checks are run on.
 *
 *     VM 100 on pve1   { guest, directDependencies: { node: 'pve1', storages: ['local-zfs'], bridges: ['vmbr0'] } }
 *     the node pve1    { isNode: true, directDependencies: { node: 'pve1', storages: 'all' } }
 *     a storage        { directDependencies: { node: 'pve1', storages: ['nas'] } }
 */

import type { Area } from '../../findings/check.ts';
import type { DirectDependencies } from '../../models/dependencies/direct-dependencies.ts';
import type { ReplicaJudge } from '../../models/placement/ha-review.ts';
import { atNextStart } from '../../models/placement/pending-changes.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { HealthFacts } from '../all-facts.ts';
import type { GuestDetail } from '../engine/guest-detail.ts';
import type { SuspectedCause } from '../engine/when.ts';

export interface Subject {
  /** The node, storages and bridges that it uses. For a task or a storage, these are all that is examined. */
  readonly directDependencies: DirectDependencies;
  /** Set if it is a guest. */
  readonly guest?: Guest;
  /** The bridges that the guest's pending changes add. It doesn't depend on them yet, but its next start does. */
  readonly pendingBridges?: readonly string[];
  /** Limits the checks and findings to those that `check_health area=` has. */
  readonly topic?: Area;
  /** True if findings are graded without reading which other guests they affect. */
  readonly skipsOtherGuests?: boolean;
  /** True if it is the node itself. */
  readonly isNode?: boolean;
  /** What the answer has seen besides the checks' findings, such as a failed task. */
  readonly symptoms?: readonly SuspectedCause[];
  /** The checks' data that the answer has read in its own way. It reports their gaps itself. */
  readonly preloadedFacts?: Partial<HealthFacts>;
  /**
   * Checks the storages of a guest's replicas, for its failover. It is passed in, because it examines those as subjects in
   * turn.
   */
  readonly judgeReplicas?: ReplicaJudge;
}

/** Returns the bridges that the guest doesn't use now, but will once its pending changes are applied. */
export function listPendingBridges({ guest, config, changes }: GuestDetail): readonly string[] {
  if (config === undefined) return [];
  const { nics } = atNextStart({ guest, config, changes }).config;
  return nics.flatMap(({ bridge }) => bridge ?? []).filter((bridge) => !config.nics.some((nic) => nic.bridge === bridge));
}
