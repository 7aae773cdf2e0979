/** Faults to plant in a healthy home lab. Each states what it concerns, so that no test has to ask the code under test. */

import { fillHistory } from '../../support/fill-history.ts';
import { DAY, HOUR, HomeLab, NOW } from '../../support/home-lab.ts';
import { connect, FEW_VLANS, LOST_PORT, useBond, useBridge, useVnet } from '../../support/lab-networks.ts';
import { GIB } from '../../support/small-cluster.ts';

interface Fault {
  /** The check that alarms about it. */
  readonly check: string;
  readonly topics: readonly string[];
  /** A fault is the node's, unless it is the cluster's or a guest's. */
  readonly isOfCluster?: true;
  readonly vmid?: number;
  readonly storage?: string;
  /** Set if it isn't a guest's, but the guests or their backups depend on what is faulty. */
  readonly concernsGuests?: true;
  /** What an answer about a guest calls the data that shows the fault, if get_guest skips that data. */
  readonly skippedOnGuest?: string;
  /** The same, if `check_health vmid=` skips it too. */
  readonly skippedOnNode?: string;
  /** Set if it is in a card, bridge or VNet of the guest `vmid`, or else of guest 100. */
  readonly inGuestNetwork?: true;
  plant(lab: HomeLab): unknown;
}

export function healthyLab(): HomeLab {
  const lab = new HomeLab();
  lab.addGuest(100);
  lab.addGuest(101, { type: 'lxc' });
  return lab;
}

/** Replicates guest 100 to a second node. */
export function replicate(lab: HomeLab, state = {}) {
  const job = { id: '100-0', guest: 100, type: 'local', source: 'pve1', target: 'pve2', schedule: '*/15' };
  const synced = { fail_count: 0, last_try: NOW - 60, last_sync: NOW - 60, next_sync: NOW + 840, ...state };
  lab.nodes = ['pve1', 'pve2', 'pve3'];
  lab.responses['/cluster/replication'] = [job];
  lab.responses['/nodes/{node}/replication'] = ({ node }) => (node === 'pve1' ? [{ ...job, ...synced }] : []);
}

export function logInKernel(lab: HomeLab, message: string) {
  const entry = (age: number, msg: string) => ({ t: 1e6 * (NOW - age), id: 'kernel', p: 6, msg });
  const cursor = (age: number, i: number) => ({ ty: 'cursor', c: `s=1;i=${i};b=1;t=${(1e6 * (NOW - age)).toString(16)}` });
  lab.privileges.push('Sys.Syslog');
  lab.responses['/nodes/{node}/journal'] = [
    cursor(9 * DAY, 1),
    entry(9 * DAY, 'eno1: link is up'),
    entry(HOUR, message),
    cursor(HOUR, 2),
  ];
}

export function fill(lab: HomeLab, name: string, share: number) {
  const storage = lab.storages.find((row) => row.storage === name);
  storage.used = share * storage.total;
  if (name === 'local') lab.rootUsed = storage.used;
}

function backUpToDirectory(lab: HomeLab, path: string, { total, used }) {
  lab.storages.push({ storage: 'dumps', type: 'dir', path, content: 'backup', total, used });
  lab.jobs[0].storage = 'dumps';
}

function addThinPool(lab: HomeLab, dataShare: number, metadataShare: number) {
  const total = 9000 * GIB;
  const used = dataShare * total;
  lab.storages.push({ storage: 'thin', type: 'lvmthin', vgname: 'pve', thinpool: 'data', content: 'images', total, used });
  lab.responses['/nodes/{node}/disks/lvmthin'] = [
    { vg: 'pve', lv: 'data', lv_size: total, used, metadata_size: 100, metadata_used: 100 * metadataShare },
  ];
}

function failService(lab: HomeLab, name: string) {
  const failed = { name, service: name, state: 'failed', 'active-state': 'failed', 'unit-state': 'enabled' };
  lab.responses['/nodes/{node}/services'] = [failed];
}

export function failStart(lab: HomeLab) {
  lab.addGuest(102, { status: 'stopped' });
  lab.addTask('qmstart', 102, HOUR, 'start failed: QEMU exited with code 1');
}

