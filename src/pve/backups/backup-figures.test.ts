import { expect, test } from 'vitest';
import { backupFigures } from './backup-figures.ts';

const MIB = 2 ** 20;
const GIB = 2 ** 30;
const figuresOf = (...texts: string[]) => Object.fromEntries(backupFigures(texts.map((text, at) => ({ n: at + 1, text }))));

test('each guest gets the time and the amounts of its own part of the log', () => {
  expect(
    figuresOf(
      'INFO: Starting Backup of VM 100 (qemu)',
      'INFO: scsi0: dirty-bitmap status: existing bitmap was invalid and has been cleared',
      'INFO: scsi1: dirty-bitmap status: OK (1.0 GiB of 8.0 GiB dirty)',
      'INFO: tpmstate0-backup: dirty-bitmap status: created new',
      'INFO: transferred 700.00 GiB in 7800 seconds (91.9 MiB/s)',
      'INFO: Finished Backup of VM 100 (26:10:03)',
      'INFO: Starting Backup of VM 101 (lxc)',
      'INFO: root.pxar: had to backup 60 MiB of 2 GiB (compressed 9.8 MiB) in 14.1 s',
      'INFO: mp0.pxar: had to backup 4 MiB of 1 GiB (compressed 1 MiB) in 2 s',
      'INFO: Finished Backup of VM 101 (00:00:20)',
      'INFO: Starting Backup of VM 102 (lxc)',
      'INFO: first sync finished - transferred 900M bytes in 9s',
      'INFO: Total bytes written: 1048576 (1.0MiB, 5.0MiB/s)',
      'INFO: archive file size: 1.50GB',
      'INFO: Finished Backup of VM 102 (00:01:00)',
    ),
  ).toEqual({
    100: { took: 94_203, transferred: 700 * GIB, bitmaps: ['scsi0 bitmap was invalid and has been cleared'] },
    101: { took: 20, transferred: 64 * MIB, bitmaps: [] },
    102: { took: 60, transferred: MIB, archiveSize: 1.5 * GIB, bitmaps: [] },
  });
});

test("a failed guest's time comes from the clock, and one that never started or hasn't ended has none", () => {
  expect(
    figuresOf(
      'INFO: Starting Backup of VM 100 (qemu)',
      'INFO: Backup started at 2026-01-30 23:59:00',
      'ERROR: Backup of VM 100 failed - got timeout',
      'INFO: Failed at 2026-01-31 00:01:05',
      "ERROR: Backup of VM 101 failed - unable to find VM '101'",
      'INFO: Failed at 2026-01-31 00:01:06',
      'INFO: Starting Backup of VM 102 (qemu)',
      'INFO: Backup started at 2026-01-31 00:01:07',
    ),
  ).toEqual({ 100: { took: 125, bitmaps: [] }, 101: { bitmaps: [] }, 102: { bitmaps: [] } });
});
