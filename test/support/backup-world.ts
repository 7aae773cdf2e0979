/** Two nodes that make, prune, delete and restore backups, and log that as Proxmox VE does. The world knows which archives exist. */

import { createSimulatedClock } from 'fake-proxmox/simulated-clock.ts';
import { ApiError } from '../../src/api/errors.ts';
import { runTool } from '../../src/toolkit/run-tool.ts';
import { DAY, HOUR } from '../../src/util/time/durations.ts';
import { stubCall } from './stub-call.ts';
import { toolNamed } from './tool-named.ts';

export const NODES = ['n1', 'n2'];
const FIRST_MIDNIGHT = Date.UTC(2026, 5, 1) / 1000;
const UTC_OFFSET = -7 * HOUR;
const PRIVILEGES = ['Sys.Audit', 'VM.Audit', 'Datastore.Audit', 'Pool.Audit'];

const localTime = (time) => new Date((time + UTC_OFFSET) * 1000).toISOString().slice(0, 19).replace('T', ' ');
const hex = (number) => number.toString(16).toUpperCase().padStart(8, '0');

export class BackupWorld {
  now = FIRST_MIDNIGHT;
  nodes = NODES;
  /** The nodes that run no jobs. */
  offline = new Set();
  /** `identity` tells the guests apart that have had a VMID. Each has a second volume, which `savesData` includes in backups. */
  guests = [100, 101, 102, 103, 104].map((vmid) => ({
    vmid,
    identity: vmid,
    name: `g${vmid}`,
    type: vmid % 2 === 0 ? 'qemu' : 'lxc',
    node: vmid < 103 ? 'n1' : 'n2',
    started: FIRST_MIDNIGHT - 100 * DAY,
    savesData: true,
    fails: false,
  }));
  /** `state` is `on` or `dead`; or `asleep` or `disabled`, which are on for the scheduled runs. */
  nas = { name: 'nas', type: 'nfs', path: '/mnt/nas', shared: 1, state: 'on' };
  pbs = { name: 'pbs', type: 'pbs', shared: 1, state: 'on' };
  local = { name: 'local', type: 'dir', path: '/var/lib/vz', shared: 0, state: 'on' };
  storages = [this.nas, this.pbs, this.local];
  jobs = [];
  archives = [];
  tasks = [];
  requests = [];
  /** Answers a request in the world's place, unless it returns undefined. */
  override = () => undefined;

  /** Without `vmids`, the job selects all guests but those in `exclude`. It runs every night, unless it `isWeekly`. */
  addJob(id, storage, more = {}) {
    const job = { id, storage, enabled: true, keep: 3, ...more };
    this.jobs.push(job);
    return job;
  }

  guest(vmid) {
    return this.guests.find((guest) => guest.vmid === vmid);
  }

  guestsOf({ vmids, exclude }, node) {
    return this.guests
      .filter(({ vmid }) => !exclude?.includes(vmid))
      .filter((guest) => guest.node === (node ?? guest.node) && (vmids?.includes(guest.vmid) ?? true));
  }

  addTask(node, type, id, log, { status = 'OK', start = this.now, user = 'root@pam', ...truth } = {}) {
    const upid = `UPID:${node}:00000001:${hex(this.tasks.length)}:${hex(start)}:${type}:${id}:${user}:`;
    this.now += 5;
    const row = { upid, node, type, id: String(id), user, status, starttime: start, endtime: this.now };
    const task = { ...row, row, log: [...log, status === 'OK' ? 'TASK OK' : `TASK ERROR: ${status}`], ...truth };
    this.tasks.unshift(task);
    this.now += 1;
    return task;
  }

  /** Starts all jobs that are due together at 02:00, and moves on to 09:00. */
  nights(count = 1) {
    for (let night = 0; night < count; night += 1) {
      const start = (Math.floor(this.now / DAY) + 1) * DAY + 2 * HOUR;
      this.now = start;
      const due = this.jobs.filter((job) => job.enabled && nextRunOf(job, start - DAY) === start);
      for (const job of due) this.runJob(job, () => '--quiet 1', { start });
      this.now = start + 7 * HOUR;
    }
  }

  runNow(job, user = 'root@pam') {
    this.runJob(job, (node) => `--node ${node}${job.vmids ? ' --all 0' : ''}`, { user });
  }

