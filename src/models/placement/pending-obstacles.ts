/**
 * Decides which ways to move a guest are hindered by an *obstacle* that its pending changes add or remove. An obstacle has a
 * topic (`what`), and a verdict for each way: `live`, `offline`, and `recovery`, which is a start elsewhere after the guest's
 * node has failed. The verdict `yes` means that it doesn't hinder that way.
 */

import type { Guest } from '../../pve/inventory/inventory.ts';
import type { Host } from './model.ts';
import { mergeObstacles } from './pending-changes.ts';
import type { MoveVerdicts, Obstacle, Topic } from './verdict.ts';

export interface GuestObstacles {
  /** Those that hold for every target. */
  readonly obstaclesOnEveryTarget: readonly Obstacle[];
  /** The further ones on one node. */
  obstaclesOn(host: Host): readonly Obstacle[];
}

/**
 * The obstacles that hinder a migration even if only a pending change adds them. A migration checks pending volumes, though not
 * pending devices.
 */
const VOLUME_TOPICS: ReadonlySet<Topic> = new Set([
  'foreign volume',
  'host drive',
  'host paths',
  'linked clone',
  'local ISO',
  'storages',
]);

/**
 * Merges a guest's obstacles from before and after its pending changes. The changes take effect at its next start, so an obstacle
 * that they add or remove may not hinder every way to move. Its verdict for the other ways becomes `yes`. If a running VM's USB
 * device is to be removed, for example, it still can't migrate live, but it can offline.
 */
export function mergePendingChanges(guest: Guest, before: GuestObstacles, after: GuestObstacles): GuestObstacles {
  // A stopped guest moves as it is. Any other is stopped for an offline migration, and then starts with its changes.
  const isOff = guest.status === 'stopped';
  const waysWithoutStart: Partial<MoveVerdicts> = isOff ? { live: 'yes', offline: 'yes' } : { live: 'yes' };
  const ifAdded = ({ what }: Obstacle): Partial<MoveVerdicts> => (VOLUME_TOPICS.has(what) ? {} : waysWithoutStart);
  const ifRemoved: Partial<MoveVerdicts> = isOff ? { recovery: 'yes' } : { offline: 'yes', recovery: 'yes' };
  // In restart mode, a container's volumes are checked before it is stopped.
  const ifGeneralRemoved: Partial<MoveVerdicts> = guest.type === 'lxc' ? { recovery: 'yes' } : ifRemoved;
  return {
    obstaclesOnEveryTarget: mergeObstacles(
      before.obstaclesOnEveryTarget,
      after.obstaclesOnEveryTarget,
      ifGeneralRemoved,
      ifAdded,
    ),
    obstaclesOn: (host) => mergeObstacles(before.obstaclesOn(host), after.obstaclesOn(host), ifRemoved, ifAdded),
  };
}
