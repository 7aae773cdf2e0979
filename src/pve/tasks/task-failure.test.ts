import { describe, expect, test } from 'vitest';
import { saysNoSpace } from '../../logs/error-line.ts';
import { explanationOf } from './explanations.ts';
import { taskExcerpt } from './failure-reason.ts';
import { backupOutcomes, describeFailedGuests, describeTaskCause, explainFailure } from './task-failure.ts';

const log = (...texts: string[]) => texts.map((text, i) => ({ n: i + 1, text }));
const failed = (status: string) => ({ state: 'failed', status }) as const;
const DIED = { state: 'unknown', status: 'unexpected status' } as const;
const QEMU = 'start failed: QEMU exited with code 1';
const SEND = "command 'pvesm export tank:vm-1-disk-0 zfs - | /usr/bin/ssh root@192.0.2.2 -- pvesm import' failed: exit code 255";

describe('the quoted reason', () => {
  test.each([
    ...[
      'kvm: -device vfio-pci,host=0000:02:00.0,id=hostpci0: warning: vfio 0000:02:00.0: could not set up a feature',
      '[n2] kvm: -drive file=/dev/a,if=none: warning: failed to probe the format',
      'QEMU: kvm: -device {"driver":"vfio-pci"}: warning: unable to reset',
      '[n2] kvm: warning: failed to set a flag',
      'kvm: -device vfio-pci,id=hostpci0: info: OpRegion detected',
      'kvm: -device vfio-pci,id=hostpci0: Failed to mmap 0000:02:00.0 BAR 1. Performance may be slow',
    ].map((survived) => [QEMU, [survived, 'kvm: group 1 is not viable'], 'kvm: group 1 is not viable']),
    [QEMU, ["kvm: -device usb-host,id=usb0,bus=xhci.0: Bus 'xhci.0' not found"], "kvm: -device usb-host: Bus 'xhci.0' not found"],
    [
      QEMU,
      ['swtpm_setup: Not overwriting existing state file.', "kvm: warning: host doesn't support x", 'kvm: group 1 is not viable'],
      'kvm: group 1 is not viable',
    ],
    [
      QEMU,
      ["no physical interface on bridge 'lab'", 'kvm: -netdev type=tap,id=net0: network script failed with status 6400'],
      "no physical interface on bridge 'lab'",
    ],
    [
      "startup for container '7' failed",
      [
        'run_buffer: 1 Script exited with status 2',
        'lxc_init: 2 Failed to run lxc.hook.pre-start',
        'Failed to spawn container "7"',
      ],
      'lxc_init: 2 Failed to run lxc.hook.pre-start',
    ],
    [
      'migration aborted',
      ["2026-01-10 10:00:00 volume 'tank/a' already exists", `2026-01-10 10:00:00 ERROR: ${SEND}`, 'aborting phase 1'],
      "volume 'tank/a' already exists",
    ],
    [
      'migration aborted',
      ['Host key verification failed.', "ERROR: migration aborted (duration 00:00:00): Can't connect using public key"],
      'Host key verification failed.',
    ],
    [
      'migration aborted',
      ['aborting phase 1 - cleanup resources', "ERROR: migration aborted (duration 00:00:01): storage 'a' is not available"],
      "migration aborted (duration 00:00:01): storage 'a' is not available",
    ],
    [
      QEMU,
      [
        "error writing '1' to '/sys/bus/pci/devices/0000:01:00.0/reset': Inappropriate ioctl for device",
        'failed to reset PCI device, but trying to continue',
        'kvm: Cannot allocate memory',
      ],
      'kvm: Cannot allocate memory',
    ],
    ["command 'apt-get update' failed: exit code 100", ['  404  Not Found', 'E: a has no Release file'], 'a has no Release file'],
    [
      QEMU,
      [
        "kvm: warning: host doesn't support requested feature: CPUID.01H:ECX.aes [bit 25]",
        "kvm: Host doesn't support requested features",
      ],
      "kvm: Host doesn't support requested features: aes",
    ],
    [
      "startup for container '7' failed",
      [
        'lxc_init: 2 Failed to run lxc.hook.pre-start',
        "DEBUG utils - Script exec hook 7 produced output: unsupported version '13.1'",
      ],
      "unsupported version '13.1'",
    ],
    [
      "command 'tar' failed: exit code 2",
      ['tar: ./a: Warning: Cannot acl_from_text: Invalid argument', 'tar: ./b: Cannot write: Disk quota exceeded'],
      'tar: ./b: Cannot write: Disk quota exceeded',
    ],
    [
      "command 'client' failed: exit code 255",
      ['failed to open file: "a": access denied', 'catalog upload error - channel closed', 'Error: Read-only file system'],
      'Error: Read-only file system',
    ],
    [
      QEMU,
      ['trunks need more at /usr/share/perl5/PVE/Network.pm line 516.', 'kvm: -netdev type=tap: script failed with status 6400'],
      'trunks need more at /usr/share/perl5/PVE/Network.pm line 516.',
    ],
    ['zfs error: out of space', ['snapshot create failed: starting cleanup'], 'zfs error: out of space'],
  ])('%s: %j', (status, lines, reason) => {
    expect(explainFailure(log(...lines, `TASK ERROR: ${status}`), failed(status)).reason).toBe(reason);
  });

  test('of a task that died is where its log stops, not an error that it survived', () => {
    const reading = explainFailure(log('ERROR: cannot trim', 'INFO: 28% done', ''), DIED);
    expect(reading).toMatchObject({ reason: undefined, stopsAt: '28% done', explanations: [] });
  });
});

