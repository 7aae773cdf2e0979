/**
 * Links a backup server's finding to its *counterparts*: the cluster's findings about the same problem. If a backup of VM 100 is
 * damaged, both the server and the cluster notice. The answer then shows the cluster's finding, as that knows the guest.
 *
 * A *group* is one guest's or host's backups on the server, such as `vm/100`.
 */

import { CHECK, type CheckId } from '../../findings/check-ids.ts';
import type { Cause } from '../../findings/finding.ts';
import type { ServerListing } from '../../models/backups/servers/listing.ts';
import { placeText } from '../../pbs/datastores/place.ts';
import type { ServerFinding } from '../backup-server/check.ts';
import { causedByOtherOwner } from './backup-causes.ts';

/** Maps a server's check to the cluster's checks for the same problem. */
export const COUNTERPARTS: Readonly<Record<string, readonly CheckId[]>> = {
  [CHECK.pbsBackupDamaged]: [CHECK.guestBackupFailedVerification, CHECK.backupSuspect],
  [CHECK.pbsBackupUnfinished]: [CHECK.backupJobFailing, CHECK.backupSuspect, CHECK.noUsableBackup, CHECK.backupTooOld],
  [CHECK.pbsBackupsStopped]: [CHECK.guestBackupsHaveOtherOwner, CHECK.backupTooOld],
  [CHECK.pbsGroupAbandoned]: [CHECK.backupTooOld, CHECK.backupsWithoutGuest],
  [CHECK.syncFilterSkipsBackups]: [CHECK.syncLeavesOutGuests],
  [CHECK.syncedCopyBehind]: [CHECK.syncedCopyLacksGuestBackups],
};

/**
 * Describes the findings to look for in the cluster, given one of the server's check `id`.
 *
 * @param listing its `joined` says which of the cluster's storages is which datastore and namespace
 */
export function counterpartsOf(id: string, { on, group }: ServerFinding, listing: ServerListing | undefined): readonly Cause[] {
  const checks = COUNTERPARTS[id] ?? [];
  // A finding about a sync job has the same name on both sides.
  if (group === undefined) return checks.map((check) => ({ check, name: on }));
  const clusterStorage = listing?.joined.find(
    ({ listed }) => listed.server === group.server && placeText(listed) === placeText(group),
  );
  // The group is none of the cluster's guests: it lies outside the cluster's storages, or holds a host's backups.
  if (clusterStorage === undefined || group.type === 'host') return [];
  const { storage } = clusterStorage;
  const vmid = Number(group.id);
  return checks.map((check) => {
    if (check === CHECK.guestBackupsHaveOtherOwner) return causedByOtherOwner(vmid, storage);
    // The guest is gone, so the cluster's finding is about the storage.
    if (check === CHECK.backupsWithoutGuest) return { check, storage };
    // Several sync jobs can copy one guest, so the job must match too.
    if (check === CHECK.syncedCopyLacksGuestBackups) return { check, name: on, vmid };
    return { check, vmid };
  });
}
