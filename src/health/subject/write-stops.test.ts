import { expect, test } from 'vitest';
import { z } from 'zod';
import { GIB, responsesOf } from '../../../test/support/small-cluster.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { toolNamed } from '../../../test/support/tool-named.ts';
import { runTool } from '../../toolkit/run-tool.ts';
import { storagesAffectedBy } from './write-stops.ts';

const PRIVILEGES = Object.fromEntries(['Sys', 'VM', 'Datastore'].map((kind) => [`${kind}.Audit`, 1]));
const NODES = ['n1', 'n2', 'n3', 'n4', 'n5'];
const Shown = z.object({
  storages: z.array(z.object({ storage: z.string(), state: z.string(), free_bytes: z.number().optional() })).default([]),
  findings: z.array(z.object({ id: z.string() })).default([]),
});

const zfs = (health: string) => ({ 'disks/zfs': [{ name: 'tank', health }] });
const thin = (metadata_used: number) => ({
  'disks/lvmthin': [{ vg: 'pve', lv: 'data', lv_size: 1000 * GIB, used: 500 * GIB, metadata_size: 1000, metadata_used }],
});
const group = (...names: string[]) => ({
  'disks/lvm': { children: [{ name: 'pve', children: names.map((name) => ({ name })) }] },
});

/** Every node has the same pools. */
async function list(pools: object, { nodes = ['n1'], args = {}, ignore = [] as object[], dataUsed = 500 * GIB } = {}) {
  const responses = responsesOf({ nodes: Object.fromEntries(nodes.map((node) => [node, {}])) }, Date.now() / 1000);
  responses['/cluster/resources'] = responses['/cluster/resources'].map((row) =>
    row.storage === 'lvm' ? { ...row, disk: dataUsed } : row,
  );
  const ofNode = { ...zfs('ONLINE'), ...thin(10), ...group('/dev/sda'), ...pools };
  const { session } = stubCall((path, params, query) => {
    if (path === '/access/permissions') return { [String(query['path'] ?? '/')]: PRIVILEGES };
    return ofNode[path.replace('/nodes/{node}/', '')] ?? responses[path.replace(/\{(\w+)\}/g, (_, name) => params[name])] ?? [];
  });
  Object.assign(session.health, { ignore });
  const ask = (form) => runTool(toolNamed('list_storage'), args, session, { form, maxChars: 100_000 });
  const { storages, findings } = Shown.parse((await ask('structured')).structured);
  const stopped = storages.filter(({ state }) => state !== 'available');
  const [headline] = (await ask('text')).text.split('\n');
  return { storages, headline, stopped: stopped.map((s) => `${s.storage} ${s.state}`).sort(), ids: findings.map(({ id }) => id) };
}

test.each([
  ['nothing wrong', {}, [], []],
  ['a degraded ZFS pool', zfs('DEGRADED'), [], ['PVE-D03']],
  ['a suspended ZFS pool', zfs('SUSPENDED'), ['tank unwritable'], ['PVE-D03']],
  ['thin metadata that is nearly full', thin(999), [], ['PVE-S05']],
  ['full thin metadata', thin(1000), ['lvm unwritable'], ['PVE-S05']],
  ['a volume group without one of its disks', group('/dev/sda', '[unknown]'), ['local impaired', 'lvm impaired'], ['PVE-D13']],
])('list_storage with %s', async (_, pools, stopped, ids) => {
  const shown = await list(pools);
  expect(shown).toMatchObject({ stopped, ids });
  expect(shown.headline.includes('storages are available')).toBe(ids.length === 0);
});

test('a thin pool whose data is full takes no writes', async () => {
  expect((await list({}, { dataUsed: 1000 * GIB })).stopped).toEqual(['lvm unwritable']);
});

test('an unwritable storage has no free space, and its own state for the filter', async () => {
  const asked = async (state: string) => (await list(thin(1000), { args: { state } })).storages;
  expect((await asked('available')).map(({ storage }) => storage).sort()).toEqual(['local', 'nas', 'tank']);
  expect(await asked('unwritable')).toEqual([{ storage: 'lvm', state: 'unwritable', free_bytes: 0 }]);
});

test('accepting the finding makes no storage available', async () => {
  const shown = await list(thin(1000), { ignore: [{ id: 'PVE-S05' }] });
  expect(shown).toMatchObject({ stopped: ['lvm unwritable'], ids: [] });
});

test('the storages are judged on more nodes than are examined in full', async () => {
  expect((await list(zfs('SUSPENDED'), { nodes: NODES })).stopped).toEqual(NODES.map(() => 'tank unwritable'));
});

test('the storages are traced once, however many findings are matched with them', () => {
  const counted = { reads: 0 };
  const traced = {
    get dependencies() {
      counted.reads += 1;
      return [];
    },
  };
  for (const id of ['PVE-D03', 'PVE-S05']) storagesAffectedBy({ check: { id } }, traced);
  expect(counted.reads).toBe(1);
});
