/** Set-ups that look like faults, and that some other data excuses. */
import { DAY, HOUR, HomeLab, NOW } from '../../support/home-lab.ts';
import { GIB } from '../../support/small-cluster.ts';

const DATA_DISK = { scsi1: 'tank:vm-101-disk-1,backup=0,size=500G' };
const BACKUP_SERVER = '10.0.0.40';
const START_FAILED = 'start failed: QEMU exited with code 1';

function selectOnlyFirstGuest(lab: HomeLab) {
  Object.assign(lab.jobs[0], { all: 0, vmid: '100' });
}

/** Adds two containers with the same interface on two nodes. A VNet of a simple zone doesn't connect those. */
function addIsolatedTwins(lab: HomeLab, options: string) {
  lab.nodes = ['pve1', 'pve2', 'pve3'];
  lab.responses['/cluster/sdn/zones'] = [{ zone: 'labs', type: 'simple' }];
  lab.responses['/cluster/sdn/vnets'] = [{ vnet: 'inner', zone: 'labs', type: 'vnet' }];
  const config = { net0: `name=eth0,bridge=inner,${options}` };
  lab.addGuest(101, { type: 'lxc', config });
  lab.addGuest(102, { type: 'lxc', config, row: { node: 'pve2' } });
}

const SET_UPS = {
  'a backup server in a VM that leaves out its datastore'(lab) {
    lab.addGuest(101, { address: BACKUP_SERVER, config: DATA_DISK });
  },
  'a backup server in a VM that is in no job'(lab) {
    lab.addGuest(101, { address: BACKUP_SERVER, backupAges: [] });
    selectOnlyFirstGuest(lab);
  },
  'a backup server in a container'(lab) {
    lab.addGuest(101, { type: 'lxc', address: BACKUP_SERVER, config: { mp0: 'tank:subvol-101-disk-1,mp=/store,size=500G' } });
  },
  'an excluded disk on a SAN'(lab) {
    lab.storages.push({ storage: 'san', type: 'iscsi', content: 'images', shared: 1, total: 0, used: 0 });
    lab.addGuest(101, { config: { scsi1: 'san:0.0.1.scsi-36001,backup=0,size=500G' } });
  },
  'a script that backs up every guest'(lab) {
    lab.addGuest(101);
    lab.jobs = [];
  },
  'a script that backs up one guest'(lab) {
    lab.addGuest(101);
    selectOnlyFirstGuest(lab);
  },
  'a disabled job beside an enabled one'(lab) {
    lab.jobs.push({ ...lab.jobs[0], id: 'former', enabled: 0 });
  },
  'a new VM'(lab) {
    lab.addGuest(101, { uptime: 600, backupAges: [], config: { meta: `ctime=${NOW - HOUR}` } });
    lab.addTask('qmcreate', 101, HOUR);
  },
  'a new VM whose creation is not listed'(lab) {
    lab.addGuest(101, { uptime: 600, backupAges: [], config: { meta: `ctime=${NOW - HOUR}` } });
  },
  'a new container'(lab) {
    lab.addGuest(101, { type: 'lxc', uptime: 600, backupAges: [] });
    lab.addTask('vzcreate', 101, HOUR);
  },
  'a storage that reserves its disks'(lab) {
    Object.assign(lab.storages[1], { sparse: 0, used: 890 * GIB });
  },
  'an unused share that is off'(lab) {
    lab.storages.push({ storage: 'old', type: 'nfs', server: '10.0.0.50', content: 'images', shared: 1, status: 'unknown' });
  },
  "memory that ZFS's cache fills"(lab) {
    Object.assign(lab.memory, { used: 250 * GIB, arc: 45 * GIB });
    lab.addGuest(101, { row: { maxmem: 230 * GIB, mem: 200 * GIB } });
  },
  'one IP address in two isolated networks'(lab) {
    addIsolatedTwins(lab, 'ip=10.9.0.1/24');
  },
  'one MAC address in two isolated networks'(lab) {
    addIsolatedTwins(lab, 'hwaddr=BC:24:11:00:00:01,ip=dhcp');
  },
  'a snapshot that worked at the second attempt'(lab) {
    lab.addTask('qmsnapshot', 100, 2 * HOUR, 'snapshot feature is not available');
    lab.addTask('qmsnapshot', 100, HOUR);
  },
  'a failed start of a guest that has been removed'(lab) {
    lab.addTask('qmstart', 150, 2 * HOUR, START_FAILED);
    lab.addTask('qmdestroy', 150, HOUR);
  },
  'a guest that was shut down'(lab) {
    lab.addGuest(101, { status: 'stopped' });
    lab.addTask('qmstart', 101, 3 * DAY);
    lab.addTask('qmshutdown', 101, 2 * DAY);
  },
  'a guest that a running backup has locked'(lab) {
    lab.addGuest(101, { config: { lock: 'backup' } });
    lab.addTask('vzdump', 101, 300, 'running');
  },
  'a VM whose balloon driver has stopped, while its agent answers'(lab) {
    const blockstat = { scsi0: { idle_time_ns: 3 * HOUR * 1e9 } };
    lab.addGuest(101, { live: { ballooninfo: { last_update: NOW - 3 * HOUR, total_mem: GIB }, blockstat } });
  },
};

export const INNOCENT_SET_UPS = Object.keys(SET_UPS);

export function innocentLab(setUp: string) {
  const lab = new HomeLab();
  lab.addGuest(100);
  SET_UPS[setUp](lab);
  return lab;
}

export const DOUBT = /couldn't read /;
export const SERVER_ERROR = { status: 500, reason: 'got timeout' };
