import { sum } from 'd3-array';
import { byText } from '../../api/lenient.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { type BackupCopy, type CreationTimes, countOfCopies, type GuestId, isCopyOf } from './copy.ts';

/** Stands in for the guest's name on a backup of another guest that had the same VMID. */
export const REUSED_VMID_TEXT = 'VMID now belongs to another guest';

/** A group of backups that don't belong to any visible guest. */
export interface OrphanGroup extends Pick<BackupCopy, 'vmid' | 'type' | 'storage'> {
  readonly count: number;
  readonly newest: BackupCopy;
  /** In bytes; undefined if sizes are hidden. */
  readonly size: number | undefined;
  readonly protectedCount: number;
  /** True if the vmid now belongs to another visible guest. */
  readonly numberReused: boolean;
}

export function findOrphanBackups(
  copies: readonly BackupCopy[],
  guests: readonly GuestId[],
  creationTimes: CreationTimes,
): readonly OrphanGroup[] {
  const owners = new Map<number | undefined, GuestId>(guests.map((guest) => [guest.vmid, guest]));
  const orphans = copies.filter((copy) => {
    // A backup that only a log shows may have been removed with its guest.
    if (copy.source === 'log') return false;
    const owner = owners.get(copy.vmid);
    return owner === undefined || !isCopyOf(copy, owner, creationTimes);
  });
  return groupOrphans(orphans, new Set(owners.keys()));
}

/** @param taken the VMIDs that visible guests have */
export function groupOrphans(orphans: readonly BackupCopy[], taken: ReadonlySet<number | undefined>): readonly OrphanGroup[] {
  return [...groupBy(orphans, ({ storage, vmid, type }) => [storage, vmid, type].join('\n')).values()]
    .map((group): OrphanGroup => {
      const [newest] = group.sort((a, b) => (b.time ?? 0) - (a.time ?? 0));
      const sizes = group.flatMap(({ size }) => size ?? []);
      return {
        vmid: newest.vmid,
        type: newest.type,
        storage: newest.storage,
        count: countOfCopies(group),
        newest,
        size: sizes.length === 0 ? undefined : sum(sizes),
        protectedCount: group.filter((copy) => copy.protected === true).length,
        numberReused: taken.has(newest.vmid),
      };
    })
    .sort((a, b) => (a.vmid ?? 0) - (b.vmid ?? 0) || byText(a.storage, b.storage));
}
