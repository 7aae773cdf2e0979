/** A small, healthy node, and the changes that turn it into the scene of one incident. It shares no guests or faults with the demo. */

import { giveHistories, type Histories } from '../handlers/given-history.ts';
import { DEFAULT_RELEASE } from '../releases.ts';
import type { DemoRelease } from '../types.ts';
import { fileBackup } from '../world/backups-data.ts';
import { createAreas } from '../world/create-areas.ts';
import { createCore } from '../world/create-core.ts';
import { nvmeDisk, vdev, zfsPool } from '../world/disk-shapes.ts';
import { buildGuest, type GuestSpec } from '../world/guest-builder.ts';
import { entryOf, type JournalRow } from '../world/journal.ts';
import { buildStorage } from '../world/storages-data.ts';
import { TaskList, type TaskSpec } from '../world/tasks-data.ts';
import type { DemoGuest, DemoNode, DemoStorage, DemoWorld, GuestConfig, NodeDisks, WorldCore } from '../world/types.ts';
import { DAY, gib, HOUR } from '../world/units.ts';
import { type BackupRun, type BackupSite, vzdumpTask } from '../world/vzdump-log.ts';

/** Every scene ends on a Monday at 17:00 UTC. */
const NOW = Date.UTC(2026, 10, 30, 17) / 1000;
const NODE = 'pve1';
const UPTIME = 20 * DAY;

type Fill = readonly [totalGib: number, usedGib: number];

export interface Scene {
  readonly release?: DemoRelease;
  readonly node?: Partial<DemoNode>;
  /** How long ago the node booted, in seconds. */
  readonly uptime?: number;
  /** By vmid. A `config` adds to the guest's own, and `without` takes keys from it. */
  readonly guests?: Readonly<Record<number, Partial<GuestSpec> & { readonly without?: readonly string[] }>>;
  /** How full each storage is; `away` if it isn't active. */
  readonly storages?: Readonly<Record<string, Fill | 'away'>>;
  readonly disks?: Partial<NodeDisks>;
  readonly tasks?: readonly (Omit<TaskSpec, 'node' | 'starttime'> & { readonly ago: number })[];
  /** Lines that join the node's routine ones. */
  readonly journal?: readonly JournalRow[];
  readonly history?: Histories;
}

const vm = (vmid: number, name: string, memory: number, storage: string): GuestConfig => ({
  name,
  ostype: 'l26',
  cpu: 'x86-64-v2-AES',
  cores: 4,
  memory: String(memory),
  onboot: 1,
  scsihw: 'virtio-scsi-single',
  boot: 'order=scsi0',
  scsi0: `${storage}:vm-${vmid}-disk-0,size=64G`,
  net0: `virtio=BC:24:11:00:0${Math.floor(vmid / 100)}:0${vmid % 10},bridge=vmbr0`,
});

const GUESTS: readonly (readonly [number, DemoGuest['type'], GuestConfig])[] = [
  [301, 'qemu', vm(301, 'shop', 8192, 'local-lvm')],
  [302, 'qemu', vm(302, 'ledger', 16_384, 'tank')],
  [303, 'qemu', vm(303, 'reports', 8192, 'tank')],
  [
    401,
    'lxc',
    {
      hostname: 'wiki',
      ostype: 'debian',
      arch: 'amd64',
      cores: 2,
      memory: 2048,
      swap: 512,
      onboot: 1,
      unprivileged: 1,
      rootfs: 'local-lvm:vm-401-disk-0,size=16G',
      net0: 'name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:04:01,ip=dhcp,type=veth',
    },
  ],
];

export function createScene(scene: Scene): DemoWorld {
  const demo = createCore({ now: NOW * 1000, standalone: true, release: scene.release ?? DEFAULT_RELEASE });
  const nodes = demo.nodes.map((node) => nodeOf(node, scene));
  const guests = guestsOf(scene);
  const storages = storagesOf(scene);
  const disks = disksOf(scene, storages);
  const site: BackupSite = { release: demo.release, guests: new Map(guests.map((guest) => [guest.vmid, guest])), storages };
  const core: WorldCore = {
    ...demo,
    ...site,
    nodes,
    pools: [],
    backupJobs: [
      { id: 'nightly', enabled: true, schedule: '02:00', all: true, vmids: [], exclude: [], storage: 'nas', options: {} },
    ],
    tasks: new Map([[NODE, tasksOf(site, scene)]]),
    volumes: () => [],
    backups: (storage) => (storage === 'nas' ? nightlyRun(0).attempts.map(({ backup }) => backup) : []),
    disks: () => disks,
    guestsOn: () => guests,
    poolOf: () => undefined,
    poolsOfStorage: () => [],
  };
  const areas = createAreas(core);
  const lines = (scene.journal ?? []).map(([ago, line, priority]) => entryOf(NOW - ago, line, priority));
  areas.maintenance.setJournal(
    NODE,
    [...areas.maintenance.journal(NODE), ...lines].sort((left, right) => left.time - right.time),
  );
  const { users, acl, roles } = areas.access;
  const world = { ...core, areas, users, acl, roles, quorate: true };
  giveHistories(world, scene.history ?? {});
  return world;
}

