import { expect, test } from 'vitest';
import { askSmall, openSmall } from '../../../../test/support/ask-small-cluster.ts';
import { modelFrom, type SmallCluster, type SmallGuest, type SmallNode } from '../../../../test/support/small-cluster.ts';
import { ApiError } from '../../../api/errors.ts';
import { createCall } from '../../../pve/api/call.ts';
import { readPlacement } from '../read-placement.ts';
import { planReboot } from '../reboot.ts';

const OLD = { version: '9.1.9', machines: ['5.0', '10.0', '10.0+pve1', '10.1'] };
const FIRST = { version: '9.0.3', machines: ['9.2', '9.2+pve1', '10.0'] };
const NEW = { version: '9.2.11', machines: [...OLD.machines, '11.0', '11.0+pve1'] };
const PATCHED = { version: '9.2.20', machines: [...NEW.machines, '11.0+pve2'] };
const NEWEST = { version: '9.3.1', machines: ['6.0', '11.0', '11.1'] };
const MIGRATION = { vmid: 100, sections: ['migration'] };
const STATUS = '/nodes/n1/qemu/100/status/current';
const LIST = '/nodes/n2/capabilities/qemu/machines';
const FAILED = new ApiError('malformed-answer', 'unreadable');

const runsWith = (version: string) => ({ [STATUS]: { status: 'running', 'running-machine': `pc-q35-${version}` } });
const pinned = (version: string) => ({ machine: `pc-q35-${version}` });
const windows = (createdWith: string) => ({ ostype: 'win11', machine: 'q35', meta: `creation-qemu=${createdWith}` });

function clusterOf(guest: SmallGuest, from: SmallNode, to: SmallNode): SmallCluster {
  return { nodes: { n1: from, n2: to, n3: to }, guests: { 100: guest } };
}

type Row = Record<string, unknown>;

test.each<[string, Row, SmallNode, SmallNode, Row, string]>([
  ['to an older QEMU', {}, NEW, OLD, runsWith('11.0+pve0'), 'no yes yes'],
  ['to an older QEMU, with an alias', { machine: 'q35' }, NEW, OLD, runsWith('11.0+pve0'), 'no yes yes'],
  ['started before the update', {}, NEW, OLD, runsWith('10.1+pve0'), 'yes yes yes'],
  ['to a newer QEMU', {}, OLD, NEW, {}, 'yes yes yes'],
  ['to a lower patch level', {}, NEW, { ...NEW, version: '9.2.10' }, {}, 'yes yes yes'],
  ['to a node without its revision', {}, PATCHED, NEW, runsWith('11.0+pve2'), 'no yes yes'],
  ['to a node with its revision', {}, PATCHED, NEW, runsWith('11.0+pve1'), 'yes yes yes'],
  [
    'to a node that lists no revisions',
    {},
    OLD,
    { version: '8.2.4', machines: ['4.1', '9.0'] },
    runsWith('4.1+pve2'),
    'yes yes yes',
  ],
  ['pinned to a newer version', pinned('11.0'), NEW, OLD, {}, 'no no no'],
  ['pinned among other settings', { machine: 'viommu=intel,type=pc-q35-11.0' }, NEW, OLD, {}, 'no no no'],
  ['pinned to a version that both have', pinned('10.1'), NEW, OLD, {}, 'yes yes yes'],
  ['pinned to a dropped version', pinned('5.1'), NEW, NEWEST, {}, 'no no no'],
  ['an old Windows VM, after 5.1 is dropped', windows('8.1.2'), NEW, NEWEST, {}, 'no no no'],
  ['a new Windows VM, after 5.1 is dropped', windows('9.2.0'), NEW, NEWEST, {}, 'yes yes yes'],
  ['a new Windows VM, to an older QEMU', windows('11.0.0'), NEW, OLD, runsWith('11.0+pve0'), 'no yes yes'],
  ['with an unread running version', {}, NEW, OLD, { [STATUS]: FAILED }, 'unknown yes yes'],
  ['to a node with an empty list', pinned('11.0'), NEW, { ...OLD, machines: [] }, {}, 'yes yes yes'],
  ['to an older QEMU, without any status', {}, NEW, OLD, { '/nodes/n2/status': FAILED, ...runsWith('11.0') }, 'no yes yes'],
  ['with an unread list', {}, NEW, OLD, { [LIST]: FAILED, ...runsWith('11.0') }, 'unknown yes yes'],
  ['pinned, with an unread list', pinned('11.0'), NEW, OLD, { [LIST]: FAILED }, 'unknown unknown unknown'],
  ['pinned to what all of 9 has, with an unread list', pinned('10.0'), NEW, OLD, { [LIST]: FAILED }, 'yes yes yes'],
  ['pinned to a revision that 9.0 lacked', pinned('10.0+pve1'), NEW, FIRST, {}, 'no no no'],
  ['pinned to a version that 9.0 lacked', pinned('10.1'), NEW, FIRST, {}, 'no no no'],
  ['pinned, to a node of unknown release', pinned('10.0'), NEW, { version: '', machines: ['9.2'] }, {}, 'no no no'],
  ['pinned to an old version, with an unread list', pinned('5.1'), NEW, NEW, { [LIST]: FAILED }, 'unknown unknown unknown'],
  ['with the unread list of a lower patch level', {}, PATCHED, NEW, { [LIST]: FAILED, ...runsWith('11.0') }, 'yes yes yes'],
])('%s', async (_, config, from, to, further, verdicts) => {
  const { structured } = await askSmall(clusterOf({ config }, from, to), 'get_guest', MIGRATION, further);
  const [live_migration, offline_migration, ha_recovery] = verdicts.split(' ');
  expect(structured?.['targets']).toContainEqual(
    expect.objectContaining({ node: 'n2', live_migration, offline_migration, ha_recovery }),
  );
});

