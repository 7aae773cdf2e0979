/** A small cluster in which pvestatd's cache of a VM and its live status can differ, with the fields that qemu-server gives them. */

import { ApiError } from '../../src/api/errors.ts';
import { rowsOf } from '../../src/api/lenient.ts';
import { healthChecks } from '../../src/health/all-checks.ts';
import { runTool } from '../../src/toolkit/run-tool.ts';
import { GIB } from './small-cluster.ts';
import { stubCall } from './stub-call.ts';
import { toolNamed } from './tool-named.ts';

type Row = Record<string, unknown>;

export interface LiveVm {
  /** Changes to its row in the inventory, and to its live status. */
  readonly cached?: Row;
  readonly live?: Row;
  readonly config?: Row;
  /** Without this, no agent is enabled. */
  readonly agent?: 'answers' | 'silent' | 'abandoned';
}

export interface LiveCluster {
  /** On n1, from vmid 100 upwards. */
  readonly vms: readonly LiveVm[];
  /** How far n1's clock is ahead, in seconds. */
  readonly clockAhead?: number;
  readonly node?: Row;
  readonly form?: 'text' | 'structured';
  /** By path, as the allow-list has it. */
  readonly responses?: Row;
}

export const UPTIME = 86_400;
export const now = (): number => Math.floor(Date.now() / 1000);

/** What pvestatd lists, and what the API returns, if QEMU doesn't answer. */
export const MISSED = { mem: 1.2 * GIB, diskread: 0, diskwrite: 0 };
export const SILENT = { mem: 1.2 * GIB, 'running-qemu': undefined, blockstat: undefined, ballooninfo: undefined };

/** A live status with the last report and the last disk access so many seconds ago. */
export function quietFor(report: number, disks: number): Row {
  return { ballooninfo: { last_update: now() - report, total_mem: GIB }, blockstat: { scsi0: { idle_time_ns: disks * 1e9 } } };
}

const AGENT = {
  answers: { result: [] },
  silent: new ApiError('timeout', 'QEMU guest agent is not running', { status: 500 }),
  abandoned: new ApiError('timeout', 'The call ran out of time.'),
};
const PRIVILEGES = Object.fromEntries(['Sys', 'VM', 'VM.GuestAgent', 'Datastore'].map((kind) => [`${kind}.Audit`, 1]));
const ACCESS: Row = {
  '/access/roles': [{ roleid: 'Reader', privs: Object.keys(PRIVILEGES).join() }],
  '/access/acl': [{ path: '/', type: 'user', ugid: 'tester@pve', roleid: 'Reader', propagate: 1 }],
};

export async function askLive(
  { vms, clockAhead = 0, node, responses = {}, form = 'structured' }: LiveCluster,
  tool: string,
  args: Row = {},
) {
  const common = { status: 'running', cpu: 0.02, mem: 0.2 * GIB, memhost: 1.2 * GIB, maxmem: GIB, uptime: UPTIME };
  const nodeRow = { type: 'node', status: 'online', maxcpu: 8, maxmem: 512 * GIB, mem: GIB };
  const resources = [
    { ...nodeRow, node: 'n1', ...node },
    { ...nodeRow, node: 'n2' },
    ...vms.map(({ cached }, i) => ({ ...common, type: 'qemu', node: 'n1', vmid: 100 + i, diskread: 9, diskwrite: 9, ...cached })),
  ];
  const asked: string[] = [];
  const { session } = stubCall((path, params, query) => {
    asked.push(`${path.split('/').at(-1)} ${params['vmid'] ?? ''}`.trim());
    const vm = vms[Number(params['vmid']) - 100];
    const config = { agent: vm?.agent === undefined ? 0 : 1, ...vm?.config };
    if (path in responses) return responses[path];
    if (path === '/cluster/resources') return resources;
    if (path === '/access/permissions') return { [String(query['path'] ?? '/')]: PRIVILEGES };
    if (path === '/nodes/{node}/time') return { time: now() + (params['node'] === 'n1' ? clockAhead : 0) };
    if (vm === undefined) return ACCESS[path] ?? [];
    if (path.endsWith('/current'))
      return { ...common, pid: 839, qmpstatus: 'running', 'running-qemu': '10.0.2', ...quietFor(1, 1), ...vm.live };
    if (path.endsWith('/pending')) return Object.entries(config).map(([key, value]) => ({ key, value }));
    if (path.endsWith('/config')) return config;
    return path.includes('/agent/') ? AGENT[vm.agent ?? 'silent'] : [];
  });
  const { structured, text, errorKind } = await runTool(toolNamed(tool), args, session, { form, maxChars: 100_000 });
  if (errorKind !== undefined) throw new Error(text);
  return { answer: structured ?? {}, text, asked };
}

/** The overview names a finding's check only by its title. */
export function findingsIn(answer: Row) {
  return rowsOf(answer['findings']).map(({ what, severity }) => ({
    id: healthChecks.find((c) => c.what === what)?.id,
    severity,
  }));
}
