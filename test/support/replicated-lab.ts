/**
 * A home cluster whose guests are under HA and replicated between ZFS pools. Its jobs change as those of Proxmox VE 9.2 do. Two
 * nodes have a QDevice, pve1 answers, and each report knows the one before.
 */
import { createSimulatedClock } from 'fake-proxmox/simulated-clock.ts';
import { readForReport } from '../../src/report/read-for-report.ts';
import { runTool } from '../../src/toolkit/run-tool.ts';
import { DAY, HOUR, HomeLab, NOW } from './home-lab.ts';
import { reportOf } from './reports.ts';
import { toolNamed } from './tool-named.ts';

export const SSH_FAILED = "command '/usr/bin/ssh -e none root@10.0.0.12 -- pvesr prepare-local-job 100-0' failed: exit code 255";
const BY_HA = 'task started by HA resource agent';
const NO_ROUTE = 'ssh: connect to host 10.0.0.12 port 22: No route to host';

export class ReplicatedLab extends HomeLab {
  now = NOW;
  /** The rows of the jobs. One without `last_sync` has just synced. `log` has the lines of its last run. */
  replication = [];
  rules = [];
  failback = 1;
  shutdownPolicy = undefined;
  /** The nodes without free memory. */
  fullNodes = [];
  bootedAt = {};
  lostAt = {};
  /** What the last report saved. */
  saved = undefined;

  constructor(nodes = ['pve1', 'pve2']) {
    super();
    this.nodes = nodes;
    const plain = new HomeLab();
    Object.assign(this.responses, {
      '/cluster/config/qdevice': nodes.length === 2 ? { Algorithm: 'Fifty-Fifty split', State: 'Connected' } : {},
      '/cluster/options': () => (this.shutdownPolicy ? { ha: { shutdown_policy: this.shutdownPolicy } } : {}),
      '/cluster/ha/status/current': () => this.haStatus(),
      '/cluster/ha/rules': () => this.rules,
      '/cluster/replication': () => this.replication.map(({ last_sync, last_try, next_sync, log, ...job }) => job),
      '/nodes/{node}/replication': ({ node }) => this.replication.filter(({ source }) => source === node).map(this.withState),
      '/nodes/{node}/replication/{id}/log': ({ path }) => numbered(this.replication.find(({ id }) => path.includes(id)).log),
      '/nodes/{node}/tasks/{upid}/log': ({ path }) => numbered(this.taskAt(path).log),
      '/nodes/{node}/tasks/{upid}/status': ({ path }) => ({ status: this.taskAt(path).endtime ? 'stopped' : 'running' }),
      '/cluster/resources': () => this.resources(plain.memory),
    });
    this.fails = ({ path }) =>
      this.offlineNodes.includes(path.split('/')[2]) ? { status: 595, reason: 'No route to host' } : undefined;
  }

  /** Adds an HA guest that HA started ten days ago, with a job to each other node. */
  addReplicated(vmid, { node = 'pve2', type = 'qemu', job = {}, isHa = true } = {}) {
    this.addGuest(vmid, { type, row: { node, hastate: isHa ? 'started' : undefined } });
    this.runGuest(this.guest(vmid), node, 10 * DAY);
    const targets = this.nodes.filter((other) => other !== node);
    this.replication.push(...targets.map((target, i) => ({ id: `${vmid}-${i}`, guest: vmid, source: node, target, ...job })));
    return this;
  }

  guest(vmid) {
    return this.guests.find((guest) => guest.vmid === vmid);
  }

  job(id = '100-0') {
    return this.replication.find((job) => job.id === id);
  }

  /** A task that began `ago` seconds ago. It has no end if `isRunning`. */
  addTaskOn(node, type, id, ago, { log = [], isRunning = false, seconds = 5 } = {}) {
    const starttime = this.now - ago;
    const upid = `UPID:${node}:00000A00:0000B000:${starttime.toString(16).toUpperCase()}:${type}:${id}:root@pam:`;
    const end = isRunning ? {} : { endtime: starttime + seconds, status: 'OK' };
    this.tasks.push({ upid, node, type, id: String(id), user: 'root@pam', starttime, ...end, log });
    this.tasks.sort((a, b) => b.starttime - a.starttime);
  }

  /** The node died half an hour ago, and HA has started its guests on another. Their jobs have lost their state. */
  failOver(from = 'pve2', to = 'pve1') {
    this.offlineNodes = [from];
    this.lostAt[from] = this.now - 1950;
    for (const guest of this.guests.filter(({ row }) => row.node === from)) {
      this.runGuest(guest, to, 1800);
      for (const job of this.moveJobs(guest, from, to)) {
        Object.assign(job, { last_sync: 0, last_try: 0, fail_count: 0, error: undefined });
        if (job.target === from && !job.disable) this.failOnce(job, 1700);
      }
    }
    return this;
  }

  /** The guest migrated `ago` seconds ago, which takes its jobs' state along. */
  migrate(vmid, to, ago = 600) {
    const guest = this.guest(vmid);
    const from = guest.row.node;
    this.addTaskOn(from, guest.type === 'qemu' ? 'qmigrate' : 'vzmigrate', vmid, ago + 10, { log: [BY_HA], seconds: 8 });
    this.runGuest(guest, to, ago);
    this.moveJobs(guest, from, to);
  }

  /** The node booted `ago` seconds ago. */
  boot(node, ago = 600) {
    this.offlineNodes = this.offlineNodes.filter((other) => other !== node);
    this.bootedAt[node] = this.now - ago;
    return this;
  }

