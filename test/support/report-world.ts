/** Adds a spare node, an unused storage, nodes that go off, a firewall, HA, replication and a daily report to the world of backups. */

import { ApiError } from '../../src/api/errors.ts';
import { entriesAccepting } from '../../src/cli/accept/entries.ts';
import { readHealthBase } from '../../src/health/engine/read-base.ts';
import { examine } from '../../src/health/run/examine.ts';
import { checkOf } from '../../src/health/run/select-checks.ts';
import { createCall } from '../../src/pve/api/call.ts';
import { readForReport } from '../../src/report/read-for-report.ts';
import { createRuntime } from '../../src/server/runtime.ts';
import { BackupWorld, responseOf } from './backup-world.ts';
import { reportOf } from './reports.ts';
import { load, VALID_ENV } from './settings.ts';

const TANK = { storage: 'tank', type: 'dir', path: '/tank', content: 'images,rootdir' };

const DATABASE_RULE = { pos: 0, enable: 1, type: 'in', action: 'ACCEPT', proto: 'tcp', dport: '3306' };

function haRow({ vmid, type, node, ha }) {
  const sid = `${type === 'qemu' ? 'vm' : 'ct'}:${vmid}`;
  return { id: `service:${sid}`, type: 'service', sid, node, state: ha, request_state: ha === 'error' ? 'started' : ha };
}

function replicationRow({ vmid, node, replica: { isEnabled, fails } }, now) {
  const state = { last_sync: now - (fails ? 86_400 : 60), last_try: now - 60, fail_count: fails ? 40 : 0, duration: 2 };
  return {
    id: `${vmid}-0`,
    guest: vmid,
    source: node,
    target: node === 'n1' ? 'n2' : 'n1',
    disable: Number(!isEnabled),
    ...state,
  };
}

export class ReportWorld extends BackupWorld {
  nodes = ['n1', 'n2', 'n3'];
  votes = { n1: 1, n2: 1, n3: 1 };
  archive = { name: 'archive', type: 'nfs', path: '/mnt/archive', shared: 1, state: 'on' };
  storages = [this.nas, this.pbs, this.archive];
  health = { ignore: [], thresholds: {} };
  /** The datacenter's. A guest's own `firewall` has `isOn`, and `isExposed` for a rule that opens a port to everyone. */
  isFirewallOn = true;
  /** What the last report saved. */
  saved = undefined;

  constructor() {
    super();
    this.addJob('all', this.pbs);
    this.addJob('some', this.nas, { vmids: [100, 101] });
    this.nights(3);
  }

  override = (path, params, query) => {
    if (this.offline.has(params.node)) return new ApiError('node-unreachable', 'No route to host', { status: 595 });
    const members = this.nodes.map((name) => ({ type: 'node', name, online: Number(!this.offline.has(name)) }));
    if (path === '/cluster/status') return [{ type: 'cluster', name: 'lab', quorate: 1 }, ...members];
    if (path === '/cluster/config/nodes') return this.nodes.map((name) => ({ name, quorum_votes: String(this.votes[name]) }));
    if (path === '/cluster/config/qdevice') return {};
    if (path === '/nodes/{node}/disks/lvm') return { children: [] };
    if (path === '/nodes/{node}/dns') return { dns1: '192.0.2.1' };
    if (path === '/storage') return [...responseOf(this, path, params, query), TANK];
    if (path.endsWith('/pending')) return [...responseOf(this, path, params, query), { key: 'onboot', value: 1 }];
    if (path !== '/cluster/resources') return this.protectionResponse(path, params);
    const unreported = (row) => ({ ...row, uptime: undefined, status: row.type === 'node' ? 'offline' : 'unknown' });
    return responseOf(this, path, params, query).map((row) => (this.offline.has(row.node) ? unreported(row) : row));
  };

  /** A guest's `ha` is its HA state, and its `replica` has `isEnabled` and `fails`. */
  protectionResponse(path, { node, vmid }) {
    const { firewall } = this.guest(vmid) ?? {};
    if (path === '/cluster/firewall/options') return { enable: Number(this.isFirewallOn) };
    if (firewall && path.endsWith('/firewall/options')) return firewall.isOn ? { enable: 1 } : {};
    if (firewall && path.endsWith('/firewall/rules'))
      return [{ ...DATABASE_RULE, source: firewall.isExposed ? undefined : '10.0.0.0/24' }];
    if (path === '/cluster/ha/status/current') {
      const master = { id: 'master', type: 'master', node: 'n1', status: 'n1 (active)', timestamp: this.now + 60 };
      return this.guests.some(({ ha }) => ha) ? [master, ...this.guests.filter(({ ha }) => ha).map(haRow)] : undefined;
    }
    const replicated = this.guests.filter((guest) => guest.replica && guest.node === (node ?? guest.node));
    return path.endsWith('/replication') ? replicated.map((guest) => replicationRow(guest, this.now)) : undefined;
  }

  connect() {
    return { ...super.connect(), health: this.health };
  }

  /** Accepts what these checks find now. */
  async accept(...ids) {
    const call = createCall(this.connect());
    const { verdict } = await examine(call, await readHealthBase(call), { checks: ids.map(checkOf), isAboutAll: true });
    this.health.ignore.push(...entriesAccepting(verdict.findings, verdict.clusterObjects, { reason: 'meant' }));
  }

  /** Lets a night pass, and returns the morning's report. */
  async morning(options = {}) {
    this.nights();
    const session = { ...this.connect(), isForReport: true };
    const runtime = { ...createRuntime(await load({ env: VALID_ENV }), session.clock), session: () => session };
    const data = await readForReport(runtime, false, { budgetMs: 300_000 });
    if ('error' in data) throw new Error(data.error);
    const report = reportOf(data, this.saved, options);
    this.saved = report.saved;
    return report;
  }
}