describe('an explanation', () => {
  test.each([
    ['vma_queue_write: write error - No space left on device', /more space/],
    ["can't lock file '/var/lock/qemu-server/lock-101.conf' - got timeout", /held a lock/],
    ["qmp command 'guest-fsfreeze-freeze' failed - got timeout", /guest agent/],
    ["VM 100 qga command 'guest-shutdown' failed - got timeout", /guest agent/],
    ["qmp command 'stop' failed - unable to connect to VM 100 qmp socket - Connection refused", /QEMU process on this node/],
    ['ipcc_send_rec[1] failed: Connection refused', /service on this node/],
    ["qmp command 'backup' failed - got timeout", /^QEMU/],
    ["storage 'nas' is not online", /not reachable from the node/],
    ["can't migrate local disk 'local-lvm:vm-100-disk-0'", /tied the guest to its node/],
    ["can't connect to host 'pve2'", /remote host/],
    ['tar: ./dev/random: Cannot mknod: Operation not permitted', /unprivileged/],
    ['Failed to fetch https://enterprise.proxmox.com/debian/pve/InRelease  401  Unauthorized', /subscription/],
  ])('is given for %s', (reason, explanation) => {
    expect(String(explanationOf(reason))).toMatch(explanation);
  });

  test.each([
    SEND,
    "snapshot name 'no quorum' already used",
    'Operation not permitted - Failed to mount "proc"',
    'got signal 13',
  ])('is not invented for %s', (reason) => expect(explanationOf(reason)).toBeUndefined());

  test('of a ZFS snapshot that found no space is its own', () => {
    const meaning = explanationOf("zfs error: cannot create snapshot 'tank/vm-100-disk-0@a': out of space");
    expect([undefined, explanationOf('ENOSPC')]).not.toContainEqual(meaning);
  });

  test.each(['out of space', 'Insufficient free space: 9 extents', 'Not enough free space', 'No space left on device'])(
    'of "%s" agrees with the health check on what a lack of space is',
    (reason) => {
      expect(saysNoSpace(reason)).toBe(true);
      expect(explanationOf(reason)).toEqual(explanationOf('ENOSPC'));
    },
  );

  test('rests on the quoted line alone', () => {
    const lines = log('something is invalid', 'write error: No space left on device');
    expect(explainFailure(lines, failed('migration aborted')).explanations).toEqual([]);
  });
});

