/**
 * Says what a restore over a container would destroy. Proxmox VE first deletes every volume that the container owns, even one that
 * the backup leaves out or that is detached. Bind mounts and other guests' volumes stay, and so do a VM's left-out disks.
 */

import { inSentence } from '../../answer/units.ts';
import { ownerOf } from '../../pve/storage/read-guest-volumes.ts';
import type { GuestId } from './copy.ts';
import type { LeftOut } from './left-out.ts';

const MAX_NAMED_CONTAINERS = 8;

/** A guest whose backup an answer names. */
interface GuestWithBackup {
  readonly guest: GuestId;
  readonly lacks: LeftOut;
}

/** Returns the keys of the volumes with data that a restore over the guest deletes, and doesn't bring back. */
export function listLostVolumes({ guest: { type, vmid }, lacks }: GuestWithBackup): readonly string[] {
  if (type !== 'lxc') return [];
  const { data, volumes, detached = [], isUnread } = lacks;
  // Without the configuration, any volume that a job leaves out may hold data.
  const lacking = [...(isUnread ? volumes : data), ...detached];
  return lacking.filter(({ kind, volume = '' }) => kind !== 'bind' && (ownerOf(volume) ?? vmid) === vmid).map(({ key }) => key);
}

/** Warns of all the containers among these guests that would lose a volume. It names the volumes if there is only one. */
export function overwritingText(guests: readonly GuestWithBackup[]): string | undefined {
  const atRisk = guests.filter((guest) => listLostVolumes(guest).length > 0);
  const [first, second] = atRisk;
  if (first === undefined) return undefined;
  const vmids = atRisk.map(({ guest }) => guest.vmid).sort((a, b) => a - b);
  const volumes = second === undefined ? inSentence(listLostVolumes(first)) : 'a volume';
  return `restoring over container ${inSentence(vmids, 'or', MAX_NAMED_CONTAINERS)} deletes ${volumes}, which its backup lacks, so restore to a new VMID`;
}
