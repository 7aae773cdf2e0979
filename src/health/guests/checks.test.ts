/** Ordinary and deliberate set-ups of guests, each beside the accident that looks like it. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { findingsOf, gradesOf } from '../../../test/support/findings-of.ts';
import { openHarness } from '../../../test/support/harness.ts';
import {
  config,
  DAY,
  definition,
  detail,
  details,
  GIB,
  type GivenFacts,
  guest,
  iface,
  job,
  NOW,
  node,
  storage,
  task,
} from '../../../test/support/health-facts.ts';
import { tableOf } from '../../../test/support/read-answer.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';

type Raw = Readonly<Record<string, unknown>>;
const OFF = { status: 'stopped' };
const CT = { type: 'lxc' } as const;
const HOOK = { hookscript: 'local:snippets/hook.sh' };
const one = (raw: Raw, part: Partial<Guest> = {}) => ({ details: details(detail(guest(100, part), raw)) });
const two = (raw: Raw, first: Partial<Guest>, second: Partial<Guest>): GivenFacts => ({
  details: details(detail(guest(100, first), raw), detail(guest(101, second), raw)),
  peers: [],
  storages: [],
});
const state = (part: Partial<Guest>) => ({ guestStates: [guest(100, part)] });
const bridges = { networks: new Map([['n1', { interfaces: [iface('vmbr0', 'bridge')], pending: undefined }]]) };
const lostBridge = (raw: Raw, part: Partial<Guest>, jobs = [job('all')]) => ({
  ...one({ net0: 'virtio,bridge=vmbr7', ...raw }, part),
  ...bridges,
  sdn: { zones: [], vnets: [] },
  jobs,
});
const gpuTaken = (raw: Raw) => ({
  ...one({ hostpci0: '01:00', ...raw }, OFF),
  nodes: [node('n1')],
  takenDevices: new Map([[100, [{ device: { key: 'hostpci0', device: '01:00', mapping: undefined }, by: guest(101) }]]]),
});
const noVolumes = { volumes: { all: [], of: () => [], has: () => false } };
const filled = (percent: number, gib: number) => state({ ...CT, disk: (percent * gib * GIB) / 100, maxDisk: gib * GIB });
const sdnObject = (id: string, type: string, zone = '') => ({
  id,
  type,
  pending: 'applied' as const,
  changes: [],
  settings: new Map([['zone', zone]]),
});
const inZone = (type: string) => ({
  ...two({ net0: 'name=eth0,bridge=lab,ip=10.0.0.2/24' }, CT, { ...CT, node: 'n2' }),
  sdn: { zones: [sdnObject('z', type)], vnets: [sdnObject('lab', 'vnet', 'z')] },
});
const CLOUD = { net0: 'virtio,bridge=vmbr0', ide2: 'local:cloudinit,media=cdrom', ipconfig0: 'ip=10.0.0.2/24' };
const shutDownInside = (raw: Raw) => ({
  ...one({ onboot: 1, ...raw }, OFF),
  lastStarts: [{ guest: guest(100, OFF), task: task('qmstart'), why: undefined }],
});
const inserted = { ...one({ ide2: 'local:iso/a.iso,media=cdrom' }), storages: [storage('local', { shared: false })] };
const failedSnapshot = task('qmsnapshot', { id: '100', state: 'failed' });
const manualBridge = {
  networks: new Map([['n1', { interfaces: [iface('vmbr0', 'bridge', { autostart: false })], pending: undefined }]]),
};
/** Guest 100 on a node that has been up for 21 days, beside running guests with these values of `onboot`. */
const withoutOnBoot = (days: number, others: readonly number[], othersOn = 'n1', raw: Raw = {}): GivenFacts => ({
  ...one(raw, { uptime: days * DAY }),
  nodes: [node('n1', { uptime: 21 * DAY })],
  neighbours: others.map((onboot, index) => ({
    guest: guest(101 + index, { node: othersOn }),
    config: config('qemu', { onboot }),
  })),
});
const locked = (lock: string) => ({ ...state({ lock }), running: [] });

