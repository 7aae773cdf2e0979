import { describe, expect, test } from 'vitest';
import {
  GIB,
  modelFrom,
  nodeRule,
  resourceRule,
  type SmallCluster,
  type SmallGuest,
  type SmallNode,
} from '../../../test/support/small-cluster.ts';
import { describeMigration, judgeMigration, type Migration } from './migration.ts';
import type { PlacementFacts } from './model.ts';
import { detailsOf, type MoveVerdicts, type Obstacle } from './verdict.ts';

type Config = Record<string, unknown>;

function judge(guest: SmallGuest, cluster: SmallCluster = {}, facts: Partial<PlacementFacts> = {}): Migration {
  const model = modelFrom({ ...cluster, guests: { 100: guest, ...cluster.guests } }, facts);
  const [first] = model.facts.inventory.guests;
  if (first === undefined) throw new Error('no guest');
  return judgeMigration(model, first);
}

/** The verdicts for live, offline and recovery, followed by the topics that hinder any of them. */
function summary({ live, offline, recovery, obstacles }: MoveVerdicts & { obstacles: readonly Obstacle[] }): string {
  const hindering = obstacles.filter((o) => o.what !== 'container' && [o.live, o.offline, o.recovery].some((v) => v !== 'yes'));
  return [`${live} ${offline} ${recovery}`, ...new Set(hindering.map(({ what }) => what))].join('; ');
}

const on = ({ targets }: Migration, node: string) => targets.filter(({ host }) => host.node === node).map(summary)[0];
const vm = (config: Config, rest: SmallGuest = {}): SmallGuest => ({ config, ...rest });
const ct = (config: Config, rest: SmallGuest = {}): SmallGuest => ({ type: 'lxc', config, ...rest });
const snapped = (config: Config, then: Config = {}): SmallGuest => ({ config, snapshots: { old: then } });
const everywhere = (id: string, rest: Config = {}) => [{ id, map: ['node=n1', 'node=n2', 'node=n3'], ...rest }];

const WINDOWS = {
  ...{ agent: '1', balloon: 0, bios: 'ovmf', boot: 'order=scsi0', cores: 4, cpu: 'x86-64-v2-AES', digest: 'x', hotplug: 'disk' },
  ...{ efidisk0: 'nas:100/vm-100-disk-1.raw', tpmstate0: 'nas:100/vm-100-disk-2.raw', machine: 'pc-q35-9.0', memory: '8192' },
  ...{
    meta: 'ctime=1',
    name: 'a',
    numa: 1,
    onboot: 1,
    ostype: 'win11',
    scsihw: 'lsi',
    smbios1: 'uuid=1',
    vmgenid: '1',
    vga: 'qxl',
  },
  ...{ audio0: 'device=AC97', rng0: 'source=/dev/urandom', 'allow-ksm': 0, watchdog: 'i6300esb', startup: 'order=1', tags: 'a' },
  ...{ ciuser: 'a', cipassword: 'x', ciupgrade: 0, ipconfig0: 'ip=dhcp', ide0: 'nas:100/vm-100-cloudinit.qcow2,media=cdrom' },
};
const TUNNEL = [
  ['lxc.cgroup2.devices.allow', 'c 10:200 rwm'],
  ['lxc.mount.entry', '/dev/net/tun dev/net/tun none bind,create=file'],
];