function nodeOf({ networkChanges: _pending, ...node }: DemoNode, scene: Scene): DemoNode {
  const up = { active: 1, autostart: 1, method6: 'manual', families: ['inet'] };
  return {
    ...node,
    maxcpu: 8,
    cpu: 0.08,
    iowait: 0.004,
    loadavg: [0.7, 0.6, 0.6],
    maxmem: gib(64),
    mem: gib(26),
    arcsize: gib(4),
    bootedAt: NOW - (scene.uptime ?? UPTIME),
    network: [
      { ...up, iface: 'eno1', type: 'eth', exists: 1, method: 'manual' },
      { ...up, iface: 'vmbr0', type: 'bridge', method: 'static', cidr: `${node.ip}/24`, address: node.ip, bridge_ports: 'eno1' },
    ],
    services: {},
    config: {},
    ...scene.node,
  };
}

function guestsOf(scene: Scene): readonly DemoGuest[] {
  return GUESTS.map(([vmid, type, usual]) => {
    const { without = [], ...changes } = scene.guests?.[vmid] ?? {};
    const config = Object.fromEntries(Object.entries({ ...usual, ...changes.config }).filter(([key]) => !without.includes(key)));
    const uptime = (scene.uptime ?? UPTIME) - 60;
    return buildGuest(type, { vmid, node: NODE, power: 'running', uptime, ...changes, config }, NOW, 8);
  });
}

function storagesOf({ storages = {} }: Scene): readonly DemoStorage[] {
  const guestDisks = ['images', 'rootdir'];
  const usual = [
    { storage: 'local', type: 'dir', content: ['iso', 'vztmpl'], section: { path: '/var/lib/vz' }, fill: [94, 31] },
    { storage: 'local-lvm', type: 'lvmthin', content: guestDisks, section: { thinpool: 'data', vgname: 'pve' }, fill: [340, 60] },
    { storage: 'tank', type: 'zfspool', content: guestDisks, section: { pool: 'tank' }, fill: [2048, 1024] },
    {
      storage: 'nas',
      type: 'nfs',
      content: ['backup'],
      shared: true,
      section: { server: '10.20.0.40', export: '/dump' },
      fill: [4000, 900],
    },
  ] as const;
  return usual.map(({ fill, ...storage }) => {
    const now = storages[storage.storage] ?? fill;
    return buildStorage(now === 'away' ? storage : { ...storage, fill: now });
  });
}

function disksOf(scene: Scene, storages: readonly DemoStorage[]): NodeDisks {
  const thin = storages.find(({ type }) => type === 'lvmthin')?.use(NODE);
  return {
    disks: [nvmeDisk()],
    lvm: { leaf: 0, children: [] },
    lvmthin: [{ lv: 'data', vg: 'pve', lv_size: thin?.total, used: thin?.used, metadata_size: gib(3), metadata_used: gib(0.1) }],
    zfs: [zfsPool([vdev('mirror-0', {}, vdev('/dev/sda1'), vdev('/dev/sdb1'))])],
    directories: [],
    ...scene.disks,
  };
}

/** Seconds since the nightly backup began. */
export const LAST_BACKUP_AGO = 16 * HOUR;
export const BACKUP_TAKES = 40 * 60;

function tasksOf(site: BackupSite, { tasks = [], uptime = UPTIME }: Scene) {
  const list = new TaskList(NODE);
  for (const [vmid, type] of GUESTS)
    list.add({ type: type === 'qemu' ? 'qmstart' : 'vzstart', id: String(vmid), starttime: NOW - uptime + 60, seconds: 3 });
  for (let day = 9; day >= 0; day -= 1) list.add(vzdumpTask(site, nightlyRun(day)));
  for (const { ago, ...task } of tasks) list.add({ ...task, starttime: NOW - ago });
  return list.sorted();
}

function nightlyRun(daysAgo: number): BackupRun {
  const starttime = NOW - LAST_BACKUP_AGO - daysAgo * DAY;
  const seconds = BACKUP_TAKES / GUESTS.length;
  const attempts = GUESTS.map(([vmid, type], index) => ({
    backup: fileBackup('nas', vmid, type, starttime + index * seconds, { size: gib(9) }),
    seconds,
  }));
  return { starttime, command: '--all 1 --storage nas --quiet 1', attempts };
}