const setPool = (lab: HomeLab, state) => Object.assign(lab.pools[0], state);
const ON_DISKS = ['storage', 'disks'];
const UNDER_GUESTS = { storage: 'tank', concernsGuests: true };
const OF_CARD = { topics: ['guests', 'network'], vmid: 100, inGuestNetwork: true };
const UNDER_CARD = { topics: ['network'], concernsGuests: true, inGuestNetwork: true };
const UNDER_BACKUPS = { concernsGuests: true, skippedOnGuest: 'backup targets' };

export const FAULTS: Readonly<Record<string, Fault>> = {
  'a full root file system': {
    check: 'N02',
    topics: ['nodes', ...ON_DISKS],
    storage: 'local',
    concernsGuests: true,
    plant: (lab) => fill(lab, 'local', 0.97),
  },
  'a degraded pool': { check: 'D03', topics: ON_DISKS, ...UNDER_GUESTS, plant: (lab) => setPool(lab, { health: 'DEGRADED' }) },
  'a suspended pool': { check: 'D03', topics: ON_DISKS, ...UNDER_GUESTS, plant: (lab) => setPool(lab, { health: 'SUSPENDED' }) },
  'a full pool': { check: 'D04', topics: ON_DISKS, ...UNDER_GUESTS, plant: (lab) => setPool(lab, { alloc: 880 * GIB }) },
  'a nearly full storage': { check: 'S03', topics: ['storage'], ...UNDER_GUESTS, plant: (lab) => fill(lab, 'tank', 0.9) },
  'a storage that fills fast': {
    check: 'S08',
    topics: ['storage'],
    ...UNDER_GUESTS,
    skippedOnGuest: 'storage forecasts',
    plant(lab) {
      fill(lab, 'tank', 0.8);
      const history = fillHistory((day) => (0.8 + 0.02 * day) * lab.storages[1].total);
      lab.responses['/nodes/{node}/storage/{storage}/rrddata'] = ({ path }) => (path.includes('/tank/') ? history : []);
    },
  },
  'full thin metadata': { check: 'S05', topics: ON_DISKS, storage: 'thin', plant: (lab) => addThinPool(lab, 0.05, 0.9) },
  'a full thin pool': { check: 'S03', topics: ON_DISKS, storage: 'thin', plant: (lab) => addThinPool(lab, 0.9, 0.1) },
  'a failing SSD': {
    check: 'D01',
    topics: ON_DISKS,
    concernsGuests: true,
    skippedOnNode: 'disks',
    plant: (lab) => Object.assign(lab.disks[0], { health: 'FAILED' }),
  },
  'a hard disk with pending sectors': {
    check: 'D06',
    topics: ON_DISKS,
    plant(lab) {
      Object.assign(lab.disks[0], { type: 'hdd', wearout: 'N/A' });
      const pending = { id: '197', name: 'Current_Pending_Sector', value: 100, threshold: 0, fail: '-', raw: '624' };
      lab.responses['/nodes/{node}/disks/smart'] = { health: 'PASSED', type: 'ata', attributes: [pending] };
    },
  },
  'a degraded RAID': {
    check: 'N18',
    topics: ['nodes', ...ON_DISKS],
    plant: (lab) => logInKernel(lab, 'md/raid1:md0: active with 1 out of 2 mirrors'),
  },
  'a hanging network card': {
    check: 'N18',
    topics: ['nodes', 'network'],
    concernsGuests: true,
    plant: (lab) => logInKernel(lab, 'e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang:'),
  },
  'a full backup server': {
    check: 'S03',
    topics: ['storage', 'backups'],
    storage: 'pbs',
    ...UNDER_BACKUPS,
    plant: (lab) => fill(lab, 'pbs', 0.98),
  },
  'an unmounted backup disk': {
    check: 'S09',
    topics: [...ON_DISKS, 'backups'],
    storage: 'dumps',
    ...UNDER_BACKUPS,
    plant: (lab) => backUpToDirectory(lab, '/mnt/usb', lab.storages[0]),
  },
  'backups on a full root file system': {
    check: 'N02',
    topics: ['nodes', ...ON_DISKS, 'backups'],
    storage: 'dumps',
    ...UNDER_BACKUPS,
    plant(lab) {
      fill(lab, 'local', 0.92);
      backUpToDirectory(lab, '/srv/dumps', lab.storages[0]);
    },
  },
  'backups on a degraded pool': {
    check: 'D03',
    topics: [...ON_DISKS, 'backups'],
    storage: 'dumps',
    ...UNDER_BACKUPS,
    plant(lab) {
      lab.pools.push({ name: 'vault', health: 'DEGRADED', size: 500 * GIB, alloc: 50 * GIB });
      backUpToDirectory(lab, '/vault/dumps', { total: 480 * GIB, used: 50 * GIB });
    },
  },
  'a read-only backup disk': {
    check: 'N18',
    topics: ['nodes', ...ON_DISKS, 'backups'],
    storage: 'dumps',
    ...UNDER_BACKUPS,
    plant(lab) {
      lab.disks.push({ devpath: '/dev/sdb', type: 'ssd', serial: 'B1', size: 500 * GIB, used: 'ext4', health: 'PASSED' });
      backUpToDirectory(lab, '/mnt/pve/dumps', { total: 480 * GIB, used: 50 * GIB });
      logInKernel(lab, 'EXT4-fs (sdb1): Remounting filesystem read-only');
    },
  },
  'a failed backup': {
    check: 'T01',
    topics: ['tasks', 'backups'],
    vmid: 100,
    plant: (lab) => lab.addTask('vzdump', 100, HOUR, 'job errors'),
  },
  'a failing replication': {
    check: 'R01',
    topics: ['replication'],
    vmid: 100,
    plant: (lab) => replicate(lab, { fail_count: 9, error: 'no tunnel IP received', last_sync: NOW - 5 * HOUR }),
  },
  'a late replication': {
    check: 'R02',
    topics: ['replication'],
    vmid: 100,
    plant: (lab) => replicate(lab, { last_try: NOW - 5 * HOUR, last_sync: NOW - 5 * HOUR, next_sync: NOW - 4 * HOUR }),
  },
  'a dead scheduler': {
    check: 'N08',
    topics: ['nodes', 'backups', 'replication'],
    concernsGuests: true,
    skippedOnNode: 'services',
    plant: (lab) => failService(lab, 'pvescheduler'),
  },
  'a dead cluster file system': { check: 'N08', topics: ['nodes', 'cluster'], plant: (lab) => failService(lab, 'pve-cluster') },
  'failed package updates': {
    check: 'T01',
    topics: ['tasks', 'updates'],
    plant: (lab) =>
      [0, 1, 2, 3].map((day) => lab.addTask('aptupdate', '', HOUR + day * DAY, "command 'apt-get update' failed: exit code 100")),
  },
  'a failed certificate renewal': {
    check: 'T01',
    topics: ['tasks', 'certificates'],
    plant: (lab) => lab.addTask('acmerenew', '', HOUR, 'validating challenge failed'),
  },
  'a failed network reload': {
    check: 'T01',
    topics: ['tasks', 'network'],
    plant: (lab) => lab.addTask('srvreload', 'networking', HOUR, "command 'ifreload -a' failed: exit code 1"),
  },
  'a failed migration': {
    check: 'T01',
    topics: ['tasks', 'guests'],
    vmid: 100,
    plant: (lab) => lab.addTask('qmigrate', 100, HOUR, 'migration aborted'),
  },
  'a migration that hangs': {
    check: 'T03',
    topics: ['tasks', 'guests'],
    vmid: 100,
    plant: (lab) => lab.addTask('qmigrate', 100, 30 * HOUR, 'running'),
  },
  "a guest's backup that hangs": {
    check: 'T03',
    topics: ['tasks', 'backups'],
    vmid: 100,
    plant: (lab) => lab.addTask('vzdump', 100, 30 * HOUR, 'running'),
  },
  "a container's full disk": {
    check: 'G03',
    topics: ['guests', ...ON_DISKS],
    vmid: 102,
    plant: (lab) => lab.addGuest(102, { type: 'lxc', row: { disk: 7.9 * GIB } }),
  },
  'no repository of Proxmox VE': {
    check: 'U08',
    topics: ['updates'],
    plant(lab) {
      const debian = { Types: ['deb'], URIs: ['http://mirror.example.com/debian'], Suites: ['trixie'], Components: ['main'] };
      const files = [{ path: '/etc/apt/sources.list', repositories: [{ ...debian, Enabled: 1 }] }];
      lab.responses['/nodes/{node}/apt/repositories'] = { files, errors: [], infos: [] };
    },
  },
  'a dead mail server': { check: 'N08', topics: ['nodes', 'notifications'], plant: (lab) => failService(lab, 'postfix') },
  'an unsupported release': {
    check: 'V04',
    isOfCluster: true,
    topics: ['versions', 'updates'],
    plant: (lab) => Object.assign(lab.responses, { '/version': { version: '7.4.20', release: '7.4' } }),
  },
  'no name server': {
    check: 'N13',
    topics: ['nodes', 'network'],
    plant: (lab) => Object.assign(lab.responses, { '/nodes/{node}/dns': {} }),
  },
  'a duplicate MAC address': {
    check: 'G20',
    skippedOnGuest: 'duplicates',
    topics: ['guests', 'network'],
    vmid: 102,
    plant: (lab) => lab.addGuest(102, { config: { net0: lab.guests[0].config.net0 } }),
  },
  'a missing bridge': { check: 'G22', ...OF_CARD, plant: (lab) => connect(lab, 'vmbr9') },
  'a VLAN that the bridge lacks': { check: 'G39', ...OF_CARD, plant: (lab) => useBridge(lab, FEW_VLANS, ',tag=20') },
  'trunks on a plain bridge': { check: 'G21', ...OF_CARD, plant: (lab) => useBridge(lab, {}, ',trunks=10;20') },
  'a bridge without autostart': { check: 'G36', ...OF_CARD, plant: (lab) => useBridge(lab, { autostart: 0 }) },
  'a bridge that is down': { check: 'W04', ...UNDER_CARD, plant: (lab) => useBridge(lab, { active: 0 }) },
  'a bridge whose port is gone': { check: 'W06', ...UNDER_CARD, plant: (lab) => useBridge(lab, LOST_PORT) },
  'a bond with one member left': { check: 'W05', ...UNDER_CARD, plant: (lab) => useBond(lab, 'eno2 eno8') },
  'a bond without members': { check: 'W05', ...UNDER_CARD, plant: (lab) => useBond(lab, 'eno7 eno8') },
  'a zone with an error': { check: 'W03', ...UNDER_CARD, plant: (lab) => useVnet(lab, { zone: { status: 'error' } }) },
  'a zone whose bridge has lost its port': { check: 'W06', ...UNDER_CARD, plant: (lab) => useVnet(lab, { bridge: LOST_PORT }) },
  'a zone on other nodes': { check: 'G22', ...OF_CARD, plant: (lab) => useVnet(lab, { zone: { nodes: 'pve2' } }) },
  'a VNet that was never applied': { check: 'G22', ...OF_CARD, plant: (lab) => useVnet(lab, { vnet: { state: 'new' } }) },
  'a VNet whose VLAN the bridge lacks': { check: 'G39', ...OF_CARD, plant: (lab) => useVnet(lab, { bridge: FEW_VLANS }) },
  "a card with its node's address": {
    check: 'G38',
    ...OF_CARD,
    vmid: 102,
    plant: (lab) => lab.addGuest(102, { type: 'lxc', config: { net0: 'name=eth0,bridge=vmbr0,ip=10.0.0.11/24' } }),
  },
  'a failed start': { check: 'G37', topics: ['guests'], vmid: 102, plant: failStart },
  "HA's error state": {
    check: 'H01',
    topics: ['ha', 'guests'],
    vmid: 102,
    plant(lab) {
      lab.addGuest(102, { status: 'stopped', row: { hastate: 'error' } });
      lab.responses['/cluster/ha/status/current'] = [
        { type: 'service', id: 'service:vm:102', sid: 'vm:102', node: 'pve1', state: 'error', crm_state: 'error' },
      ];
    },
  },
};