describe('the guest itself', () => {
  test.each<[string, SmallGuest, string, SmallCluster?]>([
    ['a VM with many ordinary settings', vm(WINDOWS), 'yes yes yes'],
    ['an ordinary container', ct({ features: 'nesting=1', unprivileged: 1, swap: 512, hostname: 'a', env: 'A=b' }), 'no yes yes'],
    ['a container with a tunnel device', ct({ lxc: TUNNEL, dev0: '/dev/net/tun' }), 'no yes yes'],
    ['an empty drive and a shared ISO', vm({ ide2: 'none,media=cdrom', ide3: 'nas:iso/x.iso,media=cdrom' }), 'yes yes yes'],
    ['a serial socket and SPICE USB', vm({ serial0: 'socket', usb0: 'spice' }), 'yes yes yes'],
    ['a lock', vm({}, { lock: 'backup' }), 'no no yes; lock'],
    ['a local disk', vm({ scsi1: 'lvm:b' }), 'yes yes no; local disks'],
    ['an unused local volume', vm({ unused0: 'lvm:b' }), 'yes yes yes'],
    ['a local cloud-init drive', vm({ ide2: 'lvm:vm-100-cloudinit,media=cdrom' }), 'yes yes yes'],
    ['a host disk', vm({ scsi1: '/dev/disk/by-id/x' }), 'no no no; host paths'],
    ['a bind mount', ct({ mp0: '/mnt/x,mp=/x' }), 'no no no; host paths'],
    ['a bind mount marked as shared', ct({ mp0: '/mnt/x,mp=/x,shared=1' }), 'no yes yes'],
    ['a bind mount into shared storage', ct({ mp0: '/mnt/pve/nas/media,mp=/media' }), 'no no yes; host paths'],
    ['a device path marked as shared', vm({ scsi1: '/dev/mapper/lun7,shared=1' }), 'yes yes yes'],
    ['a linked clone on local storage', vm({ scsi1: 'tank:base-900-disk-0/vm-100-disk-0' }), 'no no no; linked clone'],
    ['a linked clone on shared storage', vm({ scsi1: 'nas:900/base-900-disk-0.qcow2/100/vm-100-disk-0.qcow2' }), 'yes yes yes'],
    ['a local ISO', vm({ ide2: 'local:iso/x.iso,media=cdrom' }), 'no no risky; local ISO'],
    [
      'a local ISO named like a cloud-init drive',
      vm({ ide2: 'local:iso/seed-cloudinit.iso,media=cdrom' }),
      'no no risky; local ISO',
    ],
    ["the node's CD drive", vm({ ide2: 'cdrom,media=cdrom' }), 'no no no; host drive'],
    ['a device without a mapping', vm({ hostpci0: '0000:01:00.0' }), 'no no no; host devices'],
    ['shared memory', vm({ ivshmem: 'size=32' }), 'no no no; host devices'],
    ["a container's device", ct({ dev0: '/dev/ttyUSB0' }), 'no risky no; devices'],
    ["a container's raw mount", ct({ lxc: [['lxc.mount.entry', '/dev/dri dev/dri none bind']] }), 'no unknown unknown; devices'],
    [
      "a container that maps one of the node's users",
      ct({ lxc: [['lxc.idmap', 'u 1000 1000 1']] }),
      'no unknown unknown; settings',
    ],
    ['a container that maps too many ids', ct({ lxc: [['lxc.idmap', 'g 0 100000 65537']] }), 'no unknown unknown; settings'],
    ['a container that maps only the default ids', ct({ lxc: [['lxc.idmap', 'u 0 100000 65536']] }), 'no yes yes'],
    ['AMD SEV', vm({ 'amd-sev': 'type=std' }), 'no yes yes; encrypted memory'],
    ['Intel TDX', vm({ 'intel-tdx': 'type=tdx' }), 'no yes yes; encrypted memory'],
    ['VirGL', vm({ vga: 'virtio-gl' }), 'no yes yes; display'],
    ['the VNC clipboard, old machine', vm({ vga: 'std,clipboard=vnc', machine: 'pc-q35-9.0' }), 'no yes yes; clipboard'],
    ['the VNC clipboard, new machine', vm({ vga: 'std,clipboard=vnc', machine: 'pc-q35-10.1' }), 'yes yes yes'],
    ['the VNC clipboard, machine not pinned', vm({ vga: 'std,clipboard=vnc' }), 'unknown yes yes; clipboard'],
    ['raw arguments', vm({ args: '-x' }), 'unknown unknown unknown; args'],
    ['a local hook script', vm({ hookscript: 'local:snippets/h.pl' }), 'unknown unknown unknown; snippets'],
    ['a shared hook script', vm({ hookscript: 'nas:snippets/h.pl' }), 'yes yes yes'],
    ['a storage that is not visible', vm({ scsi1: 'secret:b' }), 'unknown unknown unknown; storages'],
    ["another guest's volume", vm({ unused0: 'tank:vm-999-disk-0' }), 'no no yes; foreign volume'],
    ["another guest's volume on shared storage", vm({ scsi1: 'nas:999/vm-999-disk-0.raw' }), 'yes yes yes'],
    [
      'one volume through two storages',
      vm({ unused0: 'tank:vm-100-disk-0', unused1: 'twin:vm-100-disk-0' }),
      'no no yes; foreign volume',
      { storages: [{ storage: 'twin', type: 'zfspool', pool: 'tank' }] },
    ],
    [
      "a storage that doesn't allow disks",
      vm({ scsi1: 'isos:100/a.raw' }),
      'no no no; storages',
      { storages: [{ storage: 'isos', type: 'nfs', content: 'iso' }] },
    ],
    ['a mapped device', vm({ hostpci0: 'mapping=gpu' }), 'no yes yes; mapped devices', { mappings: { pci: everywhere('gpu') } }],
    [
      'a mapped device that can migrate live',
      vm({ hostpci0: 'mapping=vgpu' }),
      'yes yes yes',
      { mappings: { pci: everywhere('vgpu', { 'live-migration-capable': 1 }) } },
    ],
    [
      'a mapped directory',
      vm({ virtiofs0: 'share1' }),
      'no yes yes; mapped devices',
      { mappings: { dir: everywhere('share1') } },
    ],
    ['snapshots of shared disks', snapped({}), 'yes yes yes'],
    ['snapshots of a thin volume', snapped({ scsi1: 'lvm:b' }), 'no no no; snapshots; local disks'],
    ['snapshots of a ZFS volume', snapped({ scsi1: 'tank:b' }), 'no yes no; snapshots; local disks'],
    ['snapshots of a qcow2 image', snapped({ scsi1: 'local:100/b.qcow2' }), 'no yes no; snapshots; local disks'],
    ['snapshots of a replicated volume', { ...snapped({ scsi1: 'tank:b' }), replicas: { n2: {} } }, 'yes yes yes'],
    ['snapshots from before the local disk', snapped({ scsi1: 'lvm:b' }, { scsi1: undefined }), 'yes yes no; local disks'],
    ['snapshots of a container on ZFS', { ...snapped({ mp0: 'tank:b,mp=/x' }), type: 'lxc' }, 'no yes no; local disks'],
    ["a snapshot's RAM state on local storage", snapped({}, { vmstate: 'tank:vm-100-state-old' }), 'yes yes yes'],
    ['a local ISO in a snapshot', snapped({}, { ide2: 'local:iso/a.iso,media=cdrom' }), 'no no yes; local ISO'],
    ["the node's drive in a snapshot", snapped({}, { ide2: 'cdrom,media=cdrom' }), 'no no yes; host drive'],
    ['a host disk in a snapshot', snapped({}, { scsi1: '/dev/sdx' }), 'no no yes; host paths'],
    [
      'snapshots as a volume chain',
      snapped({ scsi1: 'chain:100/vm-100-disk-1.qcow2' }),
      'no no no; snapshots; local disks',
      { storages: [{ storage: 'chain', type: 'dir', 'snapshot-as-volume-chain': 1 }] },
    ],
  ])('%s', (_name, guest, expected, cluster = {}) => {
    expect(summary(judge(guest, cluster))).toBe(expected);
  });

  test('a setting that the tables lack gives "unknown", with its name', () => {
    const { offline, obstacles } = judge(vm({ 'warp-drive': 1 }));
    expect(offline).toBe('unknown');
    expect(obstacles).toMatchObject([{ what: 'settings', detail: expect.stringContaining('warp-drive') }]);
  });

  test("a template can't leave its linked clones behind", () => {
    const template = vm({ scsi0: 'tank:base-100-disk-0' }, { template: true, status: 'stopped' });
    const clone = vm({ scsi0: 'tank:base-100-disk-0/vm-101-disk-0' });
    expect(judge(template, { guests: { 101: clone } }).offline).toBe('no');
    expect(judge(template, { guests: { 101: {} } }).offline).toBe('yes');
    expect(judge(template, {}, { allGuests: false }).offline).toBe('unknown');
  });

  test.each<[string, SmallGuest, Partial<PlacementFacts>, string]>([
    ['configuration', {}, { configs: undefined }, 'unknown unknown unknown'],
    ['snapshots', {}, { snapshots: undefined }, 'unknown unknown yes'],
    ['snapshot', {}, { snapshots: new Map([[100, [{ name: 'a', disks: undefined }]]]) }, 'unknown unknown yes'],
    ['networks', {}, { interfaces: undefined }, 'unknown unknown unknown'],
    ['VNets', vm({ net0: 'virtio=A,bridge=lan1' }), { allBridges: false }, 'unknown unknown unknown'],
    ['mappings', vm({ hostpci0: 'mapping=gpu' }), { mappings: undefined }, 'unknown unknown unknown'],
    ['replication', vm({ scsi0: 'tank:a' }), { replicas: undefined }, 'unknown yes unknown'],
    ['processors', vm({ cpu: 'host' }), { cpus: undefined }, 'unknown yes yes'],
    ['HA', { ha: 'started' }, { ha: undefined }, 'unknown unknown unknown'],
    ['votes', {}, { membership: undefined }, 'yes yes unknown'],
  ])('unread %s never gives yes', (_name, guest, facts, expected) => {
    const { live, offline, recovery } = judge(guest, {}, facts);
    expect(`${live} ${offline} ${recovery}`).toBe(expected);
  });

  test('adds up the data to copy', () => {
    expect(judge(vm({ scsi1: 'lvm:b,size=20G', scsi2: 'tank:c,size=1G' })).copies).toBe(21 * GIB);
    expect(judge({}).copies).toBe(0);
  });
});

