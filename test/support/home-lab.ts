/**
 * A healthy single node on the simulated clock, to which a test adds guests, faults and delays. Like a real node, it has three
 * workers, and cancels nothing. A health check of it costs a fraction of the demo's.
 */
import { createSimulatedClock } from 'fake-proxmox/simulated-clock.ts';
import pLimit from 'p-limit';
import { cancelledError } from '../../src/api/errors.ts';
import { timeoutError } from '../../src/api/transport-error.ts';
import { Secret } from '../../src/redact/secret.ts';
import { createRuntime } from '../../src/server/runtime.ts';
import { runTool } from '../../src/toolkit/run-tool.ts';
import { settingsFor } from './harness.ts';
import { type Job, jobOf } from './node-workers.ts';
import { GIB } from './small-cluster.ts';
import { toolNamed } from './tool-named.ts';

export const NOW = Date.UTC(2026, 10, 30, 12) / 1000;
export const HOUR = 3_600;
export const DAY = 24 * HOUR;
const UPTIME = 20 * DAY;
const SERVICES = ['chrony', 'pve-cluster', 'pvedaemon', 'pveproxy', 'pvescheduler', 'pvestatd'];
const AUDITED = ['Sys', 'VM', 'VM.GuestAgent', 'Datastore', 'SDN', 'Mapping', 'Pool'];
const NO_AGENT = { status: 500, reason: 'QEMU guest agent is not running' };
const NO_CEPH = { status: 500, reason: 'binary not installed: /usr/bin/ceph-mon' };

export class HomeLab {
  /** Further nodes make it a cluster. They are alike, and only the first has tasks. */
  nodes = ['pve1'];
  urls = ['https://127.0.0.1:8006'];
  /** Those of `nodes` that are off. */
  offlineNodes = [];
  /** How many seconds the Date header is ahead of this machine. */
  dateAhead = 0;
  privileges = AUDITED.map((kind) => `${kind}.Audit`);
  health = { ignore: [], thresholds: {} };
  /** Whether the owner lets answers show notes. */
  notes = false;
  memory = { total: 256 * GIB, used: 40 * GIB, arc: 0 };
  rootUsed = 9 * GIB;
  storages = [
    { storage: 'local', type: 'dir', path: '/var/lib/vz', content: 'iso', total: 90 * GIB, used: 9 * GIB },
    { storage: 'tank', type: 'zfspool', pool: 'tank', sparse: 1, content: 'images,rootdir', total: 900 * GIB, used: 200 * GIB },
    {
      storage: 'pbs',
      type: 'pbs',
      server: '10.0.0.40',
      datastore: 'main',
      content: 'backup',
      shared: 1,
      total: 4000 * GIB,
      used: 900 * GIB,
    },
  ];
  pools = [{ name: 'tank', health: 'ONLINE', size: 930 * GIB, alloc: 200 * GIB }];
  disks = [{ devpath: '/dev/sda', type: 'ssd', serial: 'A1', size: 930 * GIB, used: 'ZFS', health: 'PASSED', wearout: 95 }];
  jobs = [{ id: 'nightly', type: 'vzdump', enabled: 1, all: 1, schedule: '02:00', storage: 'pbs', mode: 'snapshot' }];
  guests = [];
  tasks = [];
  /** Interfaces besides eno1 and vmbr0, and the diff of the pending network changes. */
  interfaces = [];
  networkChanges = undefined;
  /** A zone's `status` is the one on each node. */
  zones = [];
  vnets = [];
  /** Further responses, by the path in the allow-list. A function is given the request. */
  responses = {};
  /** How long a request keeps its worker, in milliseconds. */
  takes = (_job: Job): number => 0;
  /** Whether a request is lost on its way, so that it takes no worker and gets no response. */
  isLost = (_job: Job, _url: string): boolean => false;
  /** Returns the status and reason with which a request fails, if it does. */
  fails = (_job: Job) => undefined;

  /** Adds a running guest with a backup from last night. A VM's `agent` answers, unless it is `silent`. */
  addGuest(vmid: number, { config = {}, ...own } = {}) {
    const mac = `BC:24:11:00:00:${vmid.toString(16)}`;
    const usual =
      own.type === 'lxc'
        ? { rootfs: `tank:subvol-${vmid}-disk-0,size=8G`, net0: `name=eth0,bridge=vmbr0,hwaddr=${mac},ip=dhcp`, unprivileged: 1 }
        : { scsi0: `tank:vm-${vmid}-disk-0,size=8G`, boot: 'order=scsi0', net0: `virtio=${mac},bridge=vmbr0`, agent: '1' };
    const state = { type: 'qemu', status: 'running', uptime: own.status === 'stopped' ? 0 : 10 * DAY, fileSystems: [{}] };
    this.guests.push({ vmid, ...state, backupAges: [10 * HOUR], ...own, config: { ...usual, onboot: 1, ...config } });
  }

