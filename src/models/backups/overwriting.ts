/**
 * Says what a restore over a container would destroy. Proxmox VE first deletes every volume that the container owns, even one that
 * the backup leaves out or that is detached. Bind mounts and other guests' volumes stay, and so do a VM's left-out disks.
 */

import { inSentence } from '../../answer/units.ts';
import { ownerOf } from '../../pve/storage/read-guest-volumes.ts';
import { unique } from '../../util/collections/unique.ts';
import type { BackupCopy, GuestId } from './copy.ts';
import type { LeftOut } from './left-out.ts';
import { leftOutByLog } from './left-out-of-backup.ts';

const MAX_NAMED_CONTAINERS = 8;

/** For a list of a container's backups, which doesn't show what each of them holds. */
export const OVERWRITING_RULE = 'a restore over a container deletes all its volumes, even any that the backup lacks';

/** A guest whose backup an answer names. */
interface GuestWithBackup {
  readonly guest: GuestId;
  readonly lacks: LeftOut;
  readonly toRestore?: BackupCopy | undefined;
}

/** Returns the keys of the volumes with data that a restore over the guest deletes, and doesn't bring back. */
export function listLostVolumes({ guest: { type, vmid }, lacks, toRestore }: GuestWithBackup): readonly string[] {
  if (type !== 'lxc') return [];
  const { data, volumes, detached = [], isUnread } = lacks;
  // A backup is complete without a read-only volume, but the container may own the only copy of it.
  const isSaved = (key: string): boolean => toRestore?.volumes?.some((saved) => saved.key === key) === true;
  const readOnly = volumes.filter(({ key, options }) => options?.includes('ro=1') && !isSaved(key));
  // Without the configuration, any volume that a job or the backup's log leaves out may hold data.
  const lacking = [...(isUnread ? [...volumes, ...leftOutByLog(toRestore).volumes] : data), ...readOnly, ...detached];
  const owned = lacking.filter(({ kind, volume = '' }) => kind !== 'bind' && (ownerOf(volume) ?? vmid) === vmid);
  return unique(owned.map(({ key }) => key));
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
