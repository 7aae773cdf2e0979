/** The first line of an answer about all clusters quotes the cluster that matters most, wherever that is configured. */
import { expect, test } from 'vitest';
import { DAY, HOUR, type HomeLab, NOW } from '../../support/home-lab.ts';
import { askLabs, labWith } from '../../support/several-labs.ts';

type Change = (lab: HomeLab) => unknown;

const respond =
  (path: string, data: unknown): Change =>
  (lab) =>
    Object.assign(lab.responses, { [path]: data });
const fill =
  (share: number): Change =>
  (lab) =>
    Object.assign(lab.storages[1], { used: share * lab.storages[1].total });
const expireIn = (days: number) =>
  respond('/nodes/{node}/certificates/info', [{ filename: 'pve-ssl.pem', notafter: NOW + days * DAY }]);
const addGuest =
  (own: object): Change =>
  (lab) =>
    lab.addGuest(900, own);
const loseNode: Change = (lab) => {
  Object.assign(lab, { nodes: ['pve1', 'pve2'], offlineNodes: ['pve2'] });
  lab.addGuest(901, { status: 'unknown', row: { node: 'pve2' } });
};
const breakPool: Change = (lab) => Object.assign(lab.pools[0], { health: 'DEGRADED' });
const wearDisk: Change = (lab) => Object.assign(lab.disks[0], { wearout: 12 });
const nothing: Change = () => undefined;

function replicate(state: object): Change {
  const job = { id: '100-0', guest: 100, jobnum: 0, source: 'pve1', target: 'pve2', type: 'local', schedule: '*/15' };
  return (lab) => {
    lab.responses['/cluster/replication'] = [job];
    lab.responses['/nodes/{node}/replication'] = [{ ...job, last_sync: NOW - 60, next_sync: NOW + 600, fail_count: 0, ...state }];
  };
}

function manageWithHa(state: string): Change {
  return respond('/cluster/ha/status/current', [
    { type: 'quorum', id: 'quorum', node: 'pve1', quorate: 1, status: 'OK' },
    { type: 'master', id: 'master', node: 'pve1', timestamp: NOW, status: 'pve1 (active, now)' },
    { type: 'service', id: 'service:vm:100', sid: 'vm:100', node: 'pve1', state, crm_state: state, request_state: 'started' },
  ]);
}

function runCeph(health: string, code: string, status = 'up'): Change {
  const checks = { [code]: { severity: health, summary: { message: code } } };
  const osd = { id: 0, name: 'osd.0', type: 'osd', host: 'pve1', status, in: 1, percent_used: health === 'HEALTH_ERR' ? 40 : 88 };
  return (lab) => {
    lab.responses['/cluster/ceph/status'] = { health: { status: health, checks } };
    lab.responses['/nodes/{node}/ceph/status'] = { health: { status: health, checks } };
    lab.responses['/nodes/{node}/ceph/osd'] = { root: { children: [{ type: 'host', name: 'pve1', children: [osd] }] } };
  };
}

const grant =
  (...privileges: string[]): Change =>
  (lab) =>
    lab.privileges.push(...privileges);