test.each([[pinned('11.0')], [{ runningmachine: 'pc-q35-11.0+pve0' }]])(
  "a stopped VM with %j moves to an older QEMU, but can't start there",
  async (config) => {
    const { structured } = await askSmall(clusterOf({ status: 'stopped', config }, NEW, OLD), 'get_guest', MIGRATION);
    expect(structured?.['migration']).toMatchObject({ offline_migration: 'yes', ha_recovery: 'no' });
  },
);

test.each([
  ['5.1', false],
  ['6.0', true],
])('after a reboot of a single node, a VM that is pinned to %s starts: %s', async (version, starts) => {
  const cluster = { nodes: { n1: NEWEST }, guests: { 100: { config: { onboot: 1, ...pinned(version) } } } };
  const { structured } = await askSmall(cluster, 'get_node_status', { node: 'n1', sections: ['reboot'] });
  expect(JSON.stringify(structured?.['reboot_guests']).includes('machine version')).toBe(!starts);
});

test.each([
  [{}, 'yes'],
  [{ '/nodes/n1/capabilities/qemu/machines': FAILED }, 'unknown'],
])('with an old pinned version and %j, a reboot is safe: %s', async (further, safe) => {
  const cluster = { nodes: { n1: NEW }, guests: { 100: { config: { onboot: 1, ...pinned('5.1') } } } };
  const { inventory } = modelFrom(cluster).facts;
  const { data: model } = await readPlacement(createCall(openSmall(cluster, further).session), inventory, inventory);
  expect(planReboot({ model, node: 'n1', policy: undefined, findings: [] }).verdict).toBe(safe);
});

test.each<[string, Row]>([
  ['get_node_status', { node: 'n1', sections: ['reboot'] }],
  ['get_ha_status', {}],
  ['search_inventory', { depends_on: 'node:n1' }],
  ['check_health', { areas: ['ha'] }],
])('%s knows that only the pinned one of two VMs has nowhere to go', async (tool, args) => {
  const guests = { 100: { ha: 'started' }, 101: { ha: 'started', config: pinned('11.0') } };
  const { structured } = await askSmall({ nodes: { n1: NEW, n2: OLD, n3: OLD }, guests }, tool, args, runsWith('10.1'));
  const rows = Object.values(structured ?? {})
    .filter(Array.isArray)
    .flat()
    .map((row) => JSON.stringify(row));
  const blocked = rows.filter((row) => row.includes('machine version 11.0'));
  expect(blocked).toEqual([expect.stringContaining('101')]);
});