  runJob(job, marks, more) {
    const all = job.exclude?.length ? `--all 1 --exclude ${job.exclude}` : '--all 1';
    const options = `${job.pool ? `--pool ${job.pool}` : (job.vmids?.join(' ') ?? all)} --mode snapshot --prune-backups 'keep-last=${job.keep}'`;
    for (const node of this.nodes.filter((one) => !this.offline.has(one))) {
      const guests = this.guestsOf(job, node);
      if (guests.length > 0 || !job.vmids)
        this.run(node, guests, job, `${options} ${marks(node)}`, { job, selection: job.vmids, ...more });
    }
  }

  backUpNow(guest, storage) {
    return this.run(guest.node, [guest], { storage }, `${guest.vmid} --mode snapshot --remove 0 --node ${guest.node}`, {});
  }

  run(node, guests, { storage, keep }, options, more) {
    const id = guests.length === 1 ? guests[0].vmid : '';
    const about = { start: this.now, storage, ...more };
    const isScheduled = more.start !== undefined;
    if (storage.state === 'dead' || (storage.state !== 'on' && !isScheduled)) {
      const status = `could not activate storage '${storage.name}': storage '${storage.name}' is not online`;
      for (const guest of guests) guest.lastArchive = undefined;
      return this.addTask(node, 'vzdump', id, [], { ...about, status, isRefused: true });
    }
    const log = [
      ...(about.start < this.now ? ['INFO: trying to get global lock - waiting...', 'INFO: got global lock'] : []),
      `INFO: starting new backup job: vzdump ${options} --storage ${storage.name}`,
      ...guests.flatMap((guest) => this.backUp(guest, storage, keep, more.job)),
    ];
    return this.addTask(node, 'vzdump', id, log, { ...about, status: guests.some(({ fails }) => fails) ? 'job errors' : 'OK' });
  }

  backUp(guest, storage, keep, job) {
    const { vmid, type, node, identity, savesData } = guest;
    const { path } = storage;
    const time = this.now;
    const name = path
      ? `vzdump-${type}-${vmid}-${localTime(time).replace(/[-:]/g, '_').replace(' ', '-')}.${type === 'qemu' ? 'vma' : 'tar'}`
      : `${type === 'qemu' ? 'vm' : 'ct'}/${vmid}/${new Date(time * 1000).toISOString().replace('.000', '')}`;
    const opening = [
      `Starting Backup of VM ${vmid} (${type})`,
      `Backup started at ${localTime(time)}`,
      ...volumeLines(guest),
      path ? `creating vzdump archive '${path}/dump/${name}'` : `creating Proxmox Backup Server archive '${name}'`,
    ].map((line) => `INFO: ${line}`);
    this.now += 30;
    guest.lastArchive = undefined;
    if (guest.fails) return [...opening, `ERROR: Backup of VM ${vmid} failed - disk of ${guest.name} is unreadable`];
    const archive = { vmid, type, identity, savesData, storage, path, node, time, name, job };
    guest.lastArchive = archive;
    this.archives.unshift(archive);
    const closing = [
      ...(keep === undefined ? [] : this.prune(archive, keep)),
      `Finished Backup of VM ${vmid} (00:00:30)`,
      `Backup finished at ${localTime(this.now)}`,
    ];
    return [...opening, ...closing.map((line) => `INFO: ${line}`)];
  }

  /** A backup server doesn't name what it prunes. */
  prune({ vmid, storage, path, node }, keep) {
    const group = this.archivesOf(vmid).filter((one) => one.storage === storage && (storage.shared || one.node === node));
    const removed = group.slice(keep);
    this.archives = this.archives.filter((one) => !removed.includes(one));
    return [
      `prune older backups with retention: keep-last=${keep}`,
      ...(path ? removed.map((one) => `removing backup '${volumeOf(one)}'`) : []),
      `pruned ${removed.length} backup(s)`,
    ];
  }

  /** Those that a storage still holds, newest first. */
  archivesOf(vmid) {
    return this.archives.filter((one) => one.vmid === vmid && one.path === one.storage.path);
  }

  delete(archive, node = archive.node) {
    this.archives = this.archives.filter((one) => one !== archive);
    return this.addTask(node, 'imgdel', `${archive.vmid}@${archive.storage.name}`, [`Removed volume '${volumeOf(archive)}'`]);
  }

