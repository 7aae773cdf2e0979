/** Three healthy nodes, each with twelve disks, six storages and ten VMs. */

import { agentAnswers } from 'fake-proxmox/world/agent-data.ts';
import { fileBackup } from 'fake-proxmox/world/backups-data.ts';
import { createAreas } from 'fake-proxmox/world/create-areas.ts';
import { createCore } from 'fake-proxmox/world/create-core.ts';
import { sataDisk, vdev, zfsPool } from 'fake-proxmox/world/disk-shapes.ts';
import { buildGuest } from 'fake-proxmox/world/guest-builder.ts';
import { generatedNode } from 'fake-proxmox/world/nodes-data.ts';
import { buildStorage } from 'fake-proxmox/world/storages-data.ts';
import { TaskList } from 'fake-proxmox/world/tasks-data.ts';
import type { DemoBackup, DemoGuest, DemoTask, DemoWorld, NodeDisks, WorldCore } from 'fake-proxmox/world/types.ts';
import { DAY, gib, HOUR } from 'fake-proxmox/world/units.ts';
import { type BackupSite, vzdumpTask } from 'fake-proxmox/world/vzdump-log.ts';

const NOW = Math.floor(Date.now() / 1000);
const LAST_BACKUP = NOW - 2 * HOUR;
/** The demo's faults are tied to the names pve1 to pve3. */
const NODE_NUMBERS = [4, 5, 6];
const VMS_PER_NODE = 10;
const BACKUP_S = HOUR / VMS_PER_NODE;
const SSDS = ['a', 'b', 'c', 'd', 'e', 'f'].map((letter) => `/dev/sd${letter}`);
const HARD_DISKS = ['g', 'h', 'i', 'j', 'k', 'l'].map((letter) => `/dev/sd${letter}`);

const share = (path: string) => ({ type: 'nfs', shared: true, section: { server: '10.20.0.40', export: path } }) as const;
const STORAGES = [
  buildStorage({ storage: 'local', type: 'dir', content: ['iso', 'backup'], section: { path: '/var/lib/vz' }, fill: [94, 31] }),
  buildStorage({
    storage: 'thin',
    type: 'lvmthin',
    content: ['images'],
    section: { thinpool: 'data', vgname: 'pve' },
    fill: [800, 90],
  }),
  buildStorage({ storage: 'fast', type: 'zfspool', content: ['images'], section: { pool: 'fast' }, fill: [2048, 1024] }),
  buildStorage({ storage: 'tank', type: 'zfspool', content: ['images'], section: { pool: 'tank' }, fill: [2048, 1024] }),
  buildStorage({ storage: 'shared', ...share('/images'), content: ['images'], fill: [4000, 900] }),
  buildStorage({ storage: 'nas', ...share('/dump'), content: ['backup'], fill: [8000, 2000] }),
];

const DISKS: NodeDisks = {
  disks: [...SSDS, ...HARD_DISKS].map((devpath) =>
    sataDisk([[5, 'Reallocated_Sector_Ct', '0']], { devpath, type: SSDS.includes(devpath) ? 'ssd' : 'hdd' }),
  ),
  lvm: { leaf: 0, children: [] },
  lvmthin: [{ lv: 'data', vg: 'pve', lv_size: gib(800), used: gib(90), metadata_size: gib(3), metadata_used: gib(0.1) }],
  zfs: [poolOf('fast', SSDS.slice(2)), poolOf('tank', HARD_DISKS)],
  directories: [],
};

export function healthyWorld(): DemoWorld {
  const nodes = NODE_NUMBERS.map((number, at) => ({ ...generatedNode(number, 'bench', NOW), local: at === 0, disk: gib(31) }));
  const guests = nodes.flatMap(({ node }, at) =>
    Array.from({ length: VMS_PER_NODE }, (_, index) => vmOf(1000 + at * VMS_PER_NODE + index, node)),
  );
  const demo = createCore({ now: NOW * 1000, nodes: nodes.length });
  const site: BackupSite = {
    release: demo.release,
    guests: new Map(guests.map((guest) => [guest.vmid, guest])),
    storages: STORAGES,
  };
  const core: WorldCore = {
    ...demo,
    ...site,
    nodes,
    pools: [],
    backupJobs: [
      { id: 'daily', enabled: true, schedule: '02:00', all: true, vmids: [], exclude: [], storage: 'nas', options: {} },
    ],
    tasks: new Map(nodes.map(({ node }) => [node, tasksOf(site, node)])),
    volumes: () => [],
    backups: (storage) => (storage === 'nas' ? guests.map(backupOf) : []),
    disks: () => DISKS,
    guestsOn: (node) => guests.filter((guest) => guest.node === node),
    poolOf: () => undefined,
    poolsOfStorage: () => [],
  };
  const areas = createAreas(core);
  const { users, acl, roles } = areas.access;
  return { ...core, areas, users, acl, roles, quorate: true };
}

function poolOf(name: string, devices: readonly string[]): NodeDisks['zfs'][number] {
  const children = [vdev(name, {}, vdev('raidz2-0', {}, ...devices.map((device) => vdev(`${device}1`))))];
  const { row, detail } = zfsPool([], { name, children });
  return { row: { ...row, name }, detail };
}

function vmOf(vmid: number, node: string): DemoGuest {
  const storage = ['thin', 'fast', 'tank', 'shared'][vmid % 4];
  const config = {
    name: `vm-${vmid}`,
    memory: '4096',
    onboot: 1,
    agent: '1',
    boot: 'order=scsi0',
    scsi0: `${storage}:vm-${vmid}-disk-0,size=64G`,
    net0: `virtio=BC:24:11:00:10:${String(vmid).slice(2)},bridge=vmbr0,firewall=1`,
  };
  const agent = agentAnswers(config.name, 'debian13', [], gib(64));
  return buildGuest('qemu', { vmid, node, power: 'running', uptime: 2 * DAY, config, agent }, NOW, 32);
}

function tasksOf(site: BackupSite, node: string): readonly DemoTask[] {
  const list = new TaskList(node);
  const own = [...site.guests.values()].filter((guest) => guest.node === node);
  const attempts = own.map((guest) => ({ backup: backupOf(guest), seconds: BACKUP_S }));
  list.add(vzdumpTask(site, { starttime: LAST_BACKUP, command: '--all 1 --storage nas --quiet 1', attempts }));
  return list.sorted();
}

function backupOf({ vmid }: DemoGuest): DemoBackup {
  return fileBackup('nas', vmid, 'qemu', LAST_BACKUP + (vmid % VMS_PER_NODE) * BACKUP_S, { size: gib(9) });
}
