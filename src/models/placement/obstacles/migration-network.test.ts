import { expect, test } from 'vitest';
import { askSmall } from '../../../../test/support/ask-small-cluster.ts';
import { modelFrom, type SmallGuest } from '../../../../test/support/small-cluster.ts';
import { stubCall } from '../../../../test/support/stub-call.ts';
import { ApiError } from '../../../api/errors.ts';
import { judgeMigration } from '../migration.ts';
import { readPlacement } from '../read-placement.ts';

type Row = Record<string, unknown>;

const V4 = '10.20.0.0/24';
const V6 = 'fd00:20::/64';
const INSIDE = { cidr: '10.20.0.11/24', cidr6: 'fd00:20::11/64' };
const OUTSIDE = { cidr: '192.0.2.13/24', cidr6: 'fd00:21::13/64' };
const FAILED = new ApiError('malformed-answer', 'unreadable');
const BRIDGE = { iface: 'vmbr0', type: 'bridge', active: 1, bridge_ports: 'eno1' };
const withPort = (port: Row) => ({ '/nodes/n3/network': [BRIDGE, { iface: 'eno2', type: 'eth', ...INSIDE, ...port }] });
const secondAddress = (cidr: string) => ({
  '/nodes/n3/network': [
    { ...BRIDGE, ...INSIDE },
    { iface: 'eno2', type: 'eth', active: 1, cidr },
  ],
});
const MEMBERS = [
  { type: 'cluster', name: 'small', quorate: 1 },
  ...[1, 2, 3].map((id) => ({ type: 'node', name: `n${id}`, online: 1, ip: `10.20.0.1${id}` })),
];

function clusterOf(network: string | undefined, third: Row, guest: SmallGuest = {}) {
  const nodes = { n1: { vmbr0: INSIDE }, n2: { vmbr0: INSIDE }, n3: { vmbr0: third } };
  return { nodes, guests: { 100: guest }, options: { migration: { type: 'secure', network } } };
}

test.each<[string, ReturnType<typeof clusterOf>, Row, string]>([
  ['inside', clusterOf(V4, INSIDE), {}, 'yes'],
  ['outside', clusterOf(V4, OUTSIDE), {}, 'unknown'],
  ['inside an IPv6 network', clusterOf(V6, INSIDE), {}, 'yes'],
  ['outside an IPv6 network', clusterOf(V6, OUTSIDE), {}, 'unknown'],
  ['outside, for a stopped container', clusterOf(V4, OUTSIDE, { type: 'lxc', status: 'stopped' }), {}, 'unknown'],
  ['without a migration network', clusterOf(undefined, OUTSIDE), {}, 'yes'],
  ['like all others, outside', clusterOf('10.99.0.0/24', OUTSIDE), {}, 'yes'],
  ['inside by a port that is up', clusterOf(V4, OUTSIDE), withPort({ active: 1 }), 'yes'],
  ['inside twice', clusterOf(V4, INSIDE), secondAddress('10.20.0.21/24'), 'unknown'],
  ['inside with one address on two ports', clusterOf(V4, INSIDE), secondAddress(INSIDE.cidr), 'yes'],
  ['inside by a port that is down', clusterOf(V4, OUTSIDE), withPort({ exists: 1 }), 'unknown'],
  ['inside by an alias', clusterOf(V4, OUTSIDE), withPort({ iface: 'vmbr0:1', type: 'alias' }), 'yes'],
  ['inside by its address in the cluster', clusterOf(V4, {}), { '/cluster/status': MEMBERS }, 'yes'],
  ['with unread options', clusterOf(V4, INSIDE), { '/cluster/options': FAILED }, 'unknown'],
])('a target %s', async (_, cluster, further, verdict) => {
  const { structured } = await askSmall(cluster, 'get_guest', { vmid: 100, sections: ['migration'] }, further);
  expect(structured?.['targets']).toContainEqual(
    expect.objectContaining({ node: 'n3', offline_migration: verdict, ha_recovery: 'yes' }),
  );
});

test('a reboot plan passes over the emptier node if that is outside', async () => {
  const cluster = clusterOf(V4, OUTSIDE);
  const nodes = { ...cluster.nodes, n3: { vmbr0: OUTSIDE, free: 200 } };
  const { structured } = await askSmall({ ...cluster, nodes }, 'get_node_status', { node: 'n1', sections: ['reboot'] });
  expect(structured?.['reboot_guests']).toMatchObject([{ action: 'migrate live', to: 'n2' }]);
});

test.each([
  [{}, "wasn't checked"],
  [{ '/nodes/n3/network': FAILED }, "can't see whether n3 has an address"],
])('if no node shows the network, with %j, the answer says: %s', async (further, remark) => {
  const cluster = clusterOf('10.99.0.0/24', OUTSIDE);
  const { structured } = await askSmall(cluster, 'get_guest', { vmid: 100, sections: ['migration'] }, further);
  expect(structured?.['targets']).toContainEqual(
    expect.objectContaining({ node: 'n3', remarks: expect.stringContaining(remark) }),
  );
});

test('a hidden bridge may hold the address', () => {
  const model = modelFrom({ guests: { 100: {} } }, { migrationNetwork: { cidr: V4 }, allBridges: false });
  expect(model.facts.inventory.guests.map((guest) => judgeMigration(model, guest).offline)).toEqual(['unknown']);
});

test("options that the token can't see don't read as no migration network", async () => {
  const { inventory } = modelFrom({ guests: { 100: {} } }).facts;
  const call = stubCall((path) => (path === '/access/permissions' || path === '/cluster/options' ? {} : []));
  const { data } = await readPlacement(call, inventory, { guests: inventory.guests, moving: inventory.guests });
  expect(data.facts.migrationNetwork).toBe('unread');
});
