/** The backups without a guest, in the answer of check_backup_coverage. */

import { counted } from '../../answer/units.ts';
import type { Gaps } from '../../api/reading.ts';
import { type OrphanGroup, REUSED } from '../../models/backups/orphans.ts';
import type { Call } from '../../pve/api/call.ts';
import { ABSENCE_LABELS, type Absence, absenceOf } from '../../pve/inventory/resolve.ts';

export interface LabelledOrphan extends OrphanGroup {
  /** Undefined if the VMID now belongs to another guest. */
  readonly absence: Absence | undefined;
}

/**
 * Labels orphaned backups with the reason, such as a deleted guest or a reused VMID. Drops backups that belong to hidden guests.
 */
export async function labelled(call: Call, orphans: readonly OrphanGroup[], guests: Gaps): Promise<readonly LabelledOrphan[]> {
  const numbers = orphans.filter((o) => !o.numberReused).flatMap((o) => o.vmid ?? []);
  const absence = await absenceOf(call, numbers, guests);
  return orphans
    .map((o): LabelledOrphan => ({ ...o, absence: o.numberReused ? undefined : absence(o.vmid) }))
    .filter(({ absence }) => absence !== 'hidden');
}

export function orphansText(orphans: readonly LabelledOrphan[]): string | false {
  const vmids = new Set(orphans.map(({ vmid }) => vmid)).size;
  const whose = orphans.some(({ absence }) => absence === 'unknown')
    ? 'whose guest is deleted or hidden'
    : 'with no matching guest';
  return vmids > 0 && `There are also backups of ${counted(vmids, 'VMID')} ${whose}`;
}

export function orphanRow(o: LabelledOrphan) {
  return {
    ...o,
    backups: o.count,
    newest: o.newest.time,
    protected: o.protectedCount === 0 ? undefined : o.protectedCount,
    guest: o.absence === undefined ? REUSED : ABSENCE_LABELS[o.absence],
    other_owner: o.newest.otherOwner,
  };
}
