/** A backup that ended OK with errors in its log, as each tool shows it. */

import { afterAll, beforeAll, expect, test } from 'vitest';
import { z } from 'zod';
import { type Harness, openHarness } from '../../../test/support/harness.ts';

const VM = 101;
const THAW = `ERROR: VM ${VM} qga command 'guest-fsfreeze-thaw' failed - got timeout`;
const FREEZE = `ERROR: VM ${VM} qga command 'guest-fsfreeze-freeze' failed - got timeout`;
const UNSENT = 'ERROR: could not notify via target `chat`: refused';

let h: Harness;
let upid = '';
/** How many runs of other jobs the node lists before it. */
let earlier = 0;
let served = { status: 'OK', log: [''], total: 0, type: 'vzdump' };

/** Takes the place of the node's whole list. */
let listed: readonly object[] | undefined;

const serve = (match: RegExp, body: () => object) =>
  h.demo.faults.add({ kind: 'changed', match, change: () => ({ status: 200, body: JSON.stringify(body()) }) });

beforeAll(async () => {
  // The served logs name no archive, so the backups must come from a list.
  h = await openHarness({ release: '9.2.11' });
  const starttime = Math.floor(h.demo.now() / 1000) - 600;
  const task = () => ({ upid, node: 'pve1', starttime, endtime: starttime + 60, status: served.status });
  serve(/\/pve1\/tasks$/, () => ({
    data:
      listed ??
      Array.from({ length: earlier + 1 }, (_, turn) => ({
        ...task(),
        upid: upid.replace(':00000001:vzdump', `:${String(turn + 1).padStart(8, '0')}:vzdump`),
        starttime: starttime - turn * 600,
        endtime: starttime - turn * 600 + 60,
      })),
  }));
  serve(/00ABCDEF.*\/status/, () => ({ data: { ...task(), status: 'stopped', exitstatus: served.status } }));
  serve(/00ABCDEF.*\/log/, () => ({
    data: served.log.map((t, at) => ({ n: at + 1, t })),
    total: served.total || served.log.length,
  }));
});
afterAll(() => h.close());

let runs = 0;
function serveTask(log: readonly string[], more: Partial<typeof served> = {}): void {
  served = { status: 'OK', log: [...log], total: 0, type: 'vzdump', ...more };
  earlier = 0;
  listed = undefined;
  runs += 1;
  upid = `UPID:pve1:${String(runs).padStart(8, '0')}:00ABCDEF:00000001:${served.type}:${served.type === 'vzdump' ? '' : VM}:root@pam:`;
  h.session.clearCache();
}

const part = (vmid: number, ...lines: string[]) => [
  `INFO: Starting Backup of VM ${vmid} (qemu)`,
  ...lines,
  ...['disks', 'mode', 'archive', 'speed', 'size'].map((what) => `INFO: about its ${what}`),
  `INFO: Finished Backup of VM ${vmid} (00:01:00)`,
];
const ask = async (tool: string, args: Record<string, unknown>) =>
  (await h.call(tool, args, { form: 'structured' })).structured ?? {};
const rows = (value: unknown) => z.array(z.record(z.string(), z.unknown())).parse(value ?? []);
const coverage = async () => rows((await ask('check_backup_coverage', { vmid: VM }))['guests'])[0];
const health = async () => rows((await ask('check_health', { check: ['T05'], fields: ['severity', 'names'] }))['findings']);

test('every tool shows a failed thaw, and only for its guest', async () => {
  serveTask([...part(100), ...part(VM, FREEZE, THAW), ...part(102), 'TASK OK']);
  expect(await ask('get_task', { upid })).toMatchObject({
    summary: expect.stringContaining('guest-fsfreeze-thaw'),
    task: { state: 'ok', logged_errors: 2 },
    log_excerpt: expect.stringContaining(THAW),
  });
  expect(rows((await ask('get_task', { upid }))['guests']).map((row) => 'errors' in row)).toEqual([false, true, false]);
  expect(await coverage()).toMatchObject({
    state: 'doubtful',
    issues: expect.arrayContaining([expect.stringContaining('thaw')]),
  });
  expect(await health()).toMatchObject([{ severity: 'warning', names: [String(VM)] }]);
  const saysThaw = async (vmid: number) => String((await ask('get_guest', { vmid }))['summary']).includes('guest-fsfreeze-thaw');
  expect([await saysThaw(VM), await saysThaw(100)]).toEqual([true, false]);
});

