/** Finds the guests that were left behind when their node was renamed, or removed from the cluster. */

import { CHECK } from '../../findings/check-ids.ts';
import { onGuest } from '../../findings/finding.ts';
import { ITS, suggestCall } from '../../util/words/phrase.ts';
import { type Check, defineCheck } from '../engine/define-check.ts';

export const guestOnFormerNodeCheck: Check = defineCheck({
  id: CHECK.guestOnFormerNode,
  area: 'cluster',
  about: 'guest',
  severity: 'warning',
  what: "Guest on a node that doesn't exist",
  headline: "Guest <label> is listed under a node that doesn't exist",
  why: 'the node was renamed or removed, so nothing can start the guest or back it up',
  remark:
    "first copy the old node's folder in /etc/pve/nodes to a place outside /etc/pve, as it holds the guest's only configuration; then, if the guest's disks are here and it runs nowhere else, move its file with mv into the matching folder of an existing node",
  command: 'ls /etc/pve/nodes/<node>/qemu-server; ls /etc/pve/nodes/<node>/lxc',
  next: suggestCall('check_backup_coverage', { vmid: ITS.vmid }, 'shows whether it has a backup, in case its disks are gone'),
  needs: ['guests', 'nodes'],
  // While corosync's configuration can't be read, such a node counts as one whose state is unknown.
  cannotProveFixOf: ({ guests, nodes }) => {
    const nodesInDoubt = new Set(nodes.flatMap(({ node, status }) => (status === 'unknown' ? node : [])));
    return guests.filter(({ node }) => nodesInDoubt.has(node)).map(onGuest);
  },
  judge: ({ guests }) =>
    guests
      .filter(({ isOnFormerNode }) => isOnFormerNode)
      .map((guest) => ({ on: onGuest(guest), evidence: `${guest.node} was renamed or removed` })),
});