  addTask(type: string, id: number | string, age: number, status = 'OK') {
    const starttime = NOW - age;
    const upid = `UPID:pve1:00000A00:0000B000:${starttime.toString(16).toUpperCase()}:${type}:${id}:root@pam:`;
    const end = status === 'running' ? {} : { endtime: starttime + 5, status };
    this.tasks.push({ upid, node: 'pve1', type, id: String(id), user: 'root@pam', starttime, ...end });
    this.tasks.sort((a, b) => b.starttime - a.starttime);
  }

  /** Starts a server with empty caches. `traffic.peak` is the most requests that the node had at once. */
  start(clock = createSimulatedClock(1000 * NOW)) {
    const workersByNode = new Map(this.nodes.map((node) => [node, pLimit(3)]));
    const traffic = { sent: [], peak: 0 };
    const work = async (job: Job) => {
      const ms = this.takes(job);
      if (ms > 0) await new Promise<void>((end) => clock.after(ms, end));
      const failure = this.fails(job) ?? usualFailure(this, job);
      const data = failure ? null : applyQuery(dataFor(this, job, Math.floor(clock.now() / 1000)), job.query);
      const body = JSON.stringify({
        ...pageOf(data, job),
        changes: job.path.endsWith('/network') ? this.networkChanges : undefined,
      });
      return {
        status: 200,
        reason: 'OK',
        ...failure,
        body,
        contentType: 'application/json',
        serverTime: clock.now() + 1000 * this.dateAhead,
      };
    };
    const get = (url: string, _token: string, { signal, timeoutMs }) =>
      new Promise((resolve, reject) => {
        const job = jobOf(url);
        const workers = workersByNode.get(job.node) ?? workersByNode.get(this.nodes[0]);
        traffic.sent.push(job);
        signal.addEventListener('abort', () => reject(cancelledError()));
        const cancel = clock.after(timeoutMs, () => reject(timeoutError('timeout', timeoutMs)));
        if (this.isLost(job, url)) return;
        (job.path.startsWith('/nodes/') ? workers(work, job) : work(job)).then(resolve, reject).finally(cancel);
        traffic.peak = Math.max(traffic.peak, workers.activeCount + workers.pendingCount);
      });
    const settings = settingsFor({
      name: 'lab',
      urls: this.urls,
      tokenId: 'mcp@pve!test',
      tokenSecret: new Secret('00000000-0000-4000-8000-000000000009'),
      tls: { verify: true, fingerprints: [] },
      timeoutMs: 10_000,
    });
    const runtime = createRuntime({ ...settings, health: this.health, notes: this.notes }, clock, () => ({
      get,
      close: async () => undefined,
    }));
    return { clock, runtime, traffic, get };
  }

  /** Starts a server that stays up. An answer's `sent` and `ms` are those of its own call. */
  serve(sharedClock = undefined) {
    const { clock, runtime, traffic } = this.start(sharedClock);
    return {
      clock,
      async ask(tool: string, args = {}, options = {}) {
        const [sentBefore, began] = [traffic.sent.length, clock.elapsed()];
        const outcome = await clock.run(
          runTool(toolNamed(tool), args, [runtime.session()], { form: 'text', maxChars: 10_000, withViewData: true, ...options }),
        );
        return { ...outcome, ...traffic, sent: traffic.sent.slice(sentBefore), ms: clock.elapsed() - began };
      },
      pass: (seconds: number) => clock.run(new Promise((end) => clock.after(1000 * seconds, end))),
      close: () => clock.run(runtime.close()),
      traffic,
    };
  }

  /** Makes a new server's first call. */
  async ask(tool: string, args = {}, options = {}) {
    const server = this.serve();
    const answer = await server.ask(tool, args, options);
    await server.close();
    return { ...answer, ...server.traffic };
  }

