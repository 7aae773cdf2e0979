/** Troubles of disks and pools, as check_health and list_node_disks see them. The two must agree. */
import { hardDisk, nvmeDisk, sataDisk, vdev, zfsPool } from 'fake-proxmox/world/disk-shapes.ts';
import type { NodeDisks } from 'fake-proxmox/world/types.ts';
import fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { worldOf } from '../../../test/support/demo-world.ts';
import { type Harness, openHarness } from '../../../test/support/harness.ts';
import { factsOf, NOW } from '../../../test/support/health-facts.ts';
import { NO_GAPS } from '../../api/reading.ts';
import { checkContext } from '../../findings/check.ts';
import { parseDisks } from '../../pve/nodes/read-disks.ts';
import { parseSmart } from '../../pve/nodes/read-smart.ts';
import { parseZfsDetail, parseZfsPools } from '../../pve/nodes/read-zfs.ts';
import { diskLines, type IsOver } from '../../tools/nodes/disk-headline.ts';
import { healthChecks } from '../all-checks.ts';

/** Opens a single node that has only the given disks and pools. */
async function nodeWith(given: Partial<NodeDisks>): Promise<Harness> {
  const h = await openHarness({ nodes: 1, guests: 1 });
  onTestFinished(() => h.close());
  worldOf(h.demo).disks = () => ({ disks: [], lvm: { children: [] }, lvmthin: [], zfs: [], directories: [], ...given });
  return h;
}

const mirror = (first = {}) => vdev('mirror-0', {}, vdev('/dev/sda1', first), vdev('/dev/sdb1'));
const wdBlue = (wearout: number, raw: string) =>
  sataDisk([[230, 'Media_Wearout_Indicator', raw, wearout]], { model: 'WDC_WDS200T2B0A', type: 'ssd', wearout });
const withSpare = (left: number, limit: number) => ({
  ...nvmeDisk(),
  smart: { health: 'PASSED', type: 'text', text: `Available Spare: ${left}%\nAvailable Spare Threshold: ${limit}%` },
});
const group = (...devices: string[]) => ({ children: [{ name: 'vg', children: devices.map((name) => ({ name })) }] });

