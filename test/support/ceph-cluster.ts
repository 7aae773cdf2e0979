/**
 * Three nodes with two SSDs each, and one NVMe disk on n3. Guests 100 to 103 have a disk on the storages vm, archive, ec and far.
 * `far` is on an external Ceph, `files` on CephFS, and the pool `fast` has no storage.
 */

import { ApiError } from '../../src/api/errors.ts';
import { rowsOf } from '../../src/api/lenient.ts';
import { runTool } from '../../src/toolkit/run-tool.ts';
import { GIB } from './small-cluster.ts';
import { stubCall } from './stub-call.ts';
import { toolNamed } from './tool-named.ts';

type Row = Record<string, unknown>;

export interface CephCluster {
  /** By code: the summary, then the details. */
  readonly checks?: Readonly<Record<string, readonly string[]>>;
  readonly muted?: boolean;
  /** Changes to the OSDs, by id. */
  readonly osds?: Readonly<Record<number, Row>>;
  /** How many PGs aren't active and clean, by state. */
  readonly groups?: Readonly<Record<string, number>>;
  readonly status?: Row;
  /** The names of the storages to keep. */
  readonly storages?: readonly string[];
  /** By path, as the allow-list has it. */
  readonly responses?: Row;
}

const NODES = ['n1', 'n2', 'n3'];
const ALL_GROUPS = 1000;
const rbd = { type: 'rbd', content: 'images', shared: 1 };
const STORAGES = [
  { ...rbd, storage: 'vm', pool: 'vm' },
  { ...rbd, storage: 'archive', pool: 'archive' },
  { ...rbd, storage: 'ec', pool: 'ec-meta', 'data-pool': 'ec-data' },
  { ...rbd, storage: 'far', pool: 'archive', monhost: '192.0.2.9' },
  { storage: 'files', type: 'cephfs', content: 'iso', shared: 1, 'fs-name': 'tank' },
  { storage: 'local', type: 'dir', content: 'images', shared: 0, path: '/srv' },
];
const POOLS = [
  { pool_name: 'vm' },
  { pool_name: 'archive' },
  { pool_name: 'ec-meta' },
  { pool_name: 'ec-data', type: 'erasure' },
  { pool_name: 'tank_data', application_metadata: { cephfs: { data: 'tank' } } },
  { pool_name: 'fast', crush_rule_name: 'nvme' },
].map((own, i) => ({ pool: i + 1, type: 'replicated', size: 3, min_size: 2, pg_num: 128, crush_rule_name: 'ssd', ...own }));
const OSDS = ['n1', 'n1', 'n2', 'n2', 'n3', 'n3', 'n3'].map((host, id) => ({
  id,
  host,
  device_class: id === 6 ? 'nvme' : 'ssd',
}));
const CRUSH = [
  ...OSDS.map(({ id, device_class }) => `device ${id} osd.${id} class ${device_class}`),
  ...NODES.map((node) => {
    const items = OSDS.filter(({ host }) => host === node).map(({ id }) => `\titem osd.${id} weight 0.1\n`);
    return `host ${node} {\n${items.join('')}}`;
  }),
  `root default {\n${NODES.map((node) => `\titem ${node} weight 0.2\n`).join('')}}`,
  ...['ssd', 'nvme'].map((kind) => `rule ${kind} {\n\tstep take default class ${kind}\n\tstep chooseleaf firstn 0 type host\n}`),
].join('\n');
const PRIVILEGES = { 'Sys.Audit': 1, 'Sys.Syslog': 1, 'VM.Audit': 1, 'Datastore.Audit': 1 };

export const TIMEOUT = new ApiError('upstream', 'got timeout', { status: 500, reason: 'got timeout' });

/** Of an OSD of 100 GiB. */
export const filled = (percent: number) => ({ bytes_used: percent * GIB, percent_used: percent });
export const DOWN_AND_OUT = { status: 'down', in: 0, reweight: 0, total_space: 1024, ...filled(0) };

/** The details of so many PGs of the pool with this number. */
export function groupLines(pool: number, count: number, text: string): string[] {
  return Array.from({ length: count }, (_, n) => `pg ${pool}.${n.toString(16)} is ${text}`);
}