test.each<[string, SmallGuest, SmallNode, Row, string]>([
  ['with a pending pin', { pending: pinned('11.0') }, OLD, runsWith('10.1'), 'yes no no'],
  ['with an unread running version, to a node of its own release', {}, NEW, { [STATUS]: FAILED }, 'yes yes yes'],
  [
    'to a node of its own release, whose status is unread',
    {},
    NEW,
    { '/nodes/n2/status': FAILED, [LIST]: FAILED },
    'yes yes yes',
  ],
])('beside an older node, a VM %s', async (_, guest, n2, further, verdicts) => {
  const cluster = { nodes: { n1: NEW, n2, n3: OLD }, guests: { 100: guest } };
  const { structured } = await askSmall(cluster, 'get_guest', MIGRATION, further);
  const [live_migration, offline_migration, ha_recovery] = verdicts.split(' ');
  expect(structured?.['targets']).toContainEqual(
    expect.objectContaining({ node: 'n2', live_migration, offline_migration, ha_recovery }),
  );
});

test('a pending pin alone gets the lists read', async () => {
  const cluster = clusterOf({ ha: 'started', pending: pinned('11.0') }, NEW, OLD);
  const { structured } = await askSmall(cluster, 'get_ha_status');
  expect(JSON.stringify(structured)).toContain('is too old');
});

test("a stopped VM's answer doesn't doubt an older QEMU", async () => {
  const { structured } = await askSmall(clusterOf({ status: 'stopped' }, NEW, OLD), 'get_guest', MIGRATION);
  expect(JSON.stringify(structured?.['targets'])).not.toContain('QEMU');
});

test('HA moves a pinned VM on from the only old node', async () => {
  const cluster = { nodes: { n1: NEW, n2: OLD, n3: NEW }, guests: { 100: { ha: 'started', config: pinned('11.0') } } };
  const { structured } = await askSmall(cluster, 'get_guest', MIGRATION);
  expect(structured?.['migration']).toMatchObject({ ha_recovery: 'yes' });
});

async function requestsFor(cluster: SmallCluster): Promise<readonly string[]> {
  const { session, paths } = openSmall(cluster, runsWith('11.0'));
  const { inventory } = modelFrom(cluster).facts;
  await readPlacement(createCall(session), inventory, { guests: inventory.guests, moving: inventory.guests });
  return paths.filter((path) => /\/(?:options|machines|version)$/.test(path) || path === STATUS).toSorted();
}

test.each<[string, SmallGuest, SmallNode, SmallNode]>([
  ['a VM within one release', {}, NEW, NEW],
  ['a pinned VM within one release', { config: pinned('10.1') }, NEW, NEW],
  ['an old Windows VM within 9.2', { config: windows('8.1.2') }, NEW, NEW],
  ['a VM that is pinned to what all of 9 has', { config: pinned('9.2+pve1') }, NEW, OLD],
  ['a VM to a newer release', {}, OLD, NEW],
  ['a container to an older release', { type: 'lxc' }, NEW, OLD],
])('moving %s takes only the request for the migration network', async (_, guest, from, to) => {
  expect(await requestsFor(clusterOf(guest, from, to))).toEqual(['/cluster/options']);
});

test("a VM isn't asked for its version if all nodes offer the same", async () => {
  const requests = await requestsFor(clusterOf({}, NEW, { ...NEW, version: '9.2.10' }));
  expect(requests).toEqual(['/cluster/options', ...['n1', 'n2', 'n3'].map((node) => LIST.replace('n2', node))]);
});

test("HA's review takes the releases from the nodes' status, which the checks read anyway", async () => {
  const cluster = clusterOf({ ha: 'started', config: { cpu: 'host', ...pinned('11.0') } }, NEW, NEW);
  const { session, paths } = openSmall(cluster);
  const { inventory } = modelFrom(cluster).facts;
  await readPlacement(createCall(session), inventory, { guests: inventory.guests });
  expect(paths.filter((path) => /^\/nodes\/.*\/(?:machines|version)$/.test(path))).toEqual([]);
  expect(paths).not.toContain('/cluster/options');
});
