/** An answer that shows something abnormal leads to the facts behind it, and shows what it has read. */
import { afterAll, expect, test } from 'vitest';
import { synchroniseClocks } from '../../support/demo-world.ts';
import type { Args } from '../../support/examples.ts';
import { suggestedCalls, type ToolCall } from '../../support/follow-next.ts';
import { openHarness } from '../../support/harness.ts';
import { linesOf, recordOf, tableOf } from '../../support/read-answer.ts';

const auditor = await openHarness();
synchroniseClocks(auditor.demo);
const withLogs = auditor.as('logs');
afterAll(() => auditor.close());

const tasks = [...auditor.demo.world.tasks.values()].flat();
const failed = (type: string) => tasks.find((task) => task.type === type && task.status !== undefined && task.status !== 'OK');
const callsIn = ({ text }: { readonly text: string }) => suggestedCalls(text).map(({ call }) => call);
const BACKUP_LOG: ToolCall = ['get_task', { upid: expect.stringContaining(':vzdump:') }];
const TO_SERVICE: ToolCall = ['get_incident_timeline', { node: 'pve2', service: 'pve-ha-lrm', since: '7d' }];

test.each<[string, Args, ToolCall]>([
  ['list_nodes', {}, ['get_node_status', { node: 'pve3' }]],
  ['get_node_status', { node: 'pve1' }, ['list_node_disks', { node: 'pve1', smart: '/dev/sdd' }]],
  ['get_node_status', { node: 'pve2' }, TO_SERVICE],
  ['get_ha_status', {}, TO_SERVICE],
  ['check_health', { check: ['N08'] }, TO_SERVICE],
  ['list_node_disks', { health: true }, ['list_node_disks', { node: 'pve1', smart: '/dev/sdb' }]],
  ['list_guests', {}, ['get_guest', { vmid: '102' }]],
  ['get_guest', { vmid: 114 }, ['list_node_disks', { node: 'pve1' }]],
  ['list_snapshots', {}, ['list_recent_tasks', { vmid: '109' }]],
  [
    'list_storage',
    { node: 'pve2', content: 'rootdir', state: 'available' },
    ['get_metrics', { storage: 'local-lvm', node: 'pve2', timeframe: 'month' }],
  ],
  ['list_recent_tasks', { state: 'failed' }, BACKUP_LOG],
  ['list_recent_tasks', { type: 'backup', state: 'ok' }, BACKUP_LOG],
  ['check_backup_coverage', { vmid: 116 }, BACKUP_LOG],
  ['get_sdn', {}, ['list_recent_tasks', { node: 'pve2', type: 'srvreload' }]],
  ['list_ceph_osds', {}, ['get_incident_timeline', { node: 'pve2', service: 'ceph-osd@3', since: '7d' }]],
])('%s %j leads first to the facts', async (tool, args, call) => {
  expect(callsIn(await withLogs.call(tool, args))[0]).toEqual(call);
});

test('a failed migration leads to its guest, and to those of its nodes that are online', async () => {
  expect(callsIn(await auditor.call('get_task', { upid: failed('qmigrate')?.upid }))).toEqual(
    expect.arrayContaining([
      ['get_guest', { vmid: '104', sections: 'migration' }],
      ['get_node_status', { node: 'pve1', sections: 'status,versions' }],
    ]),
  );
});

test("no step leads to a journal that the token or the caller can't read", async () => {
  const question = ['check_health', { check: ['N08'] }] as const;
  expect(callsIn(await auditor.call(...question))).toEqual([]);
  expect(callsIn(await withLogs.call(...question, { journal: 'needs-logs' }))).toEqual([]);
});

test("a service that isn't installed is named", async () => {
  const { text } = await auditor.call('get_node_status', { node: 'pve1', sections: ['services'] });
  expect(text).toMatch(/Not installed: .*systemd-timesyncd/);
});

test('a backup job shows how it makes its backups', async () => {
  const jobs = tableOf((await auditor.call('list_backup_jobs')).text, 'jobs');
  expect(jobs.find(({ id }) => id === 'backup-two')?.['options']).toContain('max-workers=4');
});

test("a guest's firewall shows its filters, as get_guest does", async () => {
  const { besides_rules: filters = '?' } = recordOf((await auditor.call('get_firewall_rules', { vmid: 100 })).text, 'state');
  expect(recordOf((await auditor.call('get_guest', { vmid: 100 })).text, 'firewall')['state']).toContain(filters);
});

test("a storage is found by its server's whole address", async () => {
  const storagesAt = async (query: string) =>
    tableOf((await auditor.call('search_inventory', { query })).text).filter(({ kind }) => kind === 'storage');
  expect(await storagesAt('10.20.0.20')).not.toEqual([]);
  expect(await storagesAt('10.20.0.2')).toEqual([]);
});

test("the call that get_guest_network offers for a guest that reports no address has the bridges' ports and the firewall", async () => {
  for (const vmid of [101, 121]) {
    const [offered = ['', {}]] = callsIn(await auditor.call('get_guest_network', { vmid }));
    const { text } = await auditor.call(...offered);
    expect(recordOf(text, 'firewall')).toHaveProperty('state');
    expect(tableOf(text, 'nics')[0]).toHaveProperty('bridge_ports');
  }
});

test('a role is shown with all of its privileges', async () => {
  const roles = tableOf((await auditor.call('review_access', { list: 'roles' })).text);
  expect(roles.find(({ role }) => role === 'Administrator')?.['privileges']).toMatch(
    /^Datastore\.Allocate, .*, VM\.Snapshot\.Rollback$/,
  );
});

test('a long log says from which line it is shown, and a backup job how long each guest took', async () => {
  const job = tasks.find(({ type, status, id }) => type === 'vzdump' && status === 'OK' && !id);
  const { text } = await auditor.call('get_task', { upid: job?.upid });
  const first = /^(\d+): /m.exec(text)?.[1];
  expect(linesOf(text, 'Note').join()).toContain(`from line ${first};`);
  expect(tableOf(text, 'guests').map(({ took }) => took)).not.toContain(undefined);
});
