import { describe, expect, test } from 'vitest';
import { digestOfRows, NOW, type Row } from '../../../test/support/digest.ts';
import { factsOf } from '../../../test/support/health-facts.ts';
import { applyEntries, NO_OBJECTS } from '../../findings/accepting.ts';
import { type CheckFinding, checkContext } from '../../findings/check.ts';
import { currentFindingsOf } from '../../findings/current-findings.ts';
import { parseDisks } from '../../pve/nodes/read-disks.ts';
import { findNews, hasNews } from '../../report/compare/news.ts';
import type { SavedRun } from '../../report/runs.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';
import { journalChecks } from './checks.ts';
import { watchOf } from './journal-states.ts';

const [check = expect.unreachable()] = journalChecks;
const disks = parseDisks(
  [
    ...['sda', 'sdb'].map((name) => ({ devpath: `/dev/${name}`, type: 'hdd', used: 'ext4' })),
    { devpath: '/dev/sdu', type: 'usb', used: 'vfat' },
  ],
  false,
);
const [A, B] = ['0a1b2c3d-0000-4000-8000-00000000000a', '0a1b2c3d-0000-4000-8000-00000000000b'];

const BOOT = 'Linux version 6.14.8-2-pve';
const LOST = 'md/raid1:md0: Disk failure on sdb1, disabling device.';
const HALF = 'md/raid1:md0: active with 1 out of 2 mirrors';
const WHOLE = 'md/raid1:md0: active with 2 out of 2 mirrors';
const REBUILT = 'md: md0: recovery done.';
const readOnly = (device: string) => `EXT4-fs (${device}): Remounting filesystem read-only`;
const mounted = (device: string, uuid = A, mode = 'r/w') =>
  `EXT4-fs (${device}): mounted filesystem ${uuid} ${mode} with ordered data mode.`;
const unmounted = (device: string) => `EXT4-fs (${device}): unmounting filesystem ${A}.`;
const pool = (mode: string, minor = 4) => `device-mapper: thin: 252:${minor}: switching pool to ${mode} mode`;
const ACTIVATED = 'dmeventd[7]: Monitoring thin pool pve-data-tpool.';
const btrfs = (level: string, text: string) => `BTRFS ${level} (device sda): ${text}`;
const BTRFS_MOUNT = [
  btrfs('info', `first mount of filesystem ${A}`),
  btrfs('info', 'using crc32c (crc32c-intel) checksum algorithm'),
];
const BTRFS_MISSING = btrfs('warning', `devid 2 uuid ${B} is missing`);
const PULLED = ['EXT4-fs (sdc): shut down requested (2)', 'Aborting journal on device sdc-8.'];
const STILL_READ =
  'EXT4-fs warning (device sdc): htree_dirblock_to_tree:1083: inode #2: lblock 0: comm ls: error -5 reading directory block';

/** Lines that are logged together. */
type Step = string | readonly string[];