function responsesOf({
  checks = {},
  muted = false,
  osds: changes = {},
  groups = {},
  status: more,
  storages: kept,
}: CephCluster): Row {
  const usual = { type: 'osd', status: 'up', in: 1, crush_weight: 0.1, reweight: 1, total_space: 100 * GIB, ...filled(30) };
  const osds = OSDS.map((osd) => ({ ...usual, ...osd, ...changes[osd.id] }));
  const reported = Object.entries(checks).map(([code, [message, ...details]]) => [
    code,
    { severity: 'HEALTH_WARN', muted, summary: { message }, detail: details.map((line) => ({ message: line })) },
  ]);
  const clean = Object.values(groups).reduce((left, count) => left - count, ALL_GROUPS);
  const states = Object.entries({ ...groups, 'active+clean': clean }).map(([state_name, count]) => ({ state_name, count }));
  const status = {
    health: { status: reported.length === 0 || muted ? 'HEALTH_OK' : 'HEALTH_WARN', checks: Object.fromEntries(reported) },
    monmap: { mons: NODES.map((name) => ({ name })) },
    quorum_names: NODES,
    mgrmap: { available: true, num_standbys: 1 },
    osdmap: {
      num_osds: osds.length,
      num_up_osds: osds.filter((osd) => osd.status === 'up').length,
      num_in_osds: osds.filter((osd) => osd.in === 1).length,
    },
    pgmap: { num_pgs: ALL_GROUPS, pgs_by_state: states, bytes_used: 210 * GIB, bytes_total: 700 * GIB },
    ...more,
  };
  const storages = STORAGES.filter(({ storage }) => kept?.includes(storage) !== false);
  const listed = storages.map((one) => ({ ...one, plugintype: one.type, type: 'storage', status: 'available' }));
  return {
    '/cluster/resources': [
      ...NODES.map((node) => ({ type: 'node', node, status: 'online', maxcpu: 8, maxmem: 64 * GIB, mem: GIB, uptime: 86_400 })),
      ...NODES.flatMap((node) => listed.map((one) => ({ ...one, node, disk: 60 * GIB, maxdisk: 1000 * GIB }))),
      ...[100, 101, 102, 103].map((vmid) => ({ type: 'qemu', node: 'n1', vmid, status: 'running', maxmem: GIB, uptime: 9 })),
    ],
    '/cluster/status': [
      { type: 'cluster', name: 'c', quorate: 1, nodes: 3 },
      ...NODES.map((name) => ({ type: 'node', name, online: 1, local: Number(name === 'n1') })),
    ],
    '/access/roles': [{ roleid: 'Reader', privs: Object.keys(PRIVILEGES).join() }],
    '/access/acl': [{ path: '/', type: 'user', ugid: 'tester@pve', roleid: 'Reader', propagate: 1 }],
    '/storage': storages,
    '/nodes/{node}/storage': storages.map((one) => ({ ...one, active: 1, used: 60 * GIB, avail: 940 * GIB, total: 1000 * GIB })),
    '/nodes/{node}/storage/{storage}/status': { active: 1, used: 60 * GIB, avail: 940 * GIB, total: 1000 * GIB },
    '/cluster/ceph/status': status,
    '/nodes/{node}/ceph/status': status,
    '/nodes/{node}/ceph/pool': POOLS,
    '/nodes/{node}/ceph/osd': { root: { children: osds } },
    '/nodes/{node}/ceph/crush': CRUSH,
    '/nodes/{node}/ceph/mon': NODES.map((name) => ({ name, host: name, state: 'running' })),
  };
}

export async function askCeph(cluster: CephCluster, tool: string, args: Row = {}, form: 'structured' | 'text' = 'structured') {
  const responses = { ...responsesOf(cluster), ...cluster.responses };
  const asked: string[] = [];
  const { session } = stubCall((path, params, query) => {
    asked.push(path);
    if (path in responses) return responses[path];
    if (path === '/access/permissions') return { [String(query['path'] ?? '/')]: PRIVILEGES };
    const scsi0 = `${STORAGES[Number(params['vmid']) - 100]?.storage}:vm-${params['vmid']}-disk-0,size=1G`;
    if (path.endsWith('/config')) return { scsi0 };
    if (path.endsWith('/pending')) return [{ key: 'scsi0', value: scsi0 }];
    return path.endsWith('/current') && 'vmid' in params ? { status: 'running', qmpstatus: 'running' } : [];
  });
  const { structured = {}, text } = await runTool(toolNamed(tool), args, session, { form, maxChars: 100_000 });
  const rows = (section: string) => rowsOf(structured[section]);
  return { answer: structured, text, asked, rows, findings: rows('findings').filter(({ id }) => String(id).startsWith('PVE-E')) };
}