describe('a backup', () => {
  const guest = (vmid: number, ...lines: string[]) => [`INFO: Starting Backup of VM ${vmid} (qemu)`, ...lines];

  test("has a result for each guest, with the reason from that guest's own lines", () => {
    const lines = log(
      ...guest(100, 'ERROR: unable to trim', 'INFO: Finished Backup of VM 100 (00:01:02)'),
      ...guest(101, 'INFO: mode failure - some volumes do not support snapshots', 'zstd: No space left on device'),
      'ERROR: Backup of VM 101 failed - vma_queue_write: write error - Broken pipe',
      ...guest(102, `ERROR: Backup of VM 102 failed - ${SEND}`),
      ...guest(103),
    );
    expect(backupOutcomes(lines)).toEqual([
      { vmid: 100, result: 'ok', why: undefined },
      { vmid: 101, result: 'failed', why: 'zstd: No space left on device' },
      { vmid: 102, result: 'failed', why: SEND },
      { vmid: 103, result: 'unfinished', why: undefined },
    ]);
  });

  test('keeps the innermost cause of each guest within one cell', () => {
    const lost = ['No space left', 'connection reset'].map(
      (cause, i) => ({ vmid: 100 + i, result: 'failed', why: `${'request failed: '.repeat(12)}${cause}` }) as const,
    );
    const text = describeFailedGuests(lost, true, []);
    expect(text).toMatch(/^100: .*No space left; 101: .*connection reset$/);
    expect(text?.length).toBeLessThanOrEqual(200);
  });

  test.each([
    [failed('job errors'), guest(122, 'ERROR: Backup of VM 122 failed - VM 122 not running'), '122: not running'],
    [failed('job errors'), [101, 102, 103, 104, 105].flatMap((vmid) => guest(vmid)), '101, 102, 103 and 2 more: not finished'],
    [
      failed('job errors'),
      ['a', 'a', 'a', 'a', 'disk full'].map((why, i) => `ERROR: Backup of VM ${101 + i} failed - ${why}`),
      '101, 102, 103 and 1 more: a; 105: disk full',
    ],
    [{ state: 'warning', status: 'WARNINGS: 1' } as const, ['tar: warning: odd', 'WARN: enable nesting'], 'enable nesting'],
    [failed('job errors'), guest(100, 'INFO: Finished Backup of VM 100', 'hook: share is missing'), 'hook: share is missing'],
    [DIED, guest(100, 'INFO:  28% done'), '100: not finished; the log stops at: 28% done'],
    [
      failed('hook failed: exit code 1'),
      ['the tape is elsewhere', 'TASK ERROR: hook failed: exit code 1'],
      'hook failed: exit code 1; the log stops at: the tape is elsewhere',
    ],
    [failed('no such storage'), ['INFO: starting', 'TASK ERROR: no such storage'], undefined],
  ])('that ended as %j adds from its log %j', (task, lines, cause) => {
    expect(describeTaskCause({ lines: log(...lines), total: lines.length, gone: false }, task, [])).toBe(cause);
  });

  test('says that only part of a long log was read', () => {
    const lines = log(...guest(100, 'ERROR: Backup of VM 100 failed - full'));
    expect(describeTaskCause({ lines, total: 90_000, gone: false }, failed('job errors'), [])).toMatchInlineSnapshot(
      `"100: full; its log is long, and only part of it was read"`,
    );
  });
});

test("a guest's reason goes on in the next line if it ends with a colon", () => {
  const lines = log('ERROR: Backup of VM 7 failed - could not create a snapshot, because:', 'ERROR: read timeout');
  expect(backupOutcomes(lines)).toEqual([
    { vmid: 7, result: 'failed', why: 'could not create a snapshot, because: read timeout' },
  ]);
});

test('a guest whose old backups could not be pruned has its new one', () => {
  const lines = log('ERROR: Backup of VM 7 failed - error pruning backups - check log', 'ERROR: Backup of VM 8 failed - timeout');
  expect(backupOutcomes(lines).map(({ isSaved }) => isSaved)).toEqual([true, undefined]);
});

test('a start that timed out is not blamed on a reset that it did without', () => {
  const lines = log('failed to reset PCI device, but trying to continue');
  expect(
    describeTaskCause({ lines, total: 1, gone: false }, failed("start failed: command 'kvm' failed: got timeout"), []),
  ).toBeUndefined();
});

test('the excerpt of a start in debug mode has what the hook printed, among all the errors that follow from it', () => {
  const follow = (from: string) =>
    ['run_buffer', 'lxc_init', 'lxc_start', 'spawn', 'main', 'poll', 'end'].map(
      (step) => `${from} ${step}: container start failed`,
    );
  const output = 'DEBUG utils - Script exec hook 7 lxc pre-start produced output: mount: wrong fs type, bad superblock';
  const lines = log(...follow('lxc'), output, 'DEBUG utils - done', ...follow('ERROR start -'), 'TASK ERROR: startup failed');
  expect(taskExcerpt(lines).map(({ text }) => text)).toContain(output);
});

test("an excerpt doesn't fill up with a stack trace", () => {
  const frames = [...'ghijklmnopqrstuv'].map((name) => `ERROR: PVE::${name}() called at /usr/share/perl5/PVE/${name}.pm line 3`);
  expect(taskExcerpt(log('ERROR: read timeout', ...frames, 'TASK ERROR: job errors')).map(({ n }) => n)).toEqual([1, 16, 17, 18]);
});

test("a reason that names each guest's own disk is one reason", () => {
  const lines = [101, 102, 103, 104].map((id) => `ERROR: Backup of VM ${id} failed - cannot copy vm-${id}-disk-0: pool is full`);
  const describe = (...texts: string[]) => describeFailedGuests(backupOutcomes(log(...texts)), true, []);
  expect(describe(...lines)).toBe('101, 102, 103 and 1 more: cannot copy vm-<vmid>-disk-0: pool is full');
  expect(describe(...lines.slice(0, 1))).toBe('101: cannot copy vm-101-disk-0: pool is full');
});