  guestTask(guest, action, log = []) {
    const type = guest.type === 'qemu' ? `qm${action}`.replace('qmm', 'qm') : `vz${action}`;
    const task = this.addTask(guest.node, type, guest.vmid, log);
    guest.started = this.now;
    return task;
  }

  restore(guest, archive) {
    const { path, name } = archive;
    const ofVm = path
      ? `restore vma archive: vma extract -v -r /var/tmp/vzdumptmp1.fifo ${path}/dump/${name} /var/tmp/vzdumptmp1`
      : `restore proxmox backup image: /usr/bin/pbs-restore --repository pbs:main ${name} drive-scsi0.img.fidx /dev/zd0`;
    guest.identity = archive.vmid === guest.vmid ? archive.identity : this.now;
    return this.guestTask(guest, 'restore', [guest.type === 'qemu' ? ofVm : `restoring '${volumeOf(archive)}' now..`]);
  }

  recreate(guest) {
    this.guestTask(guest, 'destroy');
    this.guestTask(guest, 'create');
    guest.identity = this.now;
  }

  remove(guest) {
    this.guests = this.guests.filter((other) => other !== guest);
    return this.guestTask(guest, 'destroy');
  }

  migrate(guest) {
    this.guestTask(guest, 'migrate');
    guest.node = NODES.find((node) => node !== guest.node);
  }

  /** A session of a token with the role PVEAuditor, which can't list backups. */
  connect() {
    const answer = (path, params, query) => {
      this.requests.push({ path, ...params, ...query });
      return this.override(path, params, query) ?? responseOf(this, path, params, query) ?? [];
    };
    return stubCall(answer, '9.3.1', createSimulatedClock((this.now + 60) * 1000)).session;
  }

  async ask(tool, args = {}, session = this.connect()) {
    const outcome = await runTool(toolNamed(tool), args, session, { form: 'structured', maxChars: 1e6 });
    if (outcome.structured === undefined) throw new Error(outcome.text);
    return outcome.structured;
  }
}

function nextRunOf({ isWeekly }, now) {
  const next = (Math.floor(now / DAY) + 1) * DAY + 2 * HOUR;
  return isWeekly ? next + ((7 - new Date(next * 1000).getUTCDay()) % 7) * DAY : next;
}

export function volumeOf({ storage, name }) {
  return `${storage.name}:backup/${name}`;
}

/** A VM that `savesNoDisk` has `backup=0` on both its disks. */
function volumeLines({ vmid, type, name, savesData, savesNoDisk, dataKey = 'scsi1' }) {
  if (savesNoDisk) {
    const excluded = [`'scsi0' 'tank:root-${vmid}'`, `'${dataKey}' 'tank:data-${vmid}'`];
    return [
      `VM Name: ${name}`,
      ...excluded.map((disk) => `exclude disk ${disk} (backup=no)`),
      ...['efidisk0', 'tpmstate0'].map((key) => `include disk '${key}' 'tank:${key}-${vmid}' 1M`),
    ];
  }
  if (type === 'qemu') {
    const disk = `disk '${dataKey}' 'tank:data-${vmid}'`;
    return [
      `VM Name: ${name}`,
      `include disk 'scsi0' 'tank:root-${vmid}' 8G`,
      savesData ? `include ${disk} 500G` : `exclude ${disk} (backup=no)`,
    ];
  }
  const data = savesData
    ? "including mount point mp0 ('/data') in backup"
    : "excluding volume mount point mp0 ('/data') from backup (disabled)";
  return [`CT Name: ${name}`, "including mount point rootfs ('/') in backup", data];
}

function configOf({ vmid, type, savesData, savesNoDisk, dataKey = 'scsi1' }) {
  const root = `tank:root-${vmid},size=8G${savesNoDisk ? ',backup=0' : ''}`;
  const data = `tank:data-${vmid},size=500G,backup=${Number(savesData && !savesNoDisk)}`;
  return type === 'qemu' ? { scsi0: root, [dataKey]: data } : { rootfs: root, mp0: `${data},mp=/data` };
}