/** A question, the trouble or answer that must lead, and a lesser one in the first cluster. */
const CASES: readonly (readonly [tool: string, args: object, worst: Change, lesser: Change])[] = [
  ['check_backup_coverage', {}, addGuest({ backupAges: [] }), addGuest({ backupAges: [4 * DAY] })],
  ['check_backup_coverage', {}, (lab) => Object.assign(lab.jobs[0], { enabled: 0 }), nothing],
  ['check_backup_coverage', { vmid: 100 }, (lab) => Object.assign(lab.guests[0], { backupAges: [] }), nothing],
  ['check_backup_coverage', { state: 'no-job' }, (lab) => lab.jobs.pop(), nothing],
  ['list_backup_jobs', {}, (lab) => Object.assign(lab.jobs[0], { storage: 'gone' }), nothing],
  ['list_backup_jobs', {}, (lab) => lab.jobs.pop(), nothing],
  ['list_storage', {}, fill(0.99), fill(0.88)],
  ['list_storage', {}, (lab) => Object.assign(lab.storages[2], { status: 'unknown' }), fill(0.88)],
  ['check_capacity', {}, fill(0.99), fill(0.91)],
  ['check_capacity', { memory: '400G' }, (lab) => Object.assign(lab.memory, { total: 4 * lab.memory.total }), nothing],
  ['list_nodes', {}, loseNode, nothing],
  ['get_node_status', { node: 'pve1' }, breakPool, (lab) => Object.assign(lab, { rootUsed: 9 * lab.rootUsed })],
  ['list_node_disks', { health: true }, breakPool, wearDisk],
  ['list_node_network', {}, (lab) => lab.interfaces.push({ iface: 'vmbr1', type: 'bridge', autostart: 1 }), nothing],
  ['list_guests', {}, loseNode, addGuest({ config: { lock: 'backup' } })],
  ['list_guests', {}, addGuest({ config: { lock: 'backup' } }), nothing],
  ['list_guests', { sort: 'disk' }, addGuest({ fileSystems: [{ share: 0.99 }] }), nothing],
  ['list_guests', { query: 'g900' }, addGuest({}), nothing],
  ['list_guests', { where: ['name=g900'] }, addGuest({}), loseNode],
  ['search_inventory', { query: 'g900' }, addGuest({}), nothing],
  [
    'list_snapshots',
    {},
    respond('/nodes/{node}/qemu/{vmid}/snapshot', [{ name: 'half', snaptime: NOW, snapstate: 'prepare' }]),
    respond('/nodes/{node}/qemu/{vmid}/snapshot', [{ name: 'old', snaptime: NOW - DAY }]),
  ],
  ['list_recent_tasks', {}, (lab) => lab.addTask('qmstart', 100, HOUR, 'no room'), (lab) => lab.addTask('qmstart', 100, 60)],
  [
    'get_incident_timeline',
    {},
    (lab) => lab.addTask('qmstart', 100, HOUR / 2, 'no room'),
    (lab) => lab.addTask('qmstart', 100, 3000),
  ],
  ['list_certificates', {}, expireIn(-1), expireIn(5)],
  [
    'list_replication',
    {},
    replicate({ fail_count: 5, error: 'no tunnel' }),
    replicate({ last_sync: NOW - DAY, next_sync: NOW - DAY }),
  ],
  ['get_ha_status', {}, manageWithHa('error'), manageWithHa('migrate')],
  ['get_ceph_status', {}, runCeph('HEALTH_ERR', 'OSD_FULL'), runCeph('HEALTH_WARN', 'RECENT_CRASH')],
  ['list_ceph_osds', {}, runCeph('HEALTH_ERR', 'OSD_DOWN', 'down'), runCeph('HEALTH_WARN', 'OSD_NEARFULL')],
  ['get_sdn', {}, (lab) => lab.zones.push({ zone: 'dmz', type: 'simple', status: 'error' }), nothing],
  ['check_token_access', {}, grant('VM.Allocate'), nothing],
  [
    'review_access',
    {},
    respond('/access/acl', [{ path: '/', type: 'user', ugid: 'ghost@pve', roleid: 'Gone', propagate: 1 }]),
    nothing,
  ],
  ['list_updates', {}, (lab) => lab.addTask('aptupdate', '', HOUR, 'no route'), nothing],
];

/** Healthy labs differ in their number of guests, so that most of their first lines do too. */
function labOfSize(size: number, change: Change): HomeLab {
  const lab = labWith(...Array.from({ length: size }, (_, index) => 100 + index));
  lab.responses['/nodes/{node}/apt/versions'] = [{ Package: 'pve-manager', OldVersion: '9.2.11', CurrentState: 'Installed' }];
  change(lab);
  return lab;
}

test.each(CASES)('%s %j leads with the last of three clusters (%#)', async (tool, args, worst, lesser) => {
  const labs = { first: labOfSize(1, lesser), second: labOfSize(2, nothing), last: labOfSize(1, worst) };
  const [merged, alone] = await Promise.all([askLabs(labs, tool, args), askLabs(labs, tool, { ...args, cluster: 'last' })]);
  const verdict = alone.firstLine.replace(/ \(.* shown\)\.$/, '');
  expect(merged.firstLine.match(/\b(?:first|second|last): /)?.[0], merged.firstLine).toBe('last: ');
  expect(merged.firstLine).toContain(`last: ${verdict}`);
});

test.each([
  ['check_backup_coverage', {}, addGuest({ backupAges: [] })],
  ['list_guests', { query: 'g900' }, addGuest({})],
  ['list_guests', { sort: 'disk' }, loseNode],
])('%s %j quotes the one of 20 clusters that stands out, and names one that is off', async (tool, args, change) => {
  const others = Array.from({ length: 18 }, (_, index) => [`customer-${index}`, labOfSize(1 + (index % 9), nothing)]);
  const labs = { ...Object.fromEntries(others), dark: 'off', odd: labOfSize(1, change) };
  const [merged, alone] = await Promise.all([askLabs(labs, tool, args), askLabs(labs, tool, { ...args, cluster: 'odd' })]);
  expect(merged.firstLine).toContain(`odd: ${alone.firstLine}`);
  expect(merged.firstLine).toContain('dark');
});

test("a cluster that needs another argument isn't called unreadable", async () => {
  const south = Object.assign(labWith(100), { nodes: ['pve1', 'pve2'] });
  const { firstLine } = await askLabs({ north: labWith(100), south }, 'get_node_status');
  expect(firstLine).toContain('south');
  expect(firstLine).not.toContain("Couldn't read");
});