/** Each row: the trouble, its findings, and the headline of list_node_disks. */
test.each<[string, Partial<NodeDisks>, string[], string?]>([
  ['healthy disks', { disks: [sataDisk([[5, 'Reallocated_Sector_Ct', '0']]), nvmeDisk()], zfs: [zfsPool([mirror()])] }, []],
  [
    'unreadable sectors',
    { disks: [sataDisk([[197, 'Current_Pending_Sector', '624']])] },
    ['D06 critical'],
    '/dev/sda on pve1 has SMART errors',
  ],
  ['a bridge that reports no spare blocks', { disks: [withSpare(0, 0)] }, []],
  ['all spare blocks left, with a threshold of 100%', { disks: [withSpare(100, 100)] }, []],
  ['spare blocks running out', { disks: [withSpare(4, 10)] }, ['D06 critical'], '/dev/nvme0n1 on pve1 has SMART errors'],
  ['one reallocated sector', { disks: [sataDisk([[5, 'Reallocated_Sector_Ct', '1']])] }, ['D06 info']],
  [
    'the phantom sector of an MX500',
    { disks: [sataDisk([[197, 'Current_Pending_Sector', '1']], { model: 'CT500MX500SSD1' })] },
    [],
  ],
  [
    'an attribute failing now',
    { disks: [sataDisk([[184, 'End-to-End_Error', '14', 86, 'NOW']])] },
    ['D06 warning'],
    '/dev/sda on pve1 has SMART errors',
  ],
  ['a disk that was hot once', { disks: [sataDisk([[190, 'Airflow_Temperature_Cel', '36', 64, 'Past']])] }, []],
  ['a hard disk at 60 degrees', { disks: [hardDisk(60)] }, ['D07 warning'], '/dev/sda on pve1 is too hot'],
  ['a hot hard disk in a USB case', { disks: [hardDisk(68, { type: 'usb' })] }, ['D07 warning'], '/dev/sda on pve1 is too hot'],
  ['a hard disk at 59 degrees', { disks: [hardDisk(59)] }, []],
  ['a hard disk whose raw temperature is packed', { disks: [hardDisk(214_749_216_823)] }, []],
  [
    'a hot hard disk with one packed temperature and one plain',
    {
      disks: [
        sataDisk([
          [190, 'Airflow_Temperature_Cel', '66'],
          [194, 'Temperature_Celsius', '214749216834'],
        ]),
      ],
    },
    ['D07 warning'],
    '/dev/sda on pve1 is too hot',
  ],
  [
    'an SSD that its USB case passes off as a hard disk',
    { disks: [sataDisk([[194, 'Temperature_Celsius', '64']], { rpm: 0 })] },
    [],
  ],
  ['a hard disk whose temperature is a filler', { disks: [hardDisk(100)] }, []],
  ['an SSD at 64 degrees', { disks: [hardDisk(64, { type: 'ssd' })] }, []],
  ['a disk in a USB case that reports wear', { disks: [hardDisk(64, { type: 'usb', wearout: 97 })] }, []],
  ['a disk in a USB case without moving parts', { disks: [sataDisk([[194, 'Temperature_Celsius', '64']], { type: 'usb' })] }, []],
  ['a hot NVMe disk', { disks: [nvmeDisk({ warning: 2, celsius: 84 })] }, ['D07 warning'], '/dev/nvme0n1 on pve1 is too hot'],
  ['a read-only NVMe disk', { disks: [nvmeDisk({ warning: 8 })] }, ['D01 critical'], '/dev/nvme0n1 on pve1 is failing'],
  [
    'a disk past its endurance',
    { disks: [nvmeDisk({ percentUsed: 112 })] },
    ['D02 critical'],
    '/dev/nvme0n1 on pve1 is 100% worn',
  ],
  ['a new WD Blue', { disks: [wdBlue(1, '0x012200140122')] }, []],
  ['a worn WD Blue', { disks: [wdBlue(97, '0x612200146122')] }, ['D02 critical'], '/dev/sda on pve1 is 97% worn'],
  [
    'wear figures that contradict each other',
    { disks: [sataDisk([[231, 'SSD_Life_Left', '99', 1]], { wearout: 1 })] },
    ['D08 info'],
  ],
  [
    'wear figures that agree',
    { disks: [sataDisk([[231, 'SSD_Life_Left', '1', 1]], { wearout: 1 })] },
    ['D02 critical'],
    '/dev/sda on pve1 is 99% worn',
  ],
  ['SMART switched off', { disks: [sataDisk([], { health: 'SMART Disabled' })] }, ['D08 info']],
  ['a USB enclosure', { disks: [sataDisk([], { health: 'UNKNOWN!', type: 'usb' })] }, ['D08 info']],
  [
    'a bad cable',
    { disks: [sataDisk([[199, 'UDMA_CRC_Error_Count', '4312']])], zfs: [zfsPool([mirror({ write: 31 })])] },
    ['D06 warning', 'D10 warning'],
    'ZFS pool tank on pve1 has faults on /dev/sda1',
  ],
  [
    'data errors in an ONLINE pool',
    { zfs: [zfsPool([mirror({ cksum: 4 })], { errors: "2 data errors, use '-v' for a list" })] },
    ['D09 critical'],
    'ZFS pool tank on pve1 has data errors and has faults on /dev/sda1',
  ],
  [
    'a lost cache device',
    { zfs: [zfsPool([mirror()], {}, { cache: [vdev('/dev/sdc1', { state: 'UNAVAIL' })] })] },
    ['D10 warning'],
    'ZFS pool tank on pve1 has faults on /dev/sdc1',
  ],
  [
    'an idle spare and a single log',
    { zfs: [zfsPool([mirror()], {}, { logs: [vdev('a')], spares: [vdev('b', { state: 'AVAIL' })] })] },
    [],
  ],
  [
    'a disk added beside a mirror',
    { zfs: [zfsPool([mirror(), vdev('/dev/sdc1')])] },
    ['D12 critical'],
    'ZFS pool tank on pve1 has no redundancy on /dev/sdc1',
  ],
  [
    'a single special device',
    { zfs: [zfsPool([mirror()], {}, { special: [vdev('a')] })] },
    ['D12 critical'],
    'ZFS pool tank on pve1 has no redundancy on a',
  ],
  ['a stripe on purpose', { zfs: [zfsPool([vdev('a'), vdev('b')])] }, []],
  ['a scrub that is running', { zfs: [zfsPool([mirror()], { scan: 'scrub in progress since Mon Nov 30 11:00:00 2026' })] }, []],
  [
    'a volume group without one disk',
    { lvm: group('/dev/sdc', '[unknown]') },
    ['D13 critical'],
    'Volume group vg on pve1 has lost a disk',
  ],
])('%s', async (_, given, findings, trouble) => {
  const h = await nodeWith(given);
  const { structured } = await h.call('check_health', { area: 'disks' }, { form: 'structured' });
  const rows = (structured?.['findings'] ?? []) as { id: string; severity: string }[];
  expect(rows.map(({ id, severity }) => `${id.slice(4)} ${severity}`).sort()).toEqual(findings);
  const listed = await h.call('list_node_disks', { node: 'pve1', health: true }, { form: 'structured' });
  expect(/^(.* on pve1 [^.]*)\./.exec(String(listed.structured?.['summary']))?.[1]).toBe(trouble);
});

