import { bytes, int, list, type RowOf, text, time } from '../../answer/spec.ts';
import { isoDate } from '../../answer/units.ts';
import { whyUnusable } from '../../models/backups/backup-flaws.ts';
import type { BackupCopy } from '../../models/backups/copy.ts';
import { MAY_PREDATE } from '../../models/backups/coverage-issues.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import { unique } from '../../util/collections/unique.ts';

export const backupColumns = {
  vmid: int(),
  guest: text(),
  backups: int(),
  newest: time(),
  newest_size: bytes(),
  storages: list(),
  issues: list('problems with individual backups, with their dates'),
  protected: int(),
};

/**
 * Condenses what may be hundreds of backups into one row per guest; those of an earlier guest with the same VMID get a row of their
 * own. Guests with a flawed backup come first.
 *
 * @param now seconds since the epoch
 */
export function backupsByGuest(
  volumes: readonly {
    readonly backup: BackupCopy | undefined;
    readonly guest: string | undefined;
    readonly mayPredate?: boolean;
  }[],
  now: number,
): readonly RowOf<typeof backupColumns>[] {
  const rows = [...groupBy(volumes, ({ backup, guest }) => `${backup?.vmid}\n${guest}`).values()].map((group) => {
    const newestFirst = group.flatMap(({ backup }) => backup ?? []).sort((a, b) => (b.time ?? 0) - (a.time ?? 0));
    const flaws = newestFirst.flatMap((backup) => {
      const flaw = whyUnusable(backup, now);
      return flaw === undefined ? [] : [`${flaw} (${backup.storage}, ${isoDate(backup.time ?? 0)})`];
    });
    const finished = newestFirst.filter(({ unfinished }) => unfinished !== true);
    return {
      vmid: newestFirst[0]?.vmid,
      guest: group[0].guest,
      backups: finished.length,
      newest: finished[0]?.time,
      newest_size: finished[0]?.size,
      storages: unique(newestFirst.map(({ storage }) => storage)).sort(),
      issues: nonEmpty(group.some(({ mayPredate }) => mayPredate) ? [...flaws, MAY_PREDATE] : flaws),
      protected: newestFirst.filter((backup) => backup.protected === true).length || undefined,
    };
  });
  rows.sort((a, b) => (a.vmid ?? 0) - (b.vmid ?? 0));
  return [...rows.filter(({ issues }) => issues !== undefined), ...rows.filter(({ issues }) => issues === undefined)];
}
