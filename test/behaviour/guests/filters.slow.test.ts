/** A filter never makes good news. */

import { afterAll, expect, test } from 'vitest';
import { traceDependencies } from '../../../src/models/dependencies/dependencies.ts';
import { parseInterfaces, parsePendingNetwork } from '../../../src/pve/nodes/read-node-network.ts';
import { BackupWorld } from '../../support/backup-world.ts';
import { openHarness } from '../../support/harness.ts';
import { modelFrom } from '../../support/small-cluster.ts';

const harness = await openHarness({ frozenClock: true, backupServer: {} });
afterAll(harness.close);

const ask = async (tool, args) => (await harness.call(tool, args, { form: 'structured', maxChars: 1e6 })).structured;

test.each([
  ['check_health', 'findings'],
  ['check_backup_coverage', 'guests'],
])('%s follows a guest to its node', async (tool, table) => {
  const plain = await ask(tool, { vmid: 101 });
  const wrong = await ask(tool, { vmid: 101, node: 'pve2' });
  expect(wrong[table]).toEqual(plain[table]);
  expect(wrong.summary).toMatch(/101 is on pve1.*pve2/);
  expect((await ask(tool, { vmid: 101, node: 'pve1' }))[table]).toEqual(plain[table]);
});

test.each(['list_recent_tasks', 'get_incident_timeline', 'list_storage_content'])(
  '%s keeps the node, and says so',
  async (tool) => {
    expect((await ask(tool, { vmid: 101, node: 'pve2' })).summary).toMatch(/101 is on pve1.*only pve2/);
  },
);

test.each([
  ['backups', 'vzdump'],
  ['Backup', 'vzdump'],
  ['migrations', 'migrate'],
])('the task type %s means %s', async (word, type) => {
  const { tasks } = await ask('list_recent_tasks', { type });
  expect(tasks).not.toEqual([]);
  expect((await ask('list_recent_tasks', { type: word })).tasks).toEqual(tasks);
});

test.each(['type', 'user'])('a %s that matches no task is in the first line', async (key) => {
  expect((await ask('list_recent_tasks', { [key]: 'bakup', state: 'problem' })).summary).toContain('"bakup"');
});

test('the series network is both directions', async () => {
  const both = await ask('get_metrics', { node: 'pve1', series: ['netin', 'netout'] });
  expect(await ask('get_metrics', { node: 'pve1', series: ['network'] })).toEqual(both);
});

test.each([
  [{ vmid: 100 }, '100'],
  [{ node: 'n2' }, 'n2'],
])('good news about the jobs of %j names that scope', async (filter, scope) => {
  const world = new BackupWorld();
  world.addJob('some', world.nas, { vmids: [100, 103, 104] });
  expect((await world.ask('check_backup_coverage', { ...filter, state: 'no-job' })).summary).toContain(scope);
});

test('a guest outside the given pool is not taken for no guest', async () => {
  const { guests } = await ask('list_guests', { fields: ['vmid', 'pool'] });
  const { pool } = guests.find((guest) => guest.pool);
  const { vmid } = guests.find((guest) => guest.pool !== pool);
  expect((await ask('check_backup_coverage', { vmid, pool })).summary).toMatch(new RegExp(`${vmid}.*${pool}`));
});

test('only the storages that hold a backup are counted', async () => {
  const { volumes, summary } = await ask('list_storage_content', { content: 'iso' });
  expect(summary).toContain(`on ${new Set(volumes.map(({ volid }) => volid.split(':')[0])).size} storage`);
});

test('a row of repeated failures names all who started them', async () => {
  const world = new BackupWorld();
  for (const user of ['anna@pve', 'ben@pve']) world.addTask('n1', 'qmstart', 100, [], { status: 'no bridge', user });
  expect((await world.ask('list_recent_tasks', { state: 'problem' })).tasks).toMatchObject([
    { times: 2, user: 'ben@pve, anna@pve' },
  ]);
});

test("a guest's exact name wins over the backups of a longer one", async () => {
  const groupsNamed = async (name) => new Set((await ask('list_backup_snapshots', { name })).snapshots.map(({ group }) => group));
  expect(await groupsNamed('db-primary')).toEqual(new Set(['vm/101']));
  const other = await openHarness({ backupServer: {} });
  const [guest] = [...other.demo.world.guests.values()].filter(({ vmid }) => vmid === 100);
  Object.assign(guest, { name: 'db-primary' });
  const { structured } = await other.call('list_backup_snapshots', { name: 'db-primary' }, { form: 'structured' });
  await other.close();
  expect(structured.snapshots.map(({ group }) => group)).not.toContain('vm/101');
});

test.each([0, 1])("pending network changes are named only for a bridge that isn't active (active: %i)", (active) => {
  const interfaces = parseInterfaces([{ iface: 'vmbr1', type: 'bridge', active }]);
  const network = { interfaces, pending: parsePendingNetwork('+iface vmbr1 inet manual') };
  const parts = { inventory: modelFrom({}).facts.inventory, definitions: [], network };
  const bridge = traceDependencies({ node: 'n1', storages: [], bridges: ['vmbr1'] }, parts).find(({ name }) => name === 'vmbr1');
  expect(bridge.figures.includes('applied')).toBe(active === 0);
});

test("a guest's tasks on another node are only that node's, and an offline one says where the guest is", async () => {
  expect((await ask('list_recent_tasks', { vmid: 202 })).tasks).not.toEqual([]);
  expect((await ask('list_recent_tasks', { vmid: 202, node: 'pve2' })).tasks).toEqual([]);
  expect((await harness.call('list_recent_tasks', { vmid: 202, node: 'pve3' })).text).toMatch(/^.*202 is on pve1/);
});
