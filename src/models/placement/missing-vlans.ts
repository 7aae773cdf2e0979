import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import type { Guest } from '../../pve/inventory/read-inventory.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { type Model, otherHosts } from './model.ts';
import { clusterWithout, moveOptions } from './move-options.ts';
import type { Obstacle } from './verdict.ts';

/**
 * Finds guests on shared storage that Proxmox VE would migrate to a node on which their traffic goes nowhere. Guests with local
 * disks rarely move, and their VLANs are often left out on purpose.
 */
export function findMissingVlans(
  model: Model,
  guests: readonly { readonly guest: Guest; readonly config?: GuestConfig | undefined }[],
): readonly { readonly guest: Guest; readonly obstacles: readonly Obstacle[] }[] {
  return [...groupBy(guests, ({ guest }) => guest.node)].flatMap(([node, nodeGuests]) => {
    const cluster = clusterWithout(model, node);
    return nodeGuests.flatMap(({ guest, config }) => {
      const { general, at: obstaclesOn } = moveOptions(cluster, guest, 'recovery', config);
      const isBlocker = ({ what, recovery }: Obstacle) => recovery === 'no' && what !== 'quorum' && what !== 'Ceph';
      if (general.some(isBlocker)) return [];
      const obstacles = otherHosts(model, node).flatMap((host) => {
        const blockers = obstaclesOn(host).filter(isBlocker);
        // A missing VLAN matters only on a node where nothing else keeps the guest from starting.
        return blockers.every(({ what }) => what === 'VLAN') ? blockers : [];
      });
      return obstacles.length === 0 ? [] : [{ guest, obstacles }];
    });
  });
}