describe('the target', () => {
  const cluster: SmallCluster = {
    storages: [
      { storage: 'limited', type: 'nfs', shared: 1, nodes: 'n1' },
      { storage: 'here', type: 'zfspool', nodes: 'n1' },
    ],
    zones: [
      { zone: 'campus', type: 'vlan', bridge: 'vmbr0' },
      { zone: 'only1', type: 'simple', nodes: 'n1' },
      { zone: 'broken', type: 'simple', status: 'error' },
    ],
    vnets: [
      { vnet: 'voice', zone: 'campus', tag: 40 },
      { vnet: 'near', zone: 'only1' },
      { vnet: 'bad', zone: 'broken' },
    ],
    mappings: { pci: [{ id: 'gpu', map: ['node=n1'] }] },
  };
  const nic = (rest: string) => vm({ net0: `virtio=BC:24:11:00:00:01,${rest}` });
  const narrow = { vmbr0: { bridge_vids: '10 20-30' } };
  const intel = { cpu: 'Intel(R) Xeon(R) CPU E5-2680 v2 @ 2.80GHz', flags: 'aes avx' };
  const replicated = (replicas: Record<string, Config>) => vm({ scsi0: 'tank:a,size=900G' }, { replicas });
  test.each<[string, SmallGuest, SmallNode, string]>([
    ['lacks the bridge', nic('bridge=vmbr9'), {}, 'no no no; bridge'],
    ['has the bridge, but down', {}, { vmbr0: { active: 0 } }, 'risky risky risky; bridge'],
    ['has the bridge, but without a port', {}, { vmbr0: { bridge_ports: '' } }, 'no no no; VLAN'],
    ['carries the VLAN', nic('bridge=vmbr0,tag=25'), narrow, 'yes yes yes'],
    ['lacks the VLAN', nic('bridge=vmbr0,tag=40'), narrow, 'no no no; VLAN'],
    ['lacks a VLAN of the trunk', nic('bridge=vmbr0,trunks=10;40'), narrow, 'no no no; VLAN'],
    ['lacks the VLAN of a link that is down', nic('bridge=vmbr0,tag=40,link_down=1'), narrow, 'yes yes yes'],
    ["doesn't filter VLANs", nic('bridge=vmbr0,tag=40'), { vmbr0: { ...narrow.vmbr0, bridge_vlan_aware: 0 } }, 'yes yes yes'],
    ['has the VNet', nic('bridge=voice'), {}, 'yes yes yes'],
    ["lacks the VNet's VLAN", nic('bridge=voice'), narrow, 'no no no; VLAN'],
    ['is not in the zone', nic('bridge=near'), {}, 'no no no; bridge'],
    ['has a broken zone', nic('bridge=bad'), {}, 'risky risky risky; bridge'],
    ['lacks the shared storage', vm({ scsi1: 'limited:b' }), {}, 'no no no; storages'],
    ['lacks the shared storage of an unused volume', vm({ unused0: 'limited:b' }), {}, 'no no yes; storages'],
    ["can't reach the shared storage", {}, { unreachable: ['nas'] }, 'no no no; storages'],
    ['lacks the local storage', vm({ scsi1: 'here:b' }), {}, 'yes yes no; storages'],
    ['lacks the local storage of an HA guest', vm({ scsi1: 'here:b' }, { ha: 'started' }), {}, 'no no no; storages'],
    ['is too full', vm({ scsi1: 'lvm:b,size=900G' }), {}, 'risky risky no; space'],
    ['has a replica', replicated({ n2: {} }), {}, 'yes yes yes'],
    [
      'is not the replication target',
      vm({ scsi0: 'tank:a' }, { replicas: { n3: {} } }),
      {},
      'no yes no; replication target; local disks',
    ],
    ['has the replica of a disabled job', replicated({ n2: { disable: 1 } }), {}, 'yes yes risky; replica'],
    ['has the replica of a job that failed once', replicated({ n2: { fail_count: 1 } }), {}, 'risky risky yes; replication'],
    [
      'has the replica of a job that keeps failing',
      replicated({ n2: { fail_count: 9 } }),
      {},
      'no no risky; replication; replica',
    ],
    ['lacks the mapping', vm({ hostpci0: 'mapping=gpu' }), {}, 'no no no; mapped devices'],
    ['has the same processor', vm({ cpu: 'host' }), {}, 'yes yes yes'],
    ['has a different processor', vm({ cpu: 'host' }), intel, 'risky yes yes; CPU type'],
    ['lacks the CPU level', vm({ cpu: 'x86-64-v3' }), intel, 'no no no; CPU type'],
    ['has the CPU level', vm({ cpu: 'x86-64-v3' }), { ...intel, flags: 'avx2' }, 'yes yes yes'],
    ['is from the other vendor', vm({ cpu: 'EPYC-Rome' }), intel, 'no no no; CPU type'],
    ['may lack features of a custom type', vm({ cpu: 'custom-a' }), intel, 'unknown unknown unknown; CPU type'],
    ['has too few CPUs', vm({ sockets: 2, cores: 8 }), { cpus: 8 }, 'no no no; CPUs'],
    ['has too little free memory', { memory: 100 }, { free: 56 }, 'risky yes risky; memory'],
    ['is in maintenance', {}, { lrm: 'maintenance mode' }, 'yes yes yes'],
    ['is in maintenance, for an HA guest', { ha: 'started' }, { lrm: 'maintenance mode' }, 'no no no; maintenance; HA rule'],
    ['has a dead LRM, for an HA guest', { ha: 'started' }, { lrm: 'old timestamp - dead?' }, 'no no no; HA'],
    ['is offline', {}, { offline: true }, 'no no no; node'],
  ])('%s', (_name, guest, n2, expected) => {
    expect(on(judge(guest, { ...cluster, nodes: { n1: {}, n2, n3: {} } }), 'n2')).toBe(expected);
  });

  test('the ZFS cache counts as free memory', () => {
    const tight = { nodes: { n1: {}, n2: { free: 10 }, n3: { free: 10 } } };
    expect(on(judge({ memory: 50 }, tight, { zfsCaches: new Map([['n2', 100 * GIB]]) }), 'n2')).toBe('yes yes yes');
  });

  const strict = nodeRule('vm:100', 'n1,n3', { strict: 1 });
  const apart = resourceRule('negative', 'vm:100,vm:101');
  test.each<[string, SmallCluster, string]>([
    ['a strict rule for other nodes', { rules: [strict] }, 'no no no; HA rule'],
    ['a preference for other nodes', { rules: [{ ...strict, strict: 0 }] }, 'yes yes no; HA rule'],
    ['a disabled rule', { rules: [{ ...strict, disable: 1 }] }, 'yes yes yes'],
    ['a rule with errors', { rules: [{ ...strict, errors: { resources: ['x'] } }] }, 'yes yes yes'],
    ['a restricted group', { groups: [{ group: 'g', nodes: 'n1,n3', restricted: 1 }] }, 'no no no; HA rule'],
    ['kept apart from a guest there', { rules: [apart], guests: { 101: { ha: 'started', node: 'n2' } } }, 'no no no; HA rule'],
    [
      'kept apart from a stopped guest there',
      { rules: [apart], guests: { 101: { ha: 'stopped', node: 'n2' } } },
      'no no yes; HA rule',
    ],
  ])('%s', (_name, given, expected) => {
    expect(on(judge({ ha: 'started', haRow: { group: 'g' } }, given), 'n2')).toBe(expected);
  });

  test("HA's rules don't bind a guest that it doesn't manage", () => {
    for (const guest of [{}, { ha: 'ignored' }]) expect(on(judge(guest, { rules: [strict] }), 'n2')).toBe('yes yes yes');
  });
});