  guestOf({ path }: Job) {
    const vmid = Number(/\/(?:qemu|lxc)\/(\d+)\//.exec(path)?.[1]);
    return this.guests.find((guest) => guest.vmid === vmid);
  }
}

function usualFailure(lab: HomeLab, job: Job) {
  if (job.path.includes('/ceph/') && lab.responses[job.template] === undefined) return NO_CEPH;
  return job.path.includes('/agent/') && lab.guestOf(job).agent === 'silent' ? NO_AGENT : undefined;
}

/** A task's log comes in pages. */
function pageOf(data, { template, query: { start = 0, limit = 50 } }: Job) {
  if (!template.endsWith('/tasks/{upid}/log') || !Array.isArray(data)) return { data };
  return { data: data.slice(Number(start), Number(start) + Number(limit)), total: data.length };
}

function applyQuery(data, query) {
  if (!Array.isArray(data)) return data;
  const filters = {
    vmid: (row) => String(row.vmid ?? row.id) === query.vmid,
    typefilter: (row) => row.type === query.typefilter,
    content: (row) => row.content.includes(query.content),
    since: (row) => !(row.starttime < Number(query.since)),
    source: (row) => query.source !== 'active' || row.endtime === undefined,
    errors: (row) => row.status !== 'OK',
  };
  return data.filter((row) => Object.keys(query).every((name) => filters[name]?.(row) ?? true));
}

function dataFor(lab: HomeLab, job: Job, now: number) {
  const response = lab.responses[job.template];
  if (response !== undefined) return typeof response === 'function' ? response(job) : response;
  const guest = lab.guestOf(job);
  if (guest !== undefined) return guestResponses(guest, now)[job.template.split('{vmid}/')[1]] ?? [];
  const [, nodePath] = job.template.split('/nodes/{node}/');
  const respond = nodePath === undefined ? clusterResponses(lab, job, now)[job.template] : nodeResponses(lab, job, now)[nodePath];
  return respond?.() ?? (/(?:options|config|totem|qdevice|defaults|repositories)$/.test(job.template) ? {} : []);
}

function guestRow({ vmid, type, status, uptime, config, row }, now: number) {
  const figures = { maxcpu: 2, cpu: 0.03, maxmem: 2 * GIB, mem: GIB, maxdisk: 8 * GIB, diskread: 9, diskwrite: 9 };
  return {
    vmid,
    type,
    status,
    node: 'pve1',
    name: `g${vmid}`,
    lock: config.lock,
    uptime: uptime && uptime + now - NOW,
    ...figures,
    ...row,
  };
}

function guestResponses(guest, now: number) {
  const { vmid, status, config, fileSystems, address = `10.0.0.${vmid}` } = guest;
  const qemu = status === 'running' ? { pid: 4_000 + vmid, 'running-qemu': '10.0.2' } : {};
  const addresses = [{ 'ip-address': address, 'ip-address-type': 'ipv4', prefix: 24 }];
  const nic = { name: 'eth0', 'hardware-address': `bc:24:11:00:00:${vmid.toString(16)}`, 'ip-addresses': addresses };
  return {
    config,
    pending: Object.entries(config).map(([key, value]) => ({ key, value })),
    'status/current': { ...guestRow(guest, now), status, qmpstatus: status, ...qemu, ...guest.live },
    'firewall/options': {},
    interfaces: [{ ...nic, inet: `${address}/24` }],
    'agent/info': { result: { version: '10.0.2' } },
    'agent/network-get-interfaces': { result: [nic] },
    'agent/get-fsinfo': {
      result: fileSystems.map(({ mountpoint = '/', share = 0.3 }, unit) => ({
        ...{ name: `sd${'ab'[unit]}1`, mountpoint, type: 'ext4', 'total-bytes': 8e9, 'used-bytes': share * 8e9 },
        disk: [{ 'bus-type': 'scsi', bus: 0, target: 0, unit, serial: `0QEMU_QEMU_HARDDISK_drive-scsi${unit}` }],
      })),
    },
  };
}

const addressOf = (node: string) => `10.0.0.1${node.at(-1)}`;

function clusterResponses(lab: HomeLab, { query }: Job, now: number) {
  const isOnline = (node: string) => !lab.offlineNodes.includes(node);
  const figures = {
    maxcpu: 64,
    cpu: 0.05,
    maxmem: lab.memory.total,
    mem: lab.memory.used,
    maxdisk: 90 * GIB,
    disk: lab.rootUsed,
  };
  return {
    '/version': () => ({ version: '9.2.11', release: '9.2' }),
    '/access/permissions': () => ({ [query.path ?? '/']: Object.fromEntries(lab.privileges.map((name) => [name, 1])) }),
    '/access/roles': () => [{ roleid: 'Reader', privs: lab.privileges.join() }],
    '/access/acl': () => [{ path: '/', type: 'user', ugid: 'mcp@pve', roleid: 'Reader', propagate: 1 }],
    '/cluster/status': () => [
      ...(lab.nodes.length > 1 ? [{ type: 'cluster', name: 'lab', quorate: 1 }] : []),
      ...lab.nodes.map((name) => ({
        type: 'node',
        name,
        online: Number(isOnline(name)),
        local: Number(name === 'pve1'),
        ip: addressOf(name),
      })),
    ],
    '/cluster/config/nodes': () => (lab.nodes.length > 1 ? lab.nodes.map((name) => ({ name, quorum_votes: '1' })) : []),
    '/cluster/resources': () => [
      ...lab.guests.map((guest) => guestRow(guest, now)),
      ...lab.nodes.flatMap((node) => [
        { type: 'node', node, status: isOnline(node) ? 'online' : 'offline', uptime: UPTIME + now - NOW, ...figures },
        ...lab.storages.map(({ type, used, total, ...row }) => ({
          ...{ type: 'storage', node, status: 'available', plugintype: type, disk: used, maxdisk: total },
          ...row,
        })),
        ...lab.zones.map(({ zone, status = 'available' }) => ({ type: 'sdn', sdn: zone, node, status })),
      ]),
    ],
    '/cluster/sdn/zones': () => lab.zones.map(({ status, ...zone }) => zone),
    '/cluster/sdn/vnets': () => lab.vnets,
    '/cluster/backup': () => lab.jobs,
    '/cluster/tasks': () => lab.tasks,
    '/cluster/notifications/targets': () => [{ name: 'phone', type: 'gotify' }],
    '/cluster/notifications/matchers': () => [{ name: 'all', mode: 'all', target: ['phone'] }],
    '/storage': () => lab.storages.map(({ total, used, status, ...definition }) => definition),
  };
}

function nodeResponses(lab: HomeLab, { path, node }: Job, now: number) {
  const { total, used, arc } = lab.memory;
  const point = { cpu: 0.05, iowait: 0, memtotal: total, memused: used, arcsize: arc };
  const taskStatus = () => lab.tasks.find(({ upid }) => decodeURIComponent(path).includes(upid)).status;
  return {
    version: () => ({ version: '9.2.11', release: '9.2' }),
    status: () => ({
      uptime: UPTIME + now - NOW,
      pveversion: 'pve-manager/9.2.11/0',
      loadavg: [1, 1, 1],
      cpuinfo: { cpus: 64, hvm: '1' },
      memory: { total, used },
    }),
    time: () => ({ timezone: 'UTC', time: now, localtime: now }),
    dns: () => ({ dns1: '10.0.0.1' }),
    subscription: () => ({ status: 'notfound' }),
    rrddata: () => Array.from({ length: 60 }, (_, minute) => ({ ...point, time: now - 60 * (59 - minute) })),
    services: () =>
      SERVICES.map((name) => ({ name, service: name, state: 'running', 'active-state': 'active', 'unit-state': 'enabled' })),
    network: () => [
      { iface: 'eno1', type: 'eth', active: 1, exists: 1 },
      {
        iface: 'vmbr0',
        type: 'bridge',
        active: 1,
        autostart: 1,
        bridge_ports: 'eno1',
        cidr: `${addressOf(node)}/24`,
        gateway: '10.0.0.1',
      },
      ...lab.interfaces,
    ],
    tasks: () => lab.tasks.filter((task) => task.node === node),
    'tasks/{upid}/log': () => [{ n: 1, t: taskStatus() === 'OK' ? 'TASK OK' : `TASK ERROR: ${taskStatus()}` }],
    'disks/list': () => lab.disks,
    'disks/smart': () => ({ health: lab.disks[0].health, type: 'ata', attributes: [] }),
    'disks/lvm': () => ({ children: [] }),
    'disks/zfs': () => lab.pools.map((pool) => ({ ...pool, free: pool.size - pool.alloc })),
    'disks/zfs/{name}': () => {
      const { name, health } = lab.pools.find((pool) => path.endsWith(`/${pool.name}`));
      return { name, state: health, errors: 'No known data errors', children: [] };
    },
    storage: () => lab.storages.map((row) => ({ ...row, enabled: 1, active: Number(!row.status), avail: row.total - row.used })),
    'storage/{storage}/prunebackups': () =>
      lab.guests.flatMap(({ vmid, type, backupAges }) =>
        backupAges.map((age) => {
          const time = new Date(1000 * (NOW - age)).toISOString().replace('.000', '');
          return {
            volid: `pbs:backup/${type === 'lxc' ? 'ct' : 'vm'}/${vmid}/${time}`,
            vmid,
            type,
            ctime: NOW - age,
            mark: 'keep',
          };
        }),
      ),
  };
}