test.each<[string, string, GivenFacts, string?]>([
  ['G01', 'a lock that blocks backups', { ...locked('backup'), jobs: [job('all')] }, 'critical'],
  ['G01', 'a lock, while the jobs are hidden', locked('backup'), 'critical'],
  ['G01', 'a lock on a guest in no job', { ...locked('backup'), jobs: [] }, 'warning'],
  ['G01', 'a backup that ended just now', { ...locked('backup'), latestTasks: [task('vzdump', { end: NOW - 5 })] }],
  ['G01', 'a container being cloned', { ...locked('create'), running: [task('vzclone', { id: '9000', state: 'running' })] }],
  ['G02', 'a paused service', { ...state({ status: 'paused' }), ...one({ onboot: 1 }) }, 'warning'],
  ['G02', 'a paused experiment', { ...state({ status: 'paused' }), ...one({}) }, 'info'],
  [
    'G02',
    'paused after a failed snapshot',
    { ...state({ status: 'paused' }), ...one({}), latestTasks: [failedSnapshot] },
    'warning',
  ],
  ['G02', 'paused by its owner', { ...state({ status: 'paused' }), latestTasks: [task('qmpause', { id: '100' })] }, 'info'],
  ['G03', 'a small disk', filled(92, 8), 'warning'],
  ['G03', 'a large disk with room', filled(92, 4000), 'info'],
  ['G03', 'a large disk without', filled(99, 4000), 'critical'],
  ['G04', "the host's figure", state({ mem: 3.9 * GIB, memHost: 3.9 * GIB })],
  ['G04', 'more than the VM has', state({ mem: 4.1 * GIB })],
  ['G04', "the guest's figure", state({ mem: 3.9 * GIB, memHost: 4.1 * GIB }), 'info'],
  ['G22', 'a hook script, which may be for anything', lostBridge(HOOK, {}), 'warning'],
  ['G23', 'the one service that stays off', withoutOnBoot(20, [1, 1]), 'warning'],
  ['G23', 'the same, alone on its node', withoutOnBoot(20, [1, 1], 'n2'), 'warning'],
  ['G23', 'started long after its node', withoutOnBoot(9, [1, 1]), 'info'],
  ['G23', 'started with its node yesterday', { ...withoutOnBoot(1, [1, 1]), nodes: [node('n1')] }, 'info'],
  ['G23', 'where guests are started by hand', withoutOnBoot(20, [1, 0]), 'info'],
  ['G23', 'the only guest', withoutOnBoot(20, []), 'info'],
  ['G23', 'a desktop', withoutOnBoot(20, [1, 1], 'n1', { hostpci0: '01:00,x-vga=1' }), 'info'],
  [
    'G36',
    'a hook script, which may be for anything',
    { ...one({ net0: 'virtio,bridge=vmbr0', ...HOOK }), ...manualBridge },
    'warning',
  ],
  ['G22', 'a stopped VM that is backed up', lostBridge({}, OFF), 'warning'],
  ['G22', 'a stopped VM that is not', lostBridge({}, OFF, []), 'info'],
  ['G19', 'a single node', { ...inserted, nodes: [node('n1')] }],
  ['G19', 'a cluster', { ...inserted, nodes: [node('n1'), node('n2')] }, 'info'],
  ['G24', 'an experiment', { ...one({ scsi0: 'usb:a' }, OFF), allStorages: [], storages: [], jobs: [] }, 'info'],
  ['G24', 'a service', { ...one({ scsi0: 'usb:a', onboot: 1 }, OFF), allStorages: [], storages: [], jobs: [] }, 'critical'],
  ['G27', 'a read-only disk', one({ scsi0: 'a:b,cache=unsafe,ro=1', onboot: 1 })],
  ['G27', 'an image attached as a disk', one({ ide0: 'a:iso/boot.iso,cache=unsafe', onboot: 1 })],
  ['G27', 'a VM that is started by hand', one({ scsi0: 'a:b,cache=unsafe' }), 'info'],
  ['G29', 'an image attached as a disk', { ...one({ ide0: 'a:iso/boot.iso' }), ...noVolumes }],
  ['G29', 'a guest that is off', { ...one({ scsi0: 'a:b' }, OFF), ...noVolumes }, 'warning'],
  ['G30', 'two VMs boot with one card', gpuTaken({ onboot: 1 }), 'critical'],
  ['G30', 'a hook script hands it over', gpuTaken({ onboot: 1, ...HOOK }), 'info'],
  ['G31', 'a simple zone', inZone('simple')],
  ['G31', 'a VLAN zone', inZone('vlan'), 'critical'],
  ['G31', 'cloud-init', two(CLOUD, {}, {}), 'critical'],
  ['G31', 'cloud-init with its own network snippet', two({ ...CLOUD, cicustom: 'network=a:snippets/n.yml' }, {}, {})],
  ['G32', 'an image in two containers', two({ mp0: 'local:100/vm-100-disk-1.raw,mp=/d' }, CT, CT), 'critical'],
  ['G32', 'a dataset in two containers', two({ mp0: 'tank:subvol-100-disk-1,mp=/d' }, CT, CT), 'info'],
  ['G32', "another VM's volume", two({ scsi1: 'tank:vm-100-disk-1' }, OFF, OFF), 'warning'],
  ['G32', 'a host disk, in turns', two({ scsi1: '/dev/sdb' }, {}, OFF), 'info'],
  ['G32', 'a host disk, both at boot', two({ scsi1: '/dev/sdb', onboot: 1 }, {}, OFF), 'warning'],
  ['G32', 'one boot image', two({ ide0: 'local:iso/boot.iso' }, {}, {})],
  ['G37', 'a desktop', shutDownInside({ hostpci0: '01:00,x-vga=1' }), 'info'],
  ['G37', 'a server', shutDownInside({ hostpci0: '01:00' }), 'warning'],
])('%s: %s', (id, _, given, severity) => {
  expect(gradesOf(id, given)).toEqual(severity === undefined ? [] : [severity]);
});

