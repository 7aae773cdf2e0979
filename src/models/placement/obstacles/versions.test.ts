import { expect, test } from 'vitest';
import { askSmall } from '../../../../test/support/ask-small-cluster.ts';
import type { SmallCluster, SmallGuest } from '../../../../test/support/small-cluster.ts';

const WITH_UID = { config: { meta: 'rtime=1790000000000,uid=aaaaabbbbbcccccddddf' } };
const CHANGED = { pending: { memory: 2048 } };

function clusterOf(guest: SmallGuest, ...versions: readonly string[]): SmallCluster {
  const nodes = Object.fromEntries(versions.map((version, at) => [`n${at + 1}`, { version }]));
  return { nodes, guests: { 100: guest }, options: { ha: 'shutdown_policy=migrate' } };
}

async function rebootPlan(cluster: SmallCluster) {
  return (await askSmall(cluster, 'get_node_status', { node: 'n1', sections: ['reboot'] })).structured?.['reboot_guests'];
}

test.each<[string, SmallGuest, string, string, string]>([
  ['a VM with a uid', WITH_UID, '9.3.1', '9.2.32', 'shut down'],
  ['a VM with a uid', WITH_UID, '9.3.1', '9.2.4', 'shut down'],
  ['a VM with a uid', WITH_UID, '9.3.1', '9.2.33', 'migrate live'],
  ['a VM with a uid', WITH_UID, '9.2.33', '9.3.0', 'migrate live'],
  ['a VM with a uid', WITH_UID, '9.2.21', '9.2.21', 'migrate live'],
  ['a VM with a uid', WITH_UID, '9.3.1', 'unknown', "can't tell"],
  ['a VM of HA with a uid', { ...WITH_UID, ha: 'started' }, '9.3.1', '9.2.21', 'stop it first'],
  ['a VM with pending changes', CHANGED, '9.3.1', '9.2.21', 'migrate live'],
  ['a container with a uid', { ...WITH_UID, type: 'lxc' }, '9.3.1', '9.3.1', 'migrate offline'],
  ['a container with a uid', { ...WITH_UID, type: 'lxc' }, '9.3.1', '9.2.21', 'shut down'],
  ['a container with pending changes', { ...CHANGED, type: 'lxc' }, '9.3.1', '9.2.21', 'shut down'],
  ['a container with pending changes', { ...CHANGED, type: 'lxc' }, '9.2.21', '9.2.21', 'migrate offline'],
  ['a plain container', { type: 'lxc' }, '9.3.1', '9.2.21', 'migrate offline'],
])('%s (%j), from %s to %s: %s', async (_, guest, from, to, action) => {
  expect(await rebootPlan(clusterOf(guest, from, to, to))).toMatchObject([{ action }]);
});

test('a guest with a uid goes to the node that is updated', async () => {
  expect(await rebootPlan(clusterOf(WITH_UID, '9.3.1', '9.2.21', '9.2.41'))).toMatchObject([
    { action: 'migrate live', to: 'n3' },
  ]);
});

test("a uid keeps a guest from migrating to an older node, but not from HA's recovery there", async () => {
  const cluster = clusterOf({ ...WITH_UID, ha: 'started' }, '9.3.1', '9.2.21', '9.2.21');
  const { structured } = await askSmall(cluster, 'get_guest', { vmid: 100, sections: ['migration'] });
  expect(structured?.['migration']).toMatchObject({ live_migration: 'no', offline_migration: 'no', ha_recovery: 'yes' });
});