function rowsAt(ago: number, step: Step): readonly Row[] {
  return [step].flat().map((line, at) => [ago - at / 10, /^\w+\[/.test(line) ? line : `kernel: ${line}`]);
}

function foundIn(journal: Pick<ReturnType<typeof digestOfRows>, 'faults' | 'histories'>, now = NOW): readonly CheckFinding[] {
  const findings =
    check.judge(factsOf({ journal: new Map([['n1', { ...journal, disks }]]) }), checkContext(now * 1000, {})) ?? [];
  return findings.map((finding) => ({ check, finding, severity: finding.severity ?? check.severity }));
}

/** The steps are an hour apart, and the last one was an hour ago. */
function foundAfter(steps: readonly Step[]): readonly CheckFinding[] {
  return foundIn(digestOfRows(steps.flatMap((step, at) => rowsAt((steps.length - at) * HOUR, step))));
}

test.each<[string, readonly Step[], readonly string[]]>([
  ['a mirror loses a member', [LOST], ['md0 raid-degraded']],
  ['a mirror starts without one', [BOOT, HALF], ['md0 raid-degraded']],
  ['it was whole at the boot before', [BOOT, WHOLE, BOOT, HALF], ['md0 raid-degraded']],
  ['it is whole at the next boot', [BOOT, HALF, BOOT, WHOLE], []],
  ['another array is whole', [HALF, WHOLE.replace('md0', 'md1')], ['md0 raid-degraded']],
  ['RAID 10', ['md/raid10:md2: active with 3 out of 4 devices'], ['md2 raid-degraded']],
  ['RAID 6', ['md/raid:md3: raid level 6 active with 10 out of 12 devices, algorithm 2'], ['md3 raid-degraded']],
  ['a whole RAID 6', ['md/raid:md3: raid level 6 active with 12 out of 12 devices, algorithm 2'], []],
  [
    'one of two members is rebuilt',
    ['md/raid:md0: raid level 6 active with 4 out of 6 devices', REBUILT],
    ['md0 raid-degraded?'],
  ],
  ['only mdadm says so', ['mdadm[9]: mdadm: DegradedArray event detected on md device /dev/md/0'], ['md0 raid-degraded']],
  ['mdadm has another name', [HALF, 'mdadm[9]: DegradedArray event detected on md device /dev/md/data'], ['md0 raid-degraded']],
  ['it is rebuilt', [LOST, 'md: recovery of RAID array md0', REBUILT], []],
  [
    'its rebuild is interrupted',
    [LOST, 'md: recovery of RAID array md0', 'md: md0: recovery interrupted.'],
    ['md0 raid-degraded'],
  ],
  ['a check is no rebuild', [LOST, 'md: data-check of RAID array md0', 'md: md0: data-check done.'], ['md0 raid-degraded']],
  ['a routine check', ['md: check of RAID array md0', 'md: md0: check done.'], []],
  ['a member is replaced while it works', [[REBUILT, LOST]], []],
  ['RAID 0', ['md/raid0md1: Disk failure on sdb detected, failing array.'], ['md1 raid-failed']],
  ['RAID 5 loses two', [LOST, 'md/raid:md0: Cannot continue operation (2/3 failed).'], ['md0 raid-failed']],
  [
    'a failed array has nothing to recover',
    [['md/raid:md0: Cannot continue operation (2/4 failed).', REBUILT]],
    ['md0 raid-failed'],
  ],
  ['one member drops out twice before it is rebuilt', [LOST, 'md: recovery of RAID array md0', LOST, REBUILT], []],
  ['two members drop out, and one is rebuilt', [LOST, LOST.replace('sdb1', 'sda1'), REBUILT], ['md0 raid-degraded?']],
  ["another program uses the kernel's words", [LOST, `smartd[9]: ${REBUILT}`], ['md0 raid-degraded']],
  ['ext4 goes read-only', [readOnly('sda3')], ['file system sda3 read-only']],
  ['a reboot alone', [readOnly('sda3'), BOOT], ['file system sda3 read-only?']],
  ['it is mounted again', [readOnly('sda3'), unmounted('sda3'), mounted('sda3')], []],
  ['it is mounted read-only', [readOnly('sda3'), unmounted('sda3'), mounted('sda3', A, 'ro')], ['file system sda3 read-only?']],
  [
    'it is mounted unchecked',
    [readOnly('sda3'), ['EXT4-fs (sda3): warning: mounting fs with errors, running e2fsck is recommended', mounted('sda3')]],
    ['file system sda3 read-only?'],
  ],
  ['another partition is mounted', [mounted('sda3'), readOnly('sda3'), mounted('sda4', B)], ['file system sda3 read-only']],
  ['its name passes to another', [readOnly('dm-7'), unmounted('dm-7'), mounted('dm-7', B)], ['dm-7 read-only?']],
  ['it comes back under another name', [readOnly('dm-7'), unmounted('dm-7'), mounted('dm-9')], []],
  ['a mount that is read-only on purpose', [mounted('sda3', A, 'ro'), `EXT4-fs (sdb1): re-mounted ${B} ro.`], []],
  ["a container's image", [readOnly('loop0')], []],
  [
    'XFS shuts down',
    ['XFS (sdb1): Metadata I/O Error (0x1) detected at xfs_x+0x1/0x2 (a.c:1).  Shutting down filesystem.'],
    ['file system sdb1 read-only'],
  ],
  [
    'XFS is mounted again',
    ['XFS (sdb1): Filesystem has been shut down due to log error (0x2).', 'XFS (sdb1): Ending clean mount'],
    [],
  ],
  ['btrfs is forced read-only', ['BTRFS info (device sda: state EA): forced readonly'], ['file system sda read-only']],
  ['btrfs is mounted degraded', [[...BTRFS_MOUNT, BTRFS_MISSING]], ['file system sda missing-member']],
  ['btrfs merely may be', [[...BTRFS_MOUNT, btrfs('info', 'allowing degraded mounts')]], []],
  [
    'its member is replaced',
    [BTRFS_MISSING, btrfs('info', 'dev_replace from <missing disk> (devid 2) to /dev/sdb finished')],
    [],
  ],
  ['a pulled disk is still being read', [PULLED, STILL_READ], ['file system sdc read-only']],
  ['a stick is pulled', [PULLED], []],
  ['another stick takes its name', [[readOnly('sdu1'), unmounted('sdu1')]], []],
  ['a USB disk goes read-only', [readOnly('sdu1')], ['file system sdu1 read-only']],
  ['it is unmounted an hour later', [readOnly('sdu1'), unmounted('sdu1')], ['file system sdu1 read-only?']],
  ['one read fails on a disk that is there', [STILL_READ.replace('sdc', 'sda')], []],
  ['an NVMe disk drops out', [readOnly('nvme1n1p1')], ['file system nvme1n1p1 read-only']],
  ['a thin pool goes read-only', [pool('read-only'), pool('write', 9)], ['thin pool 252:4 pool-read-only']],
  ['it fails', [pool('read-only'), pool('fail')], ['thin pool 252:4 pool-failed']],
  ['a pool is activated afterwards', [pool('fail'), ACTIVATED], ['thin pool 252:4 pool-failed?']],
  ['a pool was activated before', [ACTIVATED, pool('fail')], ['thin pool 252:4 pool-failed']],
  ["a pool's activation says nothing of an array", [LOST, ACTIVATED], ['md0 raid-degraded']],
  ['its metadata is extended', [pool('read-only'), pool('write')], []],
])('%s', (_, steps, expected) => {
  const states = foundAfter(steps).flatMap(({ finding: { on, fault, state } }) =>
    state === undefined ? [] : `${on.object} ${fault}${state.knownUntil < NOW ? '?' : ''}`,
  );
  expect(states).toEqual(expected);
});

test('btrfs blames the member that a line names, and otherwise no disk', () => {
  const objectsAfter = (text: string) => foundAfter([btrfs('error', text)]).map(({ finding }) => finding.on.object);
  expect(objectsAfter('bdev /dev/sdb errs: wr 1, rd 0, flush 0, corrupt 0, gen 0')).toEqual(['/dev/sdb']);
  expect(objectsAfter('parent transid verify failed on 4096 wanted 7 found 5')).toEqual(['file system sda']);
});

test("the disk that a failed array has dropped gets the array's advice", () => {
  const [array, disk] = foundAfter(['md/raid0md1: Disk failure on sdb detected, failing array.']).map(({ finding }) => finding);
  expect(disk).toMatchObject({ on: { object: '/dev/sdb' }, remark: array?.remark });
});

test("an array that is being rebuilt doesn't get the advice to add a member", () => {
  const adviceAfter = (...steps: Step[]) => foundAfter(steps)[0]?.finding.remark;
  expect(adviceAfter(HALF, 'md: recovery of RAID array md0')).not.toBe(adviceAfter(HALF));
});

test.each([
  ["a file system's errors, by its disk's name", 'EXT4-fs error (device sda3): bad inode', 'n1 /dev/sda', []],
  ["a btrfs member's errors, by the file system's name", btrfs('error', 'bdev /dev/sdb errs: wr 1'), 'n1 /dev/sda', []],
  ["a disk's errors, but not the state that it didn't show", LOST, 'n1 /dev/sdb', ['raid-degraded']],
])('an entry of an earlier release accepts %s', (_, line, on, stillOpen) => {
  const entry = { id: check.id, on, fault: 'errors', exact: true, reason: '' };
  const { open, accepted } = applyEntries(foundAfter([line]), [entry], NO_OBJECTS, NOW);
  expect(accepted).toHaveLength(1);
  expect(open.map(({ finding }) => finding.fault)).toEqual(stillOpen);
});

describe('a report on each of several mornings', () => {
  const FINDING = { check: check.id, severity: 'warning', what: '', label: '', node: 'n1' } as const;
  /** The report of another release. */
  const EARLIER = {
    asOf: NOW + 0.6 * DAY,
    release: '1',
    findings: [],
    checksRun: [check.id],
    carried: [],
    mainDataGaps: [],
    unreadablePlaces: [],
    missingPrivileges: [],
  };

  /** @param diary what is logged, by its day */
  function mornings(
    diary: readonly (readonly [day: number, step: Step])[],
    days: readonly number[],
    first?: SavedRun,
  ): readonly string[] {
    let previous = first;
    return days.map((day) => {
      const asOf = NOW + day * DAY;
      const read = diary.filter(([at]) => at <= day && at > day - 1.5);
      const rows = [...rowsAt(1.5 * DAY, 'eno1: renamed'), ...read.flatMap(([at, step]) => rowsAt((day - at) * DAY, step))];
      const digest = digestOfRows(rows, asOf);
      const judged = foundIn(digest, asOf).map((found) => ({ ...found, priority: 0, causes: [] }));
      const run = {
        ...{
          asOf,
          release: '2',
          checksRun: [check.id],
          carried: [],
          mainDataGaps: [],
          unreadablePlaces: [],
          missingPrivileges: [],
        },
        findings: currentFindingsOf({ findings: judged, accepted: [] }),
        factValues: [{ checks: [check.id], objects: [] }],
        watches: [watchOf('n1', { ...digest, disks })],
      };
      const news = findNews(run, { previous, remindAfter: DAY }, { checks: [check], nodeOf: () => 'n1' });
      previous = news.saved;
      const change = news.comparison?.changes.find(({ finding }) => finding.knownUntil !== undefined)?.kind;
      const isOpen = news.saved.findings.some(({ knownUntil }) => knownUntil !== undefined);
      return `${change ?? (isOpen ? 'open' : 'none')}${news.comparison && hasNews(news) ? '!' : ''}`;
    });
  }

  test('keeps a state open until a line ends it, and takes its return for a new fault', () => {
    const diary = [
      [0.5, LOST],
      [4.5, REBUILT],
      [6.5, LOST],
    ] as const;
    expect(mornings(diary, [0, 1, 2, 3, 4, 5, 6, 7])).toEqual([
      'none',
      'new!',
      'open',
      'open',
      'open',
      'resolved!',
      'none',
      'new!',
    ]);
  });

  test('tells of a state that ended and began again overnight', () => {
    expect(
      mornings(
        [
          [0.5, HALF],
          [1.2, REBUILT],
          [1.4, HALF],
        ],
        [1, 2],
      ),
    ).toEqual(['open', 'new!']);
  });

  test('says nothing new when a boot logs the state again', () => {
    expect(
      mornings(
        [
          [0.5, LOST],
          [3.5, [BOOT, HALF]],
        ],
        [1, 2, 3, 4],
      ),
    ).toEqual(['open', 'open', 'open', 'open']);
  });

  test("can't check it after a gap, until a line shows it healthy", () => {
    expect(
      mornings(
        [
          [0.5, LOST],
          [6.5, [BOOT, WHOLE]],
        ],
        [1, 5, 6, 7],
      ),
    ).toEqual(['open', 'unchecked', 'unchecked', 'resolved!']);
  });

  test('drops a state that a worse one has replaced', () => {
    const diary = [
      [0.5, pool('read-only')],
      [2.5, pool('fail')],
      [3.5, pool('write')],
    ] as const;
    expect(mornings(diary, [1, 2, 3, 4, 5])).toEqual(['open', 'open', 'new!', 'resolved!', 'none']);
    expect(mornings(diary.slice(0, 2), [1, 2, 3, 4])).toEqual(['open', 'open', 'new!', 'open']);
  });

  test("can't check it after a reboot", () => {
    expect(
      mornings(
        [
          [0.5, pool('read-only')],
          [2.5, BOOT],
        ],
        [1, 2, 3, 4, 5],
      ),
    ).toEqual(['open', 'open', 'unchecked', 'unchecked', 'unchecked']);
  });

  test.each([
    [pool('fail'), ACTIVATED],
    [readOnly('sda3'), unmounted('sda3')],
  ])("can't check it once its device may have been stopped: %s", (begins, stops) => {
    expect(
      mornings(
        [
          [0.5, begins],
          [2.5, stops],
        ],
        [1, 2, 3, 4, 5],
      ),
    ).toEqual(['open', 'open', 'unchecked', 'unchecked', 'unchecked']);
  });

  test("isn't resolved by a line from before it was last seen", () => {
    const earlier = {
      ...EARLIER,
      release: '2',
      findings: [{ ...FINDING, on: 'n1 md0', fault: 'raid-degraded', knownUntil: NOW + 0.6 * DAY }],
    };
    expect(mornings([[0.5, WHOLE]], [1], earlier)).toEqual(['unchecked']);
  });

  test("doesn't call a state new that a boot logs again after an upgrade", () => {
    expect(mornings([[0.8, [BOOT, HALF]]], [1], EARLIER)).toEqual(['first_seen!']);
    expect(mornings([[0.8, LOST]], [1], EARLIER)).toEqual(['new!']);
  });

  test.each([
    [LOST, 'n1 /dev/sdb', 'errors'],
    [readOnly('sda3'), 'n1 /dev/sda', 'errors'],
    [pool('read-only'), 'n1', 'pool-full'],
  ])("doesn't call a state new that an earlier release overlooked: %s", (line, on, fault) => {
    const earlier = { ...EARLIER, findings: [{ ...FINDING, on, fault }] };
    expect(mornings([[0.5, line]], [1], earlier)).toEqual(['first_seen!']);
  });
});