test.each<[SmallGuest, string, SmallCluster?]>([
  [{}, 'it can be live-migrated to n2, n3'],
  [ct({}), 'it can migrate to n2, n3 in restart mode'],
  [{ status: 'stopped' }, 'it can migrate to n2, n3'],
  [{ ha: 'error' }, "it can't migrate: HA won't move the guest until its error state is cleared"],
  [
    vm({ hostpci0: '0000:01:00.0', ide2: 'local:iso/x.iso,media=cdrom' }),
    "it can't migrate (blocked by host devices, local ISO)",
  ],
  [snapped({ scsi1: 'tank:b' }), 'it can migrate offline to n2, n3'],
  [
    vm({ cpu: 'host' }),
    'it can migrate offline to n2; live migration to n2 is risky',
    { nodes: { n1: {}, n2: { cpu: 'other' } } },
  ],
  [vm({ net0: 'virtio=A,bridge=vmbr9' }), "it can't migrate: no other node can run it"],
  [{}, "it can't migrate: there is no other node", { nodes: { n1: {} } }],
  [vm({ args: '-x' }), "can't tell whether it can migrate (args)"],
])('headline %#', (guest, expected, cluster = {}) => {
  expect(describeMigration(judge(guest, cluster))).toBe(expected);
});

describe('a target that lacks the storage, and has only one of another type', () => {
  const disk = (volume: string) => vm({ scsi0: `from:${volume}` });
  const root = (volume: string) => ct({ rootfs: `from:${volume}` });
  test.each<[from: string, to: string, guest: SmallGuest, liveAndOffline: string, minorOf8?: number]>([
    ['zfspool', 'lvmthin', root('subvol-100-disk-0'), 'no no'],
    ['zfspool', 'zfspool', root('subvol-100-disk-0'), 'no yes'],
    ['lvmthin', 'zfspool', root('vm-100-disk-0'), 'no no'],
    ['lvmthin', 'dir', root('vm-100-disk-0'), 'no yes'],
    ['dir', 'lvmthin', root('100/subvol-100-disk-0.subvol'), 'no no'],
    ['dir', 'nfs', root('100/subvol-100-disk-0.subvol'), 'no no'],
    ['dir', 'cifs', root('100/subvol-100-disk-0.subvol'), 'no no'],
    ['dir', 'btrfs', root('100/subvol-100-disk-0.subvol'), 'no yes'],
    ['btrfs', 'dir', { ...root('100/vm-100-disk-0.raw'), snapshots: { old: {} } }, 'no no'],
    ['btrfs', 'btrfs', { ...root('100/vm-100-disk-0.raw'), snapshots: { old: {} } }, 'no yes'],
    ['zfspool', 'lvmthin', disk('vm-100-disk-0'), 'yes no'],
    ['zfspool', 'lvmthin', vm({ efidisk0: 'from:vm-100-disk-1' }), 'yes no'],
    ['zfspool', 'lvmthin', vm({ tpmstate0: 'from:vm-100-disk-1' }), 'no no'],
    ['zfspool', 'lvmthin', vm({ unused0: 'from:vm-100-disk-1' }), 'no no'],
    ['zfspool', 'lvmthin', vm({ ide2: 'from:vm-100-cloudinit,media=cdrom' }), 'no no'],
    ['dir', 'lvmthin', disk('100/vm-100-disk-0.qcow2'), 'yes no'],
    ['dir', 'lvmthin', disk('100/vm-100-disk-0.raw'), 'yes yes'],
    ['dir', 'nfs', snapped({ scsi0: 'from:100/vm-100-disk-0.qcow2' }), 'no yes'],
    ['lvm', 'dir', disk('vm-100-disk-0.qcow2'), 'yes no'],
    ['lvmthin', 'rbd', disk('vm-100-disk-0'), 'yes yes'],
    ['lvmthin', 'rbd', disk('vm-100-disk-0'), 'yes no', 2],
    ['lvmthin', 'rbd', disk('vm-100-disk-0'), 'yes unknown', 3],
    ['lvmthin', 'rbd', disk('vm-100-disk-0'), 'yes yes', 4],
    ['lvmthin', 'iscsi', disk('vm-100-disk-0'), 'no no'],
    ['lvmthin', 'drbd', disk('vm-100-disk-0'), 'yes unknown'],
  ])('%s to %s, case %#', (from, to, guest, expected, minor) => {
    const content = 'images,rootdir';
    const storages = [
      { storage: 'from', type: from, content, nodes: 'n1' },
      { storage: 'to', type: to, content, nodes: 'n2' },
    ];
    const nodes = { n1: {}, n2: { unreachable: ['nas', 'local', 'lvm', 'tank'] } };
    const facts = minor === undefined ? {} : { release: { major: 8, minor, text: `8.${minor}` } };
    const { live, offline } = judge({ ...guest, config: { scsi0: undefined, ...guest.config } }, { nodes, storages }, facts);
    expect(`${live} ${offline}`).toBe(expected);
  });
});

test('too little memory hinders a migration and a recovery, but is said once', () => {
  const obstacles = judge({ memory: 9 }, { nodes: { n1: {}, n2: { free: 4 } } }).targets[0]?.obstacles ?? [];
  expect(obstacles.map(({ what }) => what)).toEqual(['memory', 'memory']);
  expect(detailsOf(obstacles)).toBe(obstacles[0]?.detail);
});

test('a single node has one obstacle, and nothing is unknown', () => {
  const migration = judge(vm({ scsi1: 'lvm:b' }, { ha: 'started' }), { nodes: { n1: {} } }, { configs: undefined });
  expect(summary(migration)).toBe('no no no; node');
  expect(migration.ifNodeFails.obstacles).toHaveLength(1);
});
