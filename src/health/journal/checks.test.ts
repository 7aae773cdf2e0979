import { expect, test } from 'vitest';
import { digestOfRows, type Row } from '../../../test/support/digest.ts';
import { factsOf, guest, HOUR, NOW, task } from '../../../test/support/health-facts.ts';
import { linksAmong } from '../../findings/causes.ts';
import { checkContext } from '../../findings/check.ts';
import { onPart } from '../../findings/finding.ts';
import type { Fault } from '../../logs/digest.ts';
import { parseDisks } from '../../pve/nodes/read-disks.ts';
import { healthChecks } from '../all-checks.ts';
import { journalChecks } from './checks.ts';

const [check = expect.unreachable()] = journalChecks;
const DISKS = parseDisks(
  [
    { devpath: '/dev/sda', type: 'hdd', used: 'ZFS' },
    { devpath: '/dev/sdb', type: 'usb', used: 'vfat' },
    { devpath: '/dev/sdc', type: 'usb', used: 'ext4' },
    { devpath: '/dev/sdd', type: 'hdd' },
    { devpath: '/dev/nvme0n1', type: 'nvme', used: 'LVM' },
  ],
  false,
);

type Logged = readonly [kind: Fault['kind'], device?: string | undefined, hoursAgo?: number, vmid?: number];

function findingsOf(logged: readonly Logged[], hasDisks = true, isLate = false) {
  const faults = logged.map(([kind, device, hoursAgo = 5, vmid]): Fault => {
    const time = NOW - hoursAgo * HOUR;
    return { kind, device, vmid, count: 1, occasions: 1, first: time, last: time };
  });
  const journal = new Map([['n1', { faults, disks: hasDisks ? DISKS : undefined, isLate }]]);
  return check.judge(factsOf({ journal }), checkContext(NOW * 1000, {})) ?? [];
}

function alarmsOf(...given: Parameters<typeof findingsOf>): readonly string[] {
  return findingsOf(...given).flatMap(({ on, severity }) => (severity === 'info' ? [] : on.name));
}

test.each<[string, readonly Logged[], readonly string[]]>([
  ['a kill by the host', [['host-oom', undefined, 3, 100]], ['100']],
  ['a container at its own limit', [['limit-oom', undefined, 3, 100]], []],
  ['a task that stalled', [['hang']], []],
  ['a disk in use', [['disk', 'sda']], ['n1 /dev/sda']],
  ['a disk that nothing uses', [['disk', 'sdd']], []],
  [
    'a USB stick that was pulled',
    [
      ['disk', 'sde'],
      ['file-system', 'sde'],
    ],
    [],
  ],
  ['a USB stick that was pulled and is back', [['disk', 'sdb']], []],
  [
    'a disk that dropped out from under a mounted volume',
    [
      ['disk', 'sde'],
      ['file-system', 'dm-9'],
    ],
    ['n1 /dev/sde'],
  ],
  [
    'a disk that dropped out of a ZFS pool',
    [
      ['disk', 'sde'],
      ['disk', 'tank'],
    ],
    ['n1 /dev/sde'],
  ],
  [
    'a stick that was pulled while an idle volume failed to read',
    [
      ['disk', 'sde'],
      ['disk', 'dm-9'],
      ['disk', 'zd16'],
    ],
    [],
  ],
  [
    'a damaged file system, and at the same time errors of a disk that nothing uses',
    [
      ['disk', 'sdd'],
      ['file-system', 'dm-1'],
    ],
    ['n1 dm-1'],
  ],
  ['a USB disk with a Linux file system', [['disk', 'sdc']], ['n1 /dev/sdc']],
  [
    'a SATA disk that dropped out',
    [
      ['disk', 'ata3'],
      ['disk', 'sde'],
    ],
    ['n1 /dev/sde'],
  ],
  [
    'an NVMe disk that dropped out',
    [
      ['disk', 'nvme1'],
      ['disk', 'nvme1n1'],
    ],
    ['n1 /dev/nvme1n1'],
  ],
  [
    'one disk, seen from four levels',
    [
      ['disk', 'nvme0'],
      ['disk', 'nvme0n1'],
      ['disk', 'dm-1'],
      ['file-system', 'dm-1'],
    ],
    ['n1 /dev/nvme0n1'],
  ],
  ['a full thin pool and its volumes', [['pool-full'], ['disk', 'dm-7'], ['file-system', 'dm-8']], ['n1']],
  [
    'a damaged file system, hours after a stick was pulled',
    [
      ['disk', 'sde', 9],
      ['file-system', 'dm-8'],
    ],
    ['n1 dm-8'],
  ],
])('%s', (_, logged, alarms) => {
  expect(alarmsOf(logged)).toEqual(alarms);
});