test('the headline of list_node_disks names a trouble exactly if check_health has a warning or worse', () => {
  const mostly = <T>(usual: T, ...others: T[]) =>
    fc.oneof({ weight: 6, arbitrary: fc.constant(usual) }, fc.constantFrom(...others));
  const sata = fc
    .tuple(
      fc.constantFrom('Reallocated_Sector_Ct', 'Current_Pending_Sector', 'CRC_Error_Count'),
      mostly(0, 1, 7, 900),
      mostly('PASSED', 'FAILED!', 'UNKNOWN'),
    )
    .map(([name, count, health]) => sataDisk([[5, name, `${count}`]], { health }));
  const nvme = fc
    .record({ warning: mostly(0, 2, 4, 6), percentUsed: mostly(9, 79, 81, 112), mediaErrors: mostly(0, 3) })
    .map(nvmeDisk);
  const pools = fc
    .tuple(
      mostly({}, { cksum: 2 }, { state: 'FAULTED' }),
      mostly([], [vdev('c')]),
      mostly({}, { state: 'DEGRADED' }, { errors: '1 data errors' }),
    )
    .map(([first, more, fields]) => zfsPool([mirror(first), ...more], fields));
  const by = checkContext(NOW * 1000, {});
  const isOver: IsOver = (share, limit): share is number => share !== undefined && share * 100 >= by.threshold(limit);
  fc.assert(
    fc.property(fc.tuple(sata, nvme), pools, (given, { row, detail }) => {
      const disks = given.flatMap((one) => parseDisks([one], true).map((disk) => ({ ...disk, smart: parseSmart(one.smart) })));
      const zfs = parseZfsPools([row]).map((pool) => ({ ...pool, detail: parseZfsDetail(detail) }));
      const facts = factsOf({
        disks: new Map([['n1', disks]]),
        smart: new Map([['n1', disks]]),
        zfsPools: new Map([['n1', zfs]]),
      });
      const warned = healthChecks
        .filter(({ area }) => area === 'disks')
        .flatMap((check) => (check.judge(facts, by) ?? []).filter(({ severity = check.severity }) => severity !== 'info'));
      const part = {
        node: 'n1',
        asked: new Set(['disks', 'zfs']),
        disks,
        zfs,
        groups: undefined,
        thin: undefined,
        directories: undefined,
      };
      const { headline, subline } = diskLines([part], NO_GAPS, isOver, true, { configs: [], storages: [] });
      expect(!headline.startsWith('No problems')).toBe(warned.length > 0);
      for (const { on } of warned) expect(`${headline} ${subline}`).toContain(on.object);
    }),
    { seed: 25, numRuns: 300 },
  );
});

test.each([
  ["Make sure the affected devices are connected, then run 'zpool clear'.", true],
  ["Enable all features using 'zpool upgrade'.", false],
  ['Restore the file in question if possible.', false],
  ['Destroy and re-create the pool from a backup source.', false],
])('list_node_disks and the action "%s"', async (action, isShown) => {
  const expand = 'expansion of raidz1-0 in progress since Mon Nov 30 11:00:00 2026';
  const h = await nodeWith({ zfs: [zfsPool([mirror()], { action, expand })] });
  const { structured } = await h.call('list_node_disks', { node: 'pve1' }, { form: 'structured' });
  const [shown] = structured['zfs'];
  expect([shown.action, shown.expansion]).toEqual([isShown ? action : undefined, expand]);
});