function resourcesOf({ nodes, guests, storages, now }) {
  const enabled = storages.filter(({ state }) => state !== 'disabled');
  const storageOn = (node, { name, type, shared, state, content = 'backup' }) => ({
    ...{ type: 'storage', storage: name, plugintype: type, content, shared, node },
    status: state === 'on' ? 'available' : 'unknown',
  });
  return [
    ...nodes.map((node) => ({ type: 'node', node, status: 'online', uptime: 400 * DAY, maxmem: 9, mem: 1 })),
    ...nodes.map((node) => ({ type: 'storage', storage: 'tank', content: 'images', node, status: 'available' })),
    ...nodes.flatMap((node) => enabled.map((storage) => storageOn(node, storage))),
    ...guests.map(({ vmid, type, name, node, lock, pool, started }) => ({
      ...{ vmid, type, name, node, lock, pool },
      ...{ status: 'running', template: 0, uptime: now + 60 - started },
    })),
  ];
}

/** A point for every two hours of ten days. */
function pointsOf({ now }, isMeasured) {
  const times = Array.from({ length: 120 }, (_, at) => (Math.floor(now / (2 * HOUR)) - 119 + at) * 2 * HOUR);
  return times.map((time) => (isMeasured(time) ? { time, total: 9, used: 1, cpu: 0.1 } : { time }));
}

export function responseOf(world, path, { node, upid, vmid, id, storage }, query) {
  switch (path) {
    case '/access/permissions':
      return { [query.path ?? '/']: Object.fromEntries(PRIVILEGES.map((name) => [name, 1])) };
    case '/access/roles':
      return [{ roleid: 'Reader', privs: PRIVILEGES.join() }];
    case '/access/acl':
      return [{ path: '/', type: 'user', ugid: 'tester@pve', roleid: 'Reader', propagate: 1 }];
    case '/cluster/resources':
      return resourcesOf(world);
    case '/storage':
      return world.storages.map(({ name, state, ...row }) => ({
        ...row,
        ...{ storage: name, content: row.content ?? 'backup', disable: Number(state === 'disabled') },
      }));
    case '/cluster/backup':
      return world.jobs.map((job) => ({
        ...{
          id: job.id,
          enabled: Number(job.enabled),
          schedule: job.isWeekly ? 'sun 02:00' : '02:00',
          storage: job.storage.name,
          mode: 'snapshot',
        },
        ...(job.pool ? { pool: job.pool } : job.vmids ? { vmid: job.vmids.join() } : { all: 1, exclude: job.exclude?.join() }),
        'prune-backups': { 'keep-last': job.keep },
        'next-run': nextRunOf(job, world.now),
        ...job.row,
      }));
    case '/cluster/backup/{id}/included_volumes': {
      const volumesOf = (guest) =>
        Object.entries(configOf(guest)).map(([key, value], at) => ({
          id: `${guest.vmid}:${key}`,
          name: value.split(',')[0],
          included: !guest.savesNoDisk && (at === 0 || guest.savesData),
        }));
      const guests = world.guestsOf(world.jobs.find((job) => job.id === id));
      return { children: guests.map((guest) => ({ id: guest.vmid, children: volumesOf(guest) })) };
    }
    case '/nodes/{node}/qemu/{vmid}/pending':
    case '/nodes/{node}/lxc/{vmid}/pending':
      return Object.entries(configOf(world.guest(vmid))).map(([key, value]) => ({ key, value }));
    case '/nodes/{node}/storage/{storage}/prunebackups':
      return new ApiError('forbidden', 'Permission check failed', { status: 403 });
    case '/nodes/{node}/rrddata':
      return pointsOf(world, () => true);
    case '/nodes/{node}/storage/{storage}/rrddata': {
      const isDead = world.storages.some(({ name, state }) => name === storage && state === 'dead');
      return pointsOf(world, (time) => (isDead ? time < world.now - 3 * HOUR : time % DAY === 2 * HOUR));
    }
    case '/cluster/tasks':
      return world.nodes.flatMap((one) => world.tasks.filter((task) => task.node === one).slice(0, 25)).map(({ row }) => row);
    case '/nodes/{node}/tasks':
      return world.tasks
        .filter((task) => task.node === node && task.type === (query.typefilter ?? task.type) && query.source !== 'active')
        .filter((task) => task.id === String(query.vmid ?? task.id) && task.starttime <= (query.until ?? world.now))
        .map(({ row }) => row);
    case '/nodes/{node}/tasks/{upid}/log':
      return world.tasks.find((task) => task.upid === upid).log.map((t, at) => ({ n: at + 1, t }));
    default:
      return undefined;
  }
}