test("if no time was left for the list of disks, only errors that can't be a stick's alarm", () => {
  expect(alarmsOf([['disk', 'sde']], false, true)).toEqual([]);
  expect(alarmsOf([['disk', 'nvme0n1']], false, true)).toEqual(['n1 /dev/nvme0n1']);
});

test("errors of a disk alarm if it isn't known whether it is in use", () => {
  expect(alarmsOf([['disk', 'sde']], false)).toEqual(['n1 /dev/sde']);
});

test.each<Logged>([
  ['disk', 'sda', 9],
  ['pool-full', undefined, 9],
])('later errors of a file system follow from the earlier fault: %s', (...earlier) => {
  const found = findingsOf([earlier, ['file-system', 'dm-8']]).map((finding) => ({ check, finding, severity: check.severity }));
  const later = found.find(({ finding }) => finding.on.object === 'dm-8') ?? expect.unreachable();
  expect(linksAmong(found)(later)).toEqual(found.filter((one) => one !== later));
});

test.each<[string, Logged, string, string, number]>([
  ['a ZFS pool that failed with it', ['disk', 'tank'], 'PVE-D03', 'tank', 1],
  ['a ZFS pool that is still online', ['disk', 'tank'], 'PVE-D10', 'tank', 1],
  ['a volume group, if a volume failed with it', ['file-system', 'dm-9'], 'PVE-D13', 'vg', 1],
  ['another pool', ['disk', 'tank'], 'PVE-D03', 'rpool', 0],
  ['a pool that failed hours later', ['disk', 'tank', 1], 'PVE-D03', 'tank', 0],
])('a disk that is no longer listed, and %s', (_, logged, id, name, links) => {
  const [finding = expect.unreachable()] = findingsOf([['failed-write', 'sde'], ['disk', 'ata2'], logged]);
  const pool = { check: healthChecks.find((each) => each.id === id), finding: { on: onPart('n1', name) } };
  expect(linksAmong([pool])({ check, finding, severity: 'warning' })).toHaveLength(links);
});

test('another kill is another finding, and further errors of a disk are not', () => {
  const keysAt = (hoursAgo: number) =>
    findingsOf([
      ['disk', 'sda', hoursAgo],
      ['host-oom', undefined, hoursAgo, 100],
    ]).map(({ fault }) => fault);
  const [[disk, kill], [diskLater, killLater]] = [keysAt(20), keysAt(2)];
  expect(diskLater).toBe(disk);
  expect(killLater).not.toBe(kill);
});

test.each([
  ['a kill by the host since its start', ['host-oom', undefined, 3, 100], 1],
  ['a kill before its start', ['host-oom', undefined, 12, 100], 0],
  ["another guest's kill", ['host-oom', undefined, 3, 101], 0],
  ['a kill at its own limit', ['limit-oom', undefined, 3, 100], 0],
] as const)('the causes of a guest that is down, with %s', (_, logged, causes) => {
  const down = healthChecks.find(({ id }) => id === 'PVE-G37') ?? expect.unreachable();
  const lastStarts = [
    { guest: guest(100, { status: 'stopped' }), task: task('qmstart', { start: NOW - 10 * HOUR }), why: undefined },
  ];
  const [finding = expect.unreachable()] =
    down.judge(factsOf({ lastStarts, details: new Map() }), checkContext(NOW * 1000, {})) ?? [];
  const kills = findingsOf([logged]).map((kill) => ({ check, finding: kill, severity: check.severity }));
  expect(linksAmong(kills)({ check: down, finding, severity: down.severity })).toHaveLength(causes);
});

test('bad sectors are left to the check of SMART', () => {
  expect(findingsOf([['bad-sectors', 'sda']])).toEqual([]);
});

test('a disk that a RAID has disabled is a warning that names the RAID, even if the node no longer lists the disk', () => {
  const { faults } = digestOfRows([[500, 'kernel: md/raid1:md7: Disk failure on sdq2, disabling device.']]);
  const findings = check.judge(factsOf({ journal: new Map([['n1', { faults, disks: DISKS }]]) }), checkContext(NOW * 1000, {}));
  expect(findings).toMatchObject([{ on: { name: 'n1 /dev/sdq' }, evidence: expect.stringContaining('md7') }]);
  expect(findings?.[0]?.severity).toBeUndefined();
});

