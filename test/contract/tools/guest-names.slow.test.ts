/** A model that knows a guest only by its name needs no other call first. */

import { afterAll, expect, test } from 'vitest';
import { declarationOf } from '../../../src/server/dispatch.ts';
import { catalog } from '../../../src/tools/catalog.ts';
import { openHarness } from '../../support/harness.ts';
import { toolNamed } from '../../support/tool-named.ts';

const h = await openHarness({ role: 'logs', frozenClock: true, backupServer: {} });
afterAll(() => h.close());

const NAME = 'web-01';
const dataOf = async (tool, args) => (await h.call(tool, args, { form: 'structured', maxChars: 100_000 })).structured;

test('every tool that takes a VMID takes a name', () => {
  const lacking = catalog.filter(({ schema: { shape } }) => 'vmid' in shape && !('name' in shape));
  expect(lacking.map(({ name }) => name)).toEqual([]);
});

test.each([
  ['check_backup_coverage', {}, 'guests'],
  ['check_health', { area: ['backups'] }, 'findings'],
  ['list_recent_tasks', {}, 'tasks'],
  ['get_incident_timeline', { since: '2d' }, 'events'],
  ['list_storage_content', { content: 'backup' }, 'volumes'],
  ['list_backup_server_tasks', {}, 'tasks'],
])('%s gives the same for a name as for its VMID, and refuses an unknown one', async (tool, args, table) => {
  const rows = (await dataOf(tool, { ...args, vmid: 100 }))[table];
  expect(rows.length).toBeGreaterThan(0);
  expect((await dataOf(tool, { ...args, name: NAME }))[table]).toEqual(rows);
  expect((await dataOf(tool, { ...args, vmid: NAME }))[table]).toEqual(rows);
  expect((await h.call(tool, { ...args, name: 'nobody' })).isError).toBe(true);
});

test('review_access takes a name where it takes a VMID', async () => {
  const byId = await dataOf('review_access', { vmid: 100 });
  expect(byId.summary).toContain('100');
  expect((await dataOf('review_access', { name: NAME })).summary).toBe(byId.summary);
});

test('a name that contradicts the VMID is refused', async () => {
  expect((await h.call('list_recent_tasks', { vmid: 102, name: NAME })).isError).toBe(true);
});

test("list_storage_content still takes a storage's name", async () => {
  const { volumes } = await dataOf('list_storage_content', { storage: 'local', content: 'iso' });
  expect(volumes.length).toBeGreaterThan(0);
  expect((await dataOf('list_storage_content', { name: 'Local', content: 'iso' })).volumes).toEqual(volumes);
});

test('among several clusters, only the tools about one guest need cluster=', () => {
  const coversAll = (tool) => declarationOf(toolNamed(tool), ['a', 'b'], false).input.safeParse({}).success;
  expect(['check_health', 'list_recent_tasks', 'get_guest'].map(coversAll)).toEqual([true, true, false]);
});
