/** Sweeps the catalogue with "all" as each argument's value, and with `fields=` that name no row. */
import { afterAll, expect, test } from 'vitest';
import { catalog } from '../../../src/tools/catalog.ts';
import type { Args } from '../../support/examples.ts';
import { openHarness } from '../../support/harness.ts';

const h = await openHarness({ backupServer: {} });
afterAll(() => h.close());

/** The tools that need a subject, so that leaving out a node or guest doesn't return everything. */
const ABOUT_ONE = /^(?:get_(?:guest|node|task|metrics|firewall)|explain_|search_)/;
const NOT_FILTERS =
  'limit cursor fields sections sort list since until grep lines upid severity max_age memory disk smart on'.split(' ');
const OWN_MEANING = ['list_hardware query', 'list_backup_snapshots state'];

test.each(catalog.filter(({ name }) => !ABOUT_ONE.test(name)))('$name takes "all" for no filter', async ({ name, schema }) => {
  const keys = Object.keys(schema.shape).filter((key) => !NOT_FILTERS.includes(key) && !OWN_MEANING.includes(`${name} ${key}`));
  const filters = keys.filter((key) => !schema.safeParse({ [key]: true }).success);
  const readCounts = async (args: Args) => {
    const { tables, text } = await h.call(name, args, { tables: true });
    return tables?.tables.map((table) => [table.name, table.rows.length]) ?? text;
  };
  const unfiltered = await readCounts({});
  for (const key of filters) expect.soft(await readCounts({ [key]: 'all' }), key).toEqual(unfiltered);
  expect(await readCounts(Object.fromEntries(filters.map((key) => [key, 'All'])))).toEqual(unfiltered);
});

test.each(catalog.filter(({ schema }) => 'sections' in schema.shape))('$name takes sections=all', async ({ name, schema }) => {
  const subjects = Object.entries({ vmid: 100, node: 'pve1' }).filter(([key]) => key in schema.shape);
  const { isError, text } = await h.call(name, { ...Object.fromEntries(subjects.slice(0, 1)), sections: 'all' });
  expect(isError, text).toBe(false);
});

/** For each paged table: a call, and the columns that its text adds to the one field. */
const NAMED: readonly (readonly [tool: string, args: Args, field: string, added: string])[] = [
  ['check_health', {}, 'severity', 'id what on'],
  ['search_inventory', { query: 'web' }, 'status', 'kind id name'],
  ['list_pools', {}, 'guests', 'pool'],
  ['list_nodes', {}, 'uptime', 'node'],
  ['list_node_network', {}, 'type', 'node iface'],
  ['list_guests', {}, 'uptime', 'vmid name'],
  ['list_guests', { list: 'disks' }, 'size', 'vmid name key'],
  ['list_guests', { list: 'nics' }, 'bridge', 'vmid name nic'],
  ['list_guests', { sort: 'disk' }, 'free', 'vmid name mount'],
  ['list_snapshots', {}, 'time', 'vmid guest name'],
  ['list_storage', {}, 'free', 'storage nodes'],
  ['list_storage_content', { content: 'iso' }, 'size', 'volid node'],
  ['list_backup_jobs', {}, 'schedule', 'id'],
  ['check_backup_coverage', {}, 'state', 'vmid name'],
  ['list_recent_tasks', {}, 'user', 'start node type id guest'],
  ['get_incident_timeline', {}, 'severity', 'time node what'],
  ['check_capacity', {}, 'free', 'storage node'],
  ['get_ha_status', {}, 'state', 'sid'],
  ['list_replication', {}, 'state', 'job'],
  ['review_access', {}, 'severity', 'code what subject'],
  ['review_access', { list: 'acl' }, 'propagates', 'path who role'],
  ['list_ceph_osds', {}, 'size', 'osd'],
  ['list_updates', {}, 'available', 'package'],
  ['list_certificates', {}, 'expires', 'nodes file'],
  ['list_hardware', { sections: ['pci'] }, 'vendor', 'node address device'],
  ['list_backup_snapshots', {}, 'state', 'datastore namespace group'],
  ['list_backup_server_tasks', {}, 'state', 'start type on'],
];

test('every tool with fields= is swept', () => {
  const advice = 'give each paged tool a row in NAMED in test/contract/tools/everyday-arguments.slow.test.ts';
  expect(new Set(NAMED.map(([tool]) => tool)), advice).toEqual(
    new Set(catalog.filter(({ paged }) => paged).map(({ name }) => name)),
  );
});

test.each(NAMED)('%s %j names its rows in text, but not in CSV', async (tool, args, field, added) => {
  const { text, tables } = await h.call(tool, { ...args, fields: [field] }, { tables: true });
  expect(text.replaceAll('\t', ' ').split('\n'), text.slice(0, 600)).toContain(`${added} ${field}`);
  // Programs expect the node before the interfaces of all nodes.
  expect(tables?.tables.find(({ paged }) => paged)?.keys).toHaveLength(tool === 'list_node_network' ? 2 : 1);
});