test.each([
  ['sda', true],
  ['ata4', true],
  ['dm-6', false],
  ['rbd0', false],
])('only what has a cable is advised to check it: %s', (device, hasCable) => {
  expect(findingsOf([['failed-write', device]]).map(({ remark }) => String(remark).includes('cable'))).toEqual([hasCable]);
});

test("HA's watchdog is left to the finding about the boot", () => {
  expect(findingsOf([['watchdog']])).toEqual([]);
});

const logged = (hoursAgo: number, ...lines: readonly string[]) =>
  lines.map((line, at): Row => [hoursAgo * HOUR - at, `kernel: ${line}`]);
const RESET = 'ata4: hard resetting link';
const READ = 'ata4.00: failed command: READ FPDMA QUEUED';
const WRITE = 'ata4.00: failed command: WRITE FPDMA QUEUED';
const lostWrite = (device: string) => `I/O error, dev ${device}, sector 4096 op 0x1:(WRITE) flags 0x800 phys_seg 1 prio class 2`;
const usbReset = (device: string) => `sd 6:0:0:0: [${device}] tag#3 uas_eh_abort_handler 0 uas-tag 1 inflight: CMD IN`;
const atEach = (hours: readonly number[], ...lines: readonly string[]) => hours.flatMap((ago) => logged(ago, ...lines));

test.each<[string, readonly Row[], readonly string[]]>([
  ['a link that resets under reads, twice', atEach([6, 2], READ, RESET), ['n1 ata4']],
  ['a link that keeps resetting', atEach([9, 6, 2], RESET), ['n1 ata4']],
  ['a storm of resets', logged(2, ...Array.from({ length: 12 }, () => RESET)), ['n1 ata4']],
  ['a link that resets once', logged(2, WRITE, WRITE, READ, RESET), []],
  ['a link that resets at each of three boots', atEach([9, 6, 2], 'Linux version 6.14.8-2-pve', READ, RESET), []],
  ['a disk that is swapped', atEach([3, 2], RESET, RESET, RESET), []],
  ['the link of a disk that nothing uses', atEach([9, 6, 2], WRITE, RESET, lostWrite('sdd')), []],
  ['the link of a disk in use', atEach([9, 6, 2], WRITE, RESET, lostWrite('sda')), ['n1 /dev/sda']],
  ['a USB disk in use that keeps resetting', atEach([9, 6, 2], usbReset('sdc')), ['n1 /dev/sdc']],
  ['a USB disk in use that resets once', logged(2, ...Array.from({ length: 12 }, () => usbReset('sdc'))), []],
  ['writes that a SATA disk refuses', logged(2, WRITE, WRITE), ['n1 ata4']],
  ['lost writes to a volume', logged(2, 'Buffer I/O error on dev dm-6, logical block 7, lost async page write'), ['n1 dm-6']],
  ['writes to a disk that has gone offline', logged(2, lostWrite('sda').replace('I/O', 'device offline')), ['n1 /dev/sda']],
  ['a stick that goes offline during a write', logged(2, lostWrite('sde').replace('I/O', 'device offline')), []],
  ['writes that a thin LUN refuses', logged(2, lostWrite('sda').replace('I/O', 'critical space allocation')), ['n1 /dev/sda']],
  ['data that ext4 could not write', logged(2, 'Buffer I/O error on device dm-6, logical block 7'), ['n1 dm-6']],
  ['data that XFS could not write', logged(2, 'dm-6: writeback error on inode 133, offset 0, sector 1920'), ['n1 dm-6']],
  ['a member that a RAID leaves out at boot', logged(2, 'md: kicking non-fresh sda2 from array!'), ['n1 /dev/sda']],
  ['a stick that is pulled during a write', logged(2, lostWrite('sde')), []],
  ['an empty optical drive', atEach([9, 6, 2], lostWrite('sr0')), []],
  ['a loop device that is detached', logged(2, 'I/O error, dev loop0, sector 0 op 0x1:(WRITE) flags 0x800'), []],
  ['a RAID that is stopped', logged(2, 'md7: detected capacity change from 4096 to 0', 'md: md7 stopped.'), []],
])('%s', (_, rows, alarms) => {
  const journal = new Map([['n1', { faults: digestOfRows(rows).faults, disks: DISKS }]]);
  const findings = check.judge(factsOf({ journal }), checkContext(NOW * 1000, {})) ?? [];
  expect(findings.filter(({ severity }) => severity !== 'info').map(({ on }) => on.name)).toEqual(alarms);
});
