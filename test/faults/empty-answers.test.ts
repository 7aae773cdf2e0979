/** An empty or reassuring answer mustn't deny what the call has read, or has failed to read. */

import { afterAll, afterEach, expect, onTestFinished, test } from 'vitest';
import { taskHeadline } from '../../src/tools/tasks/task-headline.ts';
import { openHarness } from '../support/harness.ts';
import { linesOf, tableOf } from '../support/read-answer.ts';

const h = await openHarness({ role: 'logs', frozenClock: true, coarseHistory: true });
const now = Math.floor(h.demo.now() / 1000);
afterAll(() => h.close());
afterEach(() => {
  h.demo.faults.clear();
  h.session.clearCache();
});

function serve(match: RegExp, change: (data) => unknown, { demo } = h): void {
  demo.faults.add({
    kind: 'changed',
    match,
    change: ({ body }) => ({ body: JSON.stringify({ data: change(JSON.parse(body).data) }) }),
  });
}

const ask = async (tool: string, args: object): Promise<string> => (await h.call(tool, { ...args })).text;
const headline = async (tool: string, args: object) => (await ask(tool, args)).split('\n')[0];

test.each([
  ['OK', {}, /^Found no failed tasks on pve1\.$/],
  ['unexpected status', {}, /^Found no failed tasks on pve1, but 1 /],
  ['job errors', { vmid: 100 }, /^Found no failed tasks for 100 on pve1\. .*\b1 failed backup run .*may include 100/],
  ['job errors', { vmid: 100, type: 'start' }, /^Found no failed tasks of type "start" for 100 on pve1\.$/],
])('a backup job that ended with "%s", and the filters %j', async (status, filters, wanted) => {
  const upid = `UPID:pve1:00000001:00000001:${(now - 99).toString(16).toUpperCase()}:vzdump::root@pam:`;
  serve(/\/tasks(?:\?|$)/, () => [{ upid, node: 'pve1', type: 'vzdump', starttime: now - 99, endtime: now - 9, status }]);
  expect(await headline('list_recent_tasks', { node: 'pve1', state: 'failed', ...filters })).toMatch(wanted);
});

test("a bulk action that ignores its guests' results hasn't succeeded", () => {
  const task = { id: '', node: 'n1', state: 'ok', status: 'OK', errors: [], guests: [] };
  const succeeded = (type: string) => taskHeadline({ ...task, type }).includes('succeeded');
  expect(['startall', 'migrateall'].map(succeeded)).toEqual([true, false]);
});

test('a storage that one node has lost is among the inactive ones', async () => {
  serve(/cluster\/resources/, (rows) =>
    rows.map((row) => (row.id === 'storage/pve2/nas-backup' ? { ...row, status: 'unknown' } : row)),
  );
  expect(tableOf(await ask('list_storage', { state: 'inactive' })).map(({ storage }) => storage)).toContain('nas-backup');
});

test.each([
  [0.1, true],
  [1, false],
])('with a share of %d in use, storages are "available": %s', async (share, isSaid) => {
  serve(/cluster\/resources/, (rows) =>
    rows.map((row) => (row.type === 'storage' ? { ...row, disk: Math.floor(row.maxdisk * share) } : row)),
  );
  expect((await headline('list_storage', { node: 'pve1', content: 'vztmpl' }))?.includes('available')).toBe(isSaid);
});

test.each([
  ['list_storage', { node: 'pve1', content: 'vztmpl' }, /^\/nodes\/pve1\/storage(?:\?|$)/],
  ['list_storage', { node: 'pve1', state: 'available' }, /^\/nodes\/pve1\/storage(?:\?|$)/],
  ['list_node_disks', { node: 'pve2' }, '/nodes/pve2/disks/lvmthin'],
  ['list_node_disks', {}, '/nodes/pve2/disks/zfs'],
  ['list_node_disks', { node: 'pve2', sections: ['lvm', 'directories'] }, '/nodes/pve2/disks/lvm'],
])("the first line of %s %j changes if a node doesn't answer part of it", async (tool, args, match) => {
  const whole = await headline(tool, args);
  h.session.clearCache();
  h.demo.faults.add({ kind: 'html', match });
  const partial = await headline(tool, args);
  expect([whole, partial].map((line) => /couldn't (?:be|read|check \S+ \(offline\) or)/i.test(line ?? ''))).toEqual([
    false,
    true,
  ]);
});

test.each([
  ['OK', false],
  ["command 'apt-get update' failed: exit code 100", true],
])('no updates, after a refresh that ended with "%s"', async (status, isDoubted) => {
  const admin = await openHarness({ role: 'full', guests: 4, frozenClock: true, coarseHistory: true });
  onTestFinished(() => admin.close());
  const upid = `UPID:pve1:00000001:00000001:${(now - 99).toString(16).toUpperCase()}:aptupdate::root@pam:`;
  serve(/apt\/update/, () => [], admin);
  serve(
    /\/tasks(?:\?|$)/,
    () => [{ upid, node: 'pve1', type: 'aptupdate', starttime: now - 99, endtime: now - 9, status }],
    admin,
  );
  const { text } = await admin.call('list_updates', { node: 'pve1' });
  expect(/^Found no updates.*failed on pve1/.test(text)).toBe(isDoubted);
});

test("a quiet timeline doesn't vouch for an empty history", async () => {
  const args = { node: 'pve1', since: '1m' };
  serve(/\/tasks(?:\?|$)/, () => []);
  expect(await headline('get_incident_timeline', args)).not.toContain('history is empty');
  h.session.clearCache();
  serve(/rrddata/, (rows) => rows.map(({ time }) => ({ time })));
  expect(await headline('get_incident_timeline', args)).toMatch(/^Nothing stands out.*history is empty/);
});

test.each([
  ['ONLINE', false],
  ['SUSPENDED', true],
])('an active storage on a pool that is %s', async (health, isFound) => {
  serve(/cluster\/resources/, (rows) => rows.map((row) => (row.type === 'storage' ? { ...row, disk: 1 } : row)));
  serve(/disks\/zfs$/, (pools) => pools.map((pool) => ({ ...pool, health })));
  expect(/PVE-D03/.test(await ask('list_storage', { state: 'available', content: 'rootdir' }))).toBe(isFound);
});

test("no snapshots counts the guests that weren't read", async () => {
  serve(/qemu\/\d+\/snapshot/, () => []);
  serve(/lxc\/\d+\/snapshot/, () => 'odd');
  expect(await headline('list_snapshots', {})).toMatch(/^No snapshots found .* Those of 7 guests/);
});

test('a cluster log that has dropped the start of the period is partial', async () => {
  serve(/cluster\/log/, () => Array.from({ length: 800 }, (_, n) => ({ time: now - n, msg: 'successful auth' })));
  const isCut = async (since: string) =>
    (await ask('get_node_log', { source: 'cluster', grep: 'fail', since })).includes('only goes back');
  expect([await isCut('1d'), await isCut('5m')]).toEqual([true, false]);
});

test("a wildcard in list_guests' query gets a note", async () => {
  const notes = async (query: string) => linesOf(await ask('list_guests', { query }), 'Note').length;
  expect(await notes('web*')).toBe((await notes('absent')) + 1);
});
