import { expect, test } from 'vitest';
import { digestOfRows } from '../../test/support/digest.ts';
import { FAULTS, type FaultKind } from './faults.ts';

const EXAMPLES: Record<FaultKind, string> = {
  'host-oom': 'kernel: Out of memory: Killed process 900 (kvm)',
  'limit-oom': 'kernel: Memory cgroup out of memory: Killed process 900 (java)',
  disk: 'kernel: I/O error, dev sda, sector 4096 op 0x0:(READ)',
  'failed-write': 'kernel: I/O error, dev sda, sector 4096 op 0x1:(WRITE)',
  'disk-link': 'kernel: ata3: hard resetting link',
  'bad-sectors': 'smartd[7]: Device: /dev/sda [SAT], 8 Currently unreadable (pending) sectors',
  'file-system': 'kernel: Aborting journal on device dm-7-8.',
  'read-only': 'kernel: EXT4-fs (dm-7): Remounting filesystem read-only',
  'raid-degraded': 'kernel: md/raid1:md0: active with 1 out of 2 mirrors',
  'raid-failed': 'kernel: md/raid:md0: Cannot continue operation (2/3 failed).',
  'missing-member': 'kernel: BTRFS warning (device sda3): devid 2 uuid 0a1b2c3d-0000-4000-8000-000000000002 is missing',
  'pool-read-only': 'kernel: device-mapper: thin: 252:4: switching pool to read-only mode',
  'pool-failed': 'kernel: device-mapper: thin: 252:4: switching pool to fail mode',
  'pool-full': 'kernel: device-mapper: thin: 252:4: switching pool to out-of-data-space (queue IO) mode',
  hardware: 'kernel: EDAC MC0: 1 UE memory read error',
  'corrected-error': 'kernel: EDAC MC0: 1 CE memory read error',
  overheating: 'kernel: thermal thermal_zone0: critical temperature reached (101 C), shutting down',
  hang: 'kernel: BUG: soft lockup - CPU#3 stuck for 26s!',
  'kernel-crash': 'kernel: BUG: kernel NULL pointer dereference, address: 0000000000000008',
  'guest-crash': 'QEMU[900]: KVM: entry failed, hardware error 0x80000021',
  'raid-member': 'kernel: md/raid1:md0: Disk failure on sdb1, disabling device.',
  'lost-network-card': 'kernel: igc 0000:03:00.0 eno1: PCIe link lost, device now detached',
  watchdog: 'watchdog-mux[8]: client (PID 9) watchdog expired - disable watchdog updates',
  'network-card': 'kernel: e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang:',
};

test.each(Object.entries(FAULTS))('%s is recognised, and has the level of its seriousness', (kind, { seriousness }) => {
  const { faults, unusual } = digestOfRows([
    [900, EXAMPLES[kind] ?? expect.unreachable(`add a line for ${kind} to EXAMPLES in this file`)],
  ]);
  expect(faults).toMatchObject([{ kind }]);
  expect(unusual).toMatchObject([{ fault: kind, level: seriousness === 'mild' ? 'warning' : 'error' }]);
});