  /** The job's last run, `ago` seconds ago, couldn't reach its target. */
  failOnce(job, ago) {
    Object.assign(job, { last_try: this.now - ago, fail_count: (job.fail_count ?? 0) + 1, error: SSH_FAILED, log: [NO_ROUTE] });
  }

  /** The job is enabled, and keeps to its schedule from now on. */
  sync(id = '100-0') {
    for (const key of ['disable', 'last_sync', 'last_try', 'fail_count', 'error']) delete this.job(id)[key];
    return this;
  }

  /** The job is enabled, but hasn't run yet. */
  reenable(id = '100-0') {
    delete this.job(id).disable;
    return this;
  }

  pass(seconds) {
    this.now += seconds;
    return this;
  }

  /** Returns the report's alarms that have changed, such as `new R06 100-0`, and whether it sends a message. */
  async report() {
    const { clock, runtime } = this.open();
    const session = { ...runtime.session(), isForReport: true };
    const data = await clock.run(readForReport({ ...runtime, session: () => session }, false, { budgetMs: 300_000 }));
    await clock.run(runtime.close());
    if ('error' in data) throw new Error(data.error);
    const report = reportOf(data, this.saved);
    this.saved = report.saved;
    const alarms = report.comparison?.changes.filter(({ finding }) => finding.severity !== 'info') ?? [];
    const changes = alarms.map(({ kind, finding }) => `${kind} ${finding.check.slice(4)} ${finding.on}`).sort();
    return { ...report, changes };
  }

  /** Returns a new server's first answer: `structured` is its data, `text` its text, and `sent` its requests. */
  async call(tool, args = {}) {
    const answers = [];
    for (const form of ['structured', 'text']) {
      const { clock, runtime, traffic } = this.open();
      const answer = await clock.run(runTool(toolNamed(tool), args, [runtime.session()], { form, maxChars: 50_000 }));
      await clock.run(runtime.close());
      answers.push({ ...answer, sent: traffic.sent });
    }
    return { ...answers[0], text: answers[1].text };
  }

  open() {
    for (const guest of this.guests) guest.backupAges = [NOW - this.now + 10 * HOUR];
    return this.start(createSimulatedClock(1000 * this.now));
  }

  runGuest(guest, node, ago) {
    Object.assign(guest, { uptime: NOW - this.now + ago || 1, row: { ...guest.row, node } });
    this.addTaskOn(node, guest.type === 'qemu' ? 'qmstart' : 'vzstart', guest.vmid, ago, { log: [BY_HA] });
  }

  moveJobs({ vmid }, from, to) {
    const jobs = this.replication.filter(({ guest }) => guest === vmid);
    return jobs.map((job) => Object.assign(job, { source: to, target: job.target === to ? from : job.target }));
  }

  taskAt(path) {
    return this.tasks.find(({ upid }) => decodeURIComponent(path).includes(upid));
  }

  withState = ({ log, ...job }) => {
    const { last_sync = this.now - 60, last_try = last_sync, fail_count = 0 } = job;
    const retry = this.offlineNodes.includes(job.target) ? 0 : last_try + 300 * fail_count;
    const next_sync = job.remove_job ? 1 : fail_count > 0 ? retry : last_try + 900;
    return { duration: 3, next_sync, ...job, last_sync, last_try, fail_count };
  };

  haStatus() {
    const [master] = this.nodes.filter((node) => !this.offlineNodes.includes(node));
    const heartbeatOf = (node) => (this.offlineNodes.includes(node) ? (this.lostAt[node] ?? this.now - 60) : this.now);
    return [
      { type: 'quorum', node: master, quorate: 1 },
      { type: 'master', node: master, status: `${master} (active)`, timestamp: this.now },
      ...this.nodes.map((node) => ({ type: 'lrm', node, status: `${node} (active)`, timestamp: heartbeatOf(node) })),
      ...this.guests
        .filter(({ row }) => row.hastate)
        .map(({ vmid, type, row }) => ({
          ...{ type: 'service', sid: `${type === 'qemu' ? 'vm' : 'ct'}:${vmid}`, node: row.node },
          ...{ state: row.hastate, request_state: 'started', failback: this.failback },
        })),
    ];
  }

  resources({ total, used }) {
    const guestRows = this.guests.map(({ vmid, type, status, uptime, row }) => ({
      ...{ vmid, type, status, name: `g${vmid}`, uptime: uptime + this.now - NOW, maxcpu: 2, cpu: 0.03 },
      ...{ maxmem: 2 ** 31, mem: 2 ** 30, maxdisk: 2 ** 33, diskread: 9, diskwrite: 9, ...row },
    }));
    const nodeRows = this.nodes.flatMap((node) => {
      const isOnline = !this.offlineNodes.includes(node);
      const uptime = this.now - (this.bootedAt[node] ?? NOW - 20 * DAY);
      const figures = {
        uptime,
        maxcpu: 64,
        cpu: 0.05,
        maxmem: total,
        mem: this.fullNodes.includes(node) ? total : used,
        maxdisk: 90 * 2 ** 30,
        disk: this.rootUsed,
      };
      return [
        { type: 'node', node, ...(isOnline ? { status: 'online', ...figures } : { status: 'offline' }) },
        ...this.storages.map(({ type, used: disk, total: maxdisk, ...row }) => ({
          ...{ ...row, type: 'storage', node, plugintype: type },
          ...(isOnline ? { status: 'available', disk, maxdisk } : { status: 'unknown' }),
        })),
      ];
    });
    return [...guestRows, ...nodeRows];
  }
}

function numbered(lines = []) {
  return lines.map((t, i) => ({ n: i + 1, t }));
}