describe('changes', () => {
  const stepsOf = (id: string, given: GivenFacts) => findingsOf(id, given).map(({ change }) => change?.steps);

  test('a crashed VM is reset, not resumed', () => {
    expect(stepsOf('G02', state({ status: 'internal-error' }))).toEqual([['ssh n1 qm stop 100', 'ssh n1 qm start 100']]);
    expect(stepsOf('G02', state({ status: 'internal-error', haState: 'started' }))).toEqual([undefined]);
  });

  test('a VM that a backup left unbooted is not offered a start', () => {
    expect(stepsOf('G02', state({ status: 'prelaunch' }))).toEqual([undefined]);
  });

  test.each([
    [undefined, '1'],
    ['0,freeze-fs-on-backup=0', '1,freeze-fs-on-backup=0'],
    ['type=isa,enabled=0', '1,type=isa'],
  ])('enabling the agent %s keeps its other options', (agent, value) => {
    expect(stepsOf('G15', one({ agent }))).toEqual([[`ssh n1 qm set 100 --agent ${value}`]]);
  });

  test('a mounted container is unmounted, not unlocked', () => {
    expect(stepsOf('G01', { ...state({ ...CT, lock: 'mounted' }), running: [] })).toEqual([['ssh n1 pct unmount 100']]);
  });

  test.each([
    ['mounted', 'unmount'],
    ['migrate', 'no copy runs'],
  ])('the mail says what the lock %s takes, besides unlocking', (lock, words) => {
    expect(findingsOf('G01', { ...state({ ...CT, lock }), running: [] })[0]?.remark).toContain(words);
  });

  test.each([
    [undefined, ['ssh n1 qm delsnapshot 100 old --force 1']],
    ['snapshot-delete', ['ssh n1 qm unlock 100', 'ssh n1 qm delsnapshot 100 old --force 1']],
    ['suspended', undefined],
  ])('an unfinished snapshot under the lock %s', (lock, steps) => {
    const stuck = { name: 'old', state: 'delete', depth: 0, parent: undefined, time: NOW, vmState: false, description: '' };
    const snapshots = details(
      detail(guest(100, { lock }), {}, { snapshots: { snapshots: [stuck], parentOfCurrent: undefined } }),
    );
    expect(stepsOf('G13', { snapshots, running: [] })).toEqual([steps]);
  });

  test('an unused disk is offered for deletion only if no guest can have it attached', () => {
    const owner = detail(guest(100), { scsi0: 'tank:vm-100-disk-0', unused0: 'tank:vm-100-disk-1' });
    const other = (raw: Raw) => ({
      details: details(owner, detail(guest(101), raw)),
      allGuests: [guest(100), guest(101)],
      definitions: [definition('tank')],
    });
    expect(stepsOf('G25', other({}))).toEqual([['ssh n1 qm set 100 --delete unused0']]);
    expect(stepsOf('G25', other({ scsi1: 'tank:vm-100-disk-1' }))).toEqual([undefined]);
    expect(stepsOf('G25', { ...other({}), details: details(owner) })).toEqual([undefined]);
    expect(stepsOf('G25', { ...other({}), allGuests: undefined })).toEqual([undefined]);
  });

  test("a container that fills with its pool isn't told to grow", () => {
    const storages = [storage('tank', { plugin: 'zfspool', used: 99.9 * GIB })];
    expect(findingsOf('G03', { ...filled(99, 8), storages })).toMatchObject([
      { change: undefined, causedBy: [{ check: 'PVE-S03', storage: 'tank' }] },
    ]);
  });
});