test('a failed notification is shown with its task, and changes no coverage', async () => {
  serveTask(part(VM));
  const clean = await coverage();
  serveTask([...part(VM), UNSENT]);
  expect(await coverage()).toEqual(clean);
  expect(await health()).toEqual([]);
  expect(await ask('get_task', { upid })).toMatchObject({ task: { logged_errors: 1 } });
});

test('get_guest shows a snapshot that left its guest frozen', async () => {
  serveTask(['guest-fsfreeze-thaw problems - got timeout', 'TASK OK'], { type: 'qmsnapshot' });
  expect((await ask('get_guest', { vmid: VM }))['summary']).toContain('guest-fsfreeze-thaw');
});

test('get_guest shows that a job of several guests failed on this one', async () => {
  serveTask([...part(100), `ERROR: Backup of VM ${VM} failed - no such volume`], { status: 'job errors' });
  expect((await ask('get_guest', { vmid: VM, sections: ['backups'] }))['summary']).toContain('no such volume');
});

test.each([
  ['get_guest', { vmid: VM }, /Not checked\b.*end of a long backup log/],
  ['check_health', { check: ['T05'] }, /only part of it was read/],
  ['check_backup_coverage', { vmid: VM }, /Not checked\b.*end of a long backup log/],
])('%s says when a log was not read whole', async (tool, args, words) => {
  serveTask(part(100));
  expect((await h.call(tool, args)).text).not.toMatch(words);
  serveTask(part(100), { total: 30_000 });
  expect((await h.call(tool, args)).text).toMatch(words);
});

test.each([
  ['get_guest', { vmid: VM }, /Not checked\b.*further backup logs/],
  ['check_health', { area: ['backups', 'tasks'] }, /Not checked\b.*logs of the latest backups/],
])('%s says when the node has more runs than it searched', async (tool, args, words) => {
  serveTask(part(100));
  earlier = 2;
  expect((await h.call(tool, args)).text).not.toMatch(words);
  serveTask(part(100));
  earlier = 160;
  expect((await h.call(tool, args)).text).toMatch(words);
});

test("a guest isn't called unfinished where the reading of a long log stopped", async () => {
  serveTask([`INFO: Starting Backup of VM ${VM} (qemu)`], { total: 30_000 });
  expect((await ask('get_guest', { vmid: VM, sections: ['backups'] }))['summary']).not.toContain('backup failed');
});

test("get_guest and the coverage find the run that made a guest's newest backup behind many others", async () => {
  serveTask(part(100));
  const made = Date.parse(z.string().parse((await coverage())?.['last_backup'])) / 1000;
  const now = Math.floor(h.demo.now() / 1000);
  const runAt = (starttime: number, mark: string) => ({
    upid: `UPID:pve1:00000001:${mark}:${starttime.toString(16).toUpperCase()}:vzdump::root@pam:`,
    node: 'pve1',
    starttime,
    endtime: starttime + 120,
    status: 'OK',
  });
  const others = Array.from({ length: 11 }, (_, turn) => runAt(now - 300 * (turn + 1), '00ABCDEF'));
  listed = [...others, runAt(made - 10, '00FEDCBA')];
  serve(/00FEDCBA.*\/log/, () => ({ data: part(VM, FREEZE).map((t, at) => ({ n: at + 1, t })) }));
  h.session.clearCache();
  expect(await coverage()).toMatchObject({ state: 'doubtful' });
  expect((await ask('get_guest', { vmid: VM }))['summary']).toContain('guest-fsfreeze-freeze');
});

test.each([
  [VM, '377', ['6.3 min']],
  [VM, '59', []],
  [VM, '<1', []],
  [100, '377', []],
])('after a backup that took guest %i offline for %s seconds, get_guest gives %j', async (vmid, seconds, expected) => {
  const ofGuest = (id) => part(id, ...(id === vmid ? [`INFO: guest is online again after ${seconds} seconds`] : []));
  serveTask([...ofGuest(100), ...ofGuest(VM), 'TASK OK']);
  const { text } = await h.call('get_guest', { vmid: VM, sections: ['backups'] });
  expect(text.match(/(?<=offline for )[\d.]+ \w+/g) ?? []).toEqual(expected);
});

test.each([
  ['suspend', 'running', true],
  ['snapshot', 'running', false],
  ['stop', 'stopped', false],
])('a guest shows the mode of a backup that interrupted it: %s mode while %s', async (mode, status, isShown) => {
  serveTask([...part(VM, `INFO: status = ${status}`, `INFO: backup mode: ${mode}`), 'TASK OK']);
  expect((await h.call('get_guest', { vmid: VM })).text.includes(`in ${mode} mode`)).toBe(isShown);
});
