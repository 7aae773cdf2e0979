/** The backups without a guest, in the answer of check_backup_coverage. */

import { counted } from '../../answer/units.ts';
import type { Gaps } from '../../api/reading.ts';
import { type OrphanGroup, REUSED_VMID_TEXT } from '../../models/backups/orphans.ts';
import { groupOfCopy, type ServerListing } from '../../models/backups/servers/listing.ts';
import { readClaimsAround } from '../../models/backups/servers/read-claims.ts';
import type { Call } from '../../pve/api/call.ts';
import { ABSENCE_LABELS, type Absence, readGuestAbsence } from '../../pve/inventory/resolve.ts';

export interface LabelledOrphan extends OrphanGroup {
  /** Why the guest isn't listed. Undefined if the VMID now belongs to another guest. */
  readonly absence: Absence | undefined;
}

/**
 * Labels orphaned backups with the reason, such as a deleted guest or a reused VMID. Drops backups that belong to hidden guests.
 */
export async function labelOrphans(
  call: Call,
  orphans: readonly OrphanGroup[],
  guestGaps: Gaps,
): Promise<readonly LabelledOrphan[]> {
  const missingVmids = orphans.filter((orphan) => !orphan.numberReused).flatMap((orphan) => orphan.vmid ?? []);
  const absence = await readGuestAbsence(call, missingVmids, guestGaps);
  return orphans
    .map((orphan): LabelledOrphan => ({ ...orphan, absence: orphan.numberReused ? undefined : absence(orphan.vmid) }))
    .filter(({ absence }) => absence !== 'hidden');
}

/** Drops the backups that are known to be other clusters' alone. A question about one cluster asks no other, and keeps them. */
export async function withoutOtherClusters(
  call: Call,
  orphans: readonly OrphanGroup[],
  listing: ServerListing | undefined,
): Promise<readonly OrphanGroup[]> {
  if (call.allClusters === undefined || listing === undefined || orphans.length === 0) return orphans;
  const ownership = await readClaimsAround(call, { ...listing.known, identities: listing.identities });
  return orphans.filter(({ newest }) => {
    const group = groupOfCopy(listing, newest);
    return group === undefined || !ownership.isAnothers({ server: group.server, groups: [group] }, call.session.name);
  });
}

export function orphansText(orphans: readonly LabelledOrphan[]): string | false {
  const vmidCount = new Set(orphans.map(({ vmid }) => vmid)).size;
  const whose = orphans.some(({ absence }) => absence === 'unknown') ? 'deleted, foreign or hidden' : 'deleted or foreign';
  return vmidCount > 0 && `There are also backups of ${counted(vmidCount, `${whose} guest`)}`;
}

export function orphanRow(orphan: LabelledOrphan) {
  return {
    ...orphan,
    backups: orphan.count,
    newest: orphan.newest.time,
    protected: orphan.protectedCount === 0 ? undefined : orphan.protectedCount,
    guest: orphan.absence === undefined ? REUSED_VMID_TEXT : ABSENCE_LABELS[orphan.absence],
    other_owner: orphan.newest.otherOwner,
  };
}