describe('a question about one guest', () => {
  test('compares it with the other guests', () => {
    const raw = { net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr0' };
    const peers = [{ guest: guest(99, { node: 'n2' }), config: config('qemu', raw) }];
    expect(findingsOf('G20', { ...one(raw), peers })).toMatchObject([{ severity: 'critical', on: { vmids: [99, 100] } }]);
  });

  test('finds the duplicate that the whole check finds', async () => {
    const h = await openHarness({ role: 'full' });
    onTestFinished(() => h.close());
    const rowsOf = async (args: object) => tableOf((await h.call('check_health', { check: ['G20'], ...args })).text);
    const [whole] = await rowsOf({});
    const vmid = Number(/\d{3}/.exec(whole?.['evidence'] ?? '')?.[0]);
    expect(await rowsOf({ vmid })).toEqual([whole]);
  });
});

test.each([
  ['backup', 'vzdump', '100', true],
  ['backup', 'vzdump', undefined, true],
  ['backup', 'vzdump', '101', false],
  ['backup', 'qmshutdown', '100', false],
  ['migrate', 'qmigrate', '100', true],
  ['snapshot-delete', 'qmdelsnapshot', '100', true],
  ['snapshot', 'vncproxy', '100', false],
])('a stale %s lock and a dead %s task of %s: dated is %s', (lock, type, id, isDated) => {
  const deadTasks = [task(type, { id, state: 'unknown', start: Date.UTC(2026, 0, 2) / 1000 })];
  const [finding] = findingsOf('G01', { guestStates: [guest(100, { lock })], running: [], deadTasks });
  expect(finding?.evidence.includes('2026-01-02')).toBe(isDated);
});

test('a cloud-init drive is nothing to boot from', () => {
  const raw = { boot: 'order=scsi0;ide2;net0', virtio0: 'local:a', ide2: 'local-zfs:vm-100-cloudinit,media=cdrom' };
  expect(findingsOf('G33', one(raw))).toHaveLength(1);
});
