/** Troubles with quorum, nodes, networks and Ceph, from the simulated API to the findings and the detail tools. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { checkContext } from '../../../src/findings/check.ts';
import { cephChecks } from '../../../src/health/ceph/checks.ts';
import type { AccessUser } from '../../../src/pve/access/read-access.ts';
import { parseCephStatus } from '../../../src/pve/ceph-map/parse-ceph.ts';
import { worldOf } from '../../support/demo-world.ts';
import { type Harness, openHarness } from '../../support/harness.ts';
import { access, factsOf } from '../../support/health-facts.ts';

const GIB = 2 ** 30;
let h: Harness;
let world: ReturnType<typeof worldOf>;
beforeEach(async () => {
  h = await openHarness();
  world = worldOf(h.demo);
});
afterEach(() => h.close());

async function ask(tool: string, args: Record<string, unknown>) {
  const { structured = {} } = await h.call(tool, args, { form: 'structured' });
  return structured;
}

const findingsOf = async (...check: string[]) => (await ask('check_health', { check }))['findings'] ?? [];
const changeNode = (name: string, change: object) => Object.assign(world.nodes.find((n) => n.node === name) ?? {}, change);

/** Leaves pve1 and one other as the only configured nodes. pve2 is online, and pve3 is offline. */
function pairWith(other: string): void {
  const { corosync } = world.areas.config;
  Object.assign(corosync ?? {}, { nodes: corosync?.nodes.filter(({ name }) => name === 'pve1' || name === other) });
}

const qdevice = (State: string) => ({ State, Model: 'Net', Algorithm: 'Fifty-Fifty split', 'QNetd host': '10.20.0.9:5403' });

test('a dead QDevice is critical, and the cause of the last vote', async () => {
  pairWith('pve2');
  Object.assign(world.areas.config, { qdevice: qdevice('Connect failed') });
  expect(await findingsOf('Q03', 'Q04', 'Q05')).toMatchObject([
    { id: 'PVE-Q04', severity: 'critical' },
    { id: 'PVE-Q03', caused_by: ['PVE-Q04'] },
  ]);
});

test('a connected QDevice raises nothing', async () => {
  pairWith('pve2');
  Object.assign(world.areas.config, { qdevice: qdevice('Connected') });
  expect(await findingsOf('Q03', 'Q04', 'Q05', 'Q10')).toEqual([]);
});

test('one node of two with quorum has had its votes lowered', async () => {
  pairWith('pve3');
  expect(await findingsOf('Q03', 'Q10')).toMatchObject([{ id: 'PVE-Q10', severity: 'critical' }]);
});

test.each([
  [0, [{ id: 'PVE-N01', severity: 'critical' }]],
  [40 * GIB, []],
])('a node at 99%% with %i bytes of ZFS cache', async (arcsize, expected) => {
  changeNode('pve1', { maxmem: 100 * GIB, mem: 99 * GIB, arcsize });
  expect((await ask('check_health', { check: 'N01', node: 'pve1' }))['findings'] ?? []).toMatchObject(expected);
});

test('virtualisation that is switched off explains why no VM runs', async () => {
  for (const guest of world.guests.values()) {
    if (guest.node === 'pve2') Object.assign(guest, { power: 'stopped' });
  }
  changeNode('pve2', { hvm: false });
  expect(await findingsOf('N16')).toMatchObject([{ severity: 'critical', on: [expect.stringContaining('pve2')] }]);
});

test('the check and the list of interfaces name the same renamed NIC', async () => {
  Object.assign(world.areas.maintenance.node('pve2'), {
    network: [
      { iface: 'enp4s0', type: 'eth' },
      { iface: 'enp5s0', type: 'eth', exists: 1 },
      { iface: 'vmbr0', type: 'bridge', active: 1, autostart: 1, bridge_ports: 'enp4s0' },
    ],
  });
  const names = expect.stringContaining('enp4s0');
  expect(await findingsOf('W06')).toMatchObject([{ severity: 'critical', evidence: names }]);
  expect(await ask('list_node_network', { node: 'pve2' })).toMatchObject({
    interfaces: [{ iface: 'enp4s0' }, { iface: 'enp5s0' }, { iface: 'vmbr0', problem: names }],
  });
});

test('the check and the Ceph status name the same pool with a single copy', async () => {
  const { ceph } = world.areas;
  Object.assign(ceph, { pools: ceph.pools.slice(-1).map((pool) => ({ ...pool, name: 'vm', size: 1, minSize: 1 })) });
  expect(await findingsOf('E09')).toMatchObject([{ severity: 'critical', on: [expect.stringContaining('vm')] }]);
  expect(await ask('get_ceph_status', {})).toMatchObject({ pools: [{ pool: 'vm', problem: expect.stringContaining('size 1') }] });
});

test("a node's answer names its ZFS cache and a stopped scheduler", async () => {
  changeNode('pve1', { maxmem: 128 * GIB, mem: 125 * GIB, arcsize: 104 * GIB });
  const scheduler = world.areas.maintenance.node('pve1').services.find((s) => s['name'] === 'pvescheduler');
  Object.assign(scheduler ?? {}, { state: 'dead', 'active-state': 'inactive' });
  const { text } = await h.call('get_node_status', { node: 'pve1' });
  expect(text).toMatch(/^mem_used_by: .*ZFS cache \(ARC\) 104 GiB/m);
  expect(text).toMatch(/^\w+\tPVE-N09\t.*pvescheduler/m);
  expect(text).not.toContain('PVE-N01');
});

test('Ceph is critical while placement groups are inactive, though it only warns', () => {
  const warning = (message: string) => ({ severity: 'HEALTH_WARN', summary: { message } });
  const checks = { MON_DISK_LOW: warning('low on space'), PG_AVAILABILITY: warning('12 pgs inactive') };
  const status = parseCephStatus({ health: { status: 'HEALTH_WARN', checks } });
  const facts = factsOf({ ceph: { status, flags: [], versions: [] } });
  expect(status.checks.map(({ check }) => check)).toEqual(['PG_AVAILABILITY', 'MON_DISK_LOW']);
  expect(cephChecks.find(({ id }) => id === 'PVE-E01')?.judge(facts, checkContext(0, {}))).toMatchObject([
    { fault: 'PG_AVAILABILITY', severity: 'critical' },
    { fault: 'MON_DISK_LOW', severity: 'warning' },
  ]);
});

test('root as the only administrator and an unseparated token that only reads are info', () => {
  const user = (name: string, tokens: AccessUser['tokens'] = []) => ({
    user: name,
    realm: 'pve',
    enabled: true,
    expires: 'never' as const,
    groups: [],
    legacyKeys: false,
    tokens,
  });
  const grant = (ugid: string, role: string) => ({ path: '/', type: 'user', ugid, role, propagate: true });
  const homelab = [user('root@pam'), user('mon@pve', [{ id: 'mon@pve!t', user: 'mon@pve', privsep: false, expires: 'never' }])];
  const acl = [grant('mon@pve', 'PVEAuditor')];
  expect(access({ users: homelab, acl }).findings).toMatchObject([
    { code: 'token-not-separated', severity: 'info' },
    { code: 'admin-without-second-factor', severity: 'info' },
  ]);
  const team = access({ users: [user('root@pam'), user('ada@pve')], acl: [grant('ada@pve', 'Administrator')] });
  expect(team.findings.map(({ severity }) => severity)).toEqual(['warning', 'warning']);
});
