/** Describes what a reboot of a node would do. reboot.ts works that out, and reboot-reasons.ts judges it. */

import type { CheckFinding } from '../../findings/check.ts';
import type { ReversedJob } from '../../pve/ha/replication-status.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import type { WriteStop } from '../storage/write-stop.ts';
import { guestsOnStorages } from '../storage-map/storage-map.ts';
import type { ServedStorage } from '../storage-map/storage-servers.ts';
import { isEssentialDiskOrBindMount } from './guest-dependencies.ts';
import { configuredGuests, type Model } from './model.ts';
import type { ClusterWithoutNode } from './move-options.ts';
import type { BootFinding } from './next-boot.ts';
import { needsMaintenanceMode, type ShutdownPolicy } from './reboot-actions.ts';
import type { Step } from './reboot-steps.ts';

export interface RebootEffects extends ClusterWithoutNode {
  readonly policy: ShutdownPolicy | undefined;
  readonly isInMaintenance: boolean;
  /** Set if HA's automatic rebalancing can send guests to the node. Maintenance mode prevents that, if it can be used. */
  readonly arrivals: 'preventable' | 'possible' | undefined;
  /** The other nodes that would reset themselves, once the guests have moved as planned. */
  readonly fenced: readonly string[];
  /** Also true if Ceph's OSDs weren't read. */
  readonly hasOsds: boolean;
  /**
   * Whether it has OSDs, and Ceph's flag `noout` isn't known to be set.
   *
   * Limit: a flag on single OSDs or hosts (`ceph osd set-group`) isn't seen, because the OSD tree lacks it.
   */
  readonly needsNoout: boolean;
  /** Set if the node's OSDs may hold the good copies of damaged data. */
  readonly cephDamage: string | undefined;
  readonly poolFaults: readonly CheckFinding[];
  readonly steps: readonly Step[];
  /** The running guests of other nodes that have a disk on one of `lostStorages`. */
  readonly stalled: readonly Guest[];
  /** The running guests whose configuration would matter, but wasn't read. */
  readonly unread: readonly Guest[];
  readonly findings: readonly BootFinding[];
  /** True if the checks didn't all finish. */
  readonly isCutShort: boolean;
  readonly writeStops: readonly WriteStop[];
  readonly leavingNodes: readonly string[];
  /** The nodes that don't respond, and whose vote, room or part in Ceph the plan needs. */
  readonly neededSilentNodes: readonly string[];
  readonly transfers: readonly Task[];
  readonly reversedJobs: readonly ReversedJob[];
}

/** Returns the guests whose step passes the test. */
export function guestsThat({ steps }: RebootEffects, applies: (step: Step) => boolean): readonly Guest[] {
  return steps.filter(applies).map(({ guest }) => guest);
}

/** Whether the node should be put into maintenance mode: to move guests away, or to keep others from arriving. */
export function startsMaintenanceMode({ arrivals, steps }: RebootEffects): boolean {
  return arrivals === 'preventable' || steps.some(needsMaintenanceMode);
}

/** Whether the plan moves a guest although its VNet may be missing on the target. */
export function mayLackVnet({ to, obstacles }: Step): boolean {
  return to !== undefined && obstacles.some(({ what }) => what === 'SDN');
}

export function guestsWithDisksOn(
  model: Model,
  guests: readonly Guest[],
  lostStorages: readonly ServedStorage[],
): readonly Guest[] {
  const names = lostStorages.map(({ storage }) => storage);
  const uses = guestsOnStorages({ configs: configuredGuests(model, guests), definitions: model.facts.storages ?? [] }, names);
  return uses.filter(({ disks }) => disks.some(isEssentialDiskOrBindMount)).map(({ guest }) => guest);
}
