import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { mentionsStorage } from '../../../src/pve/tasks/involved.ts';
import { callAs, type Harness, openHarness } from '../../support/harness.ts';
import { cursorOf, recordOf, tableOf } from '../../support/read-answer.ts';

describe('list_recent_tasks and get_task', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness();
  });
  afterAll(() => h.close());

  const all = () => [...h.demo.world.tasks.entries()].filter(([node]) => node !== 'pve3').flatMap(([, tasks]) => tasks);
  const rowsFor = async (args: Record<string, unknown>) =>
    tableOf((await h.call('list_recent_tasks', args, { maxChars: 40_000 })).text);

  test('tasks from all nodes are listed newest first, including running ones', async () => {
    const rows = await rowsFor({ limit: 20 });
    const expected = all()
      .sort((a, b) => b.starttime - a.starttime)
      .slice(0, 20);
    expect(rows.map((r) => r['upid'])).toEqual(expected.map((t) => t.upid));
    expect(rows.filter((r) => r['state'] === 'running')).toHaveLength(2);
  });

  test('the headline describes the state as an administrator would', async () => {
    const about = async (state: string) => (await h.call('list_recent_tasks', { state })).text.split('\n')[0];
    expect(await about('failed')).toMatch(
      /^\d+ tasks failed, all in the last [\d.]+ d\. The latest to fail .*Couldn't check pve3 \(offline\)/,
    );
    expect(await about('warning')).toMatch(/^\d+ tasks? had warnings, all in the last [\d.]+ d\..*Couldn't check pve3/);
    expect(await about('problem')).toMatch(
      /^\d+ tasks had problems, all in the last [\d.]+ d: \d+ failed and \d+ with an unknown status\..*Couldn't check pve3/,
    );
  });

  test('with a node offline, the headline counts only tasks (from the nodes that responded)', async () => {
    const { text } = await h.call('list_recent_tasks', { type: 'qmreset' });
    expect(text).toMatch(/^Found no tasks of type "qmreset" on the nodes that responded/);
    expect((await h.call('list_recent_tasks', { node: 'pve1', type: 'qmreset' })).text).toMatch(
      /^Found no tasks of type "qmreset" on pve1\.$/m,
    );
  });

  test('if no node responds, the result is an error, not an empty list', async () => {
    for (const [match, args] of [
      ['/nodes/pve1/tasks', { node: 'pve1', state: 'problem' }],
      [/^\/nodes\/[^/]+\/tasks/, {}],
    ] as const) {
      const off = h.demo.faults.add({ kind: 'status-500', match });
      const { text, isError } = await h.call('list_recent_tasks', args);
      off();
      expect(isError, text).toBe(true);
      expect(text).toMatch(/The tasks of pve[12] can't be read/);
    }
  });

  test('a period that ends before it begins is an error, not an empty list', async () => {
    const { text, isError } = await h.call('list_recent_tasks', { since: '1d', until: '2d' });
    expect(isError, text).toBe(true);
    expect(text).toContain('since must be before until');
  });

  test('an empty result of nodes that have dropped no tasks has no such remark', async () => {
    const { text } = await h.call('list_recent_tasks', { vmid: 9999 });
    expect(text).toMatch(/^Found no tasks/);
    expect(text).not.toContain('reaches back');
  });

  test('following the cursor returns every task exactly once', async () => {
    const seen: string[] = [];
    let cursor: string | undefined;
    do {
      const { text } = await h.call('list_recent_tasks', { limit: 30, ...(cursor === undefined ? {} : { cursor }) });
      seen.push(...tableOf(text).map((r) => r['upid'] ?? ''));
      cursor = cursorOf(text);
    } while (cursor !== undefined && seen.length < 2_000);
    expect(seen.length).toBe(new Set(seen).size);
    expect(new Set(seen)).toEqual(new Set(all().map((t) => t.upid)));
  });

  test("T11 warnings, running tasks and unknown results don't count as failures", async () => {
    const failed = await rowsFor({ state: 'failed', limit: 200 });
    expect(failed.length).toBeGreaterThan(0);
    expect(failed.some((r) => /^WARNINGS/.test(r['status'] ?? ''))).toBe(false);
    expect(failed.some((r) => r['status'] === 'unexpected status')).toBe(false);
    const expected = all().filter(
      (t) => t.status !== undefined && t.status !== 'OK' && !/^WARNINGS: \d+$/.test(t.status) && t.status !== 'unexpected status',
    );
    const times = failed.map((r) => Number(r['in_a_row'] || 1));
    expect(times.reduce((sum, count) => sum + count, 0)).toBe(expected.length);
    expect((await rowsFor({ state: 'warning' })).every((r) => /^WARNINGS: \d+$/.test(r['status'] ?? ''))).toBe(true);
    expect((await rowsFor({ state: 'running' })).length).toBe(2);
  });

  test('repeated failures are listed once, with the guest and the cause from the log', async () => {
    const nights = all().filter((t) => t.node === 'pve2' && t.type === 'vzdump' && t.status === 'job errors');
    const failed = await rowsFor({ state: 'failed', node: 'pve2' });
    expect(failed.find((r) => r['status'] === 'job errors')).toMatchObject({
      why: '122 dc01: not running after guest-agent freeze, job aborted',
      in_a_row: String(nights.length),
      since: expect.stringContaining(new Date(Math.min(...nights.map((t) => t.starttime)) * 1_000).toISOString().slice(0, 16)),
    });
    const noon = await openHarness({ frozenClock: true });
    const lastDay = tableOf((await noon.call('list_recent_tasks', { state: 'failed', node: 'pve2', since: '24h' })).text);
    await noon.close();
    expect(lastDay.map((r) => [r['type'], r['in_a_row']])).toEqual([
      ['vzdump', String(nights.length)],
      ['vzstart', ''],
    ]);
    expect((await rowsFor({ state: 'failed', vmid: 107 }))[0]?.['why']).toContain('vm-107-disk-0.qcow2: Could not open');
  });

  test.each([
    [{ type: 'vzdump' }, 'type'],
    [{ node: 'pve2' }, 'node'],
  ])('filter %j', async (args, column) => {
    const rows = await rowsFor(args);
    expect(rows.length).toBeGreaterThan(0);
    expect(new Set(rows.map((r) => r[column]))).toEqual(new Set(Object.values(args)));
  });

  test('since= accepts an age and rejects an invalid time', async () => {
    const recent = await rowsFor({ since: '24h', limit: 500 });
    const floor = h.demo.world.now / 1000 - 86_400;
    expect(recent.length).toBe(all().filter((t) => (t.endtime ?? Number.POSITIVE_INFINITY) >= floor).length);
    const wrong = await h.call('list_recent_tasks', { since: 'yesterdayish' });
    expect(wrong.isError).toBe(true);
    expect(wrong.text).toContain('24h, 7d');
  });

  test('an offline node is reported as a problem and gets no requests', async () => {
    const before = h.demo.requests.length;
    const { text, stats } = await h.call('list_recent_tasks', { limit: 3 });
    expect(text).toContain('Problem: pve3');
    expect(stats.requests).toBeLessThanOrEqual(6);
    expect(h.demo.requests.slice(before).some((r) => r.path.includes('pve3'))).toBe(false);
  });

  test("without privileges, other users' tasks are reported as hidden", async () => {
    expect((await callAs(h.demo, 'noacl', 'list_recent_tasks')).text).toMatch(
      /^Found no visible tasks[\s\S]*Hidden: other users' tasks: needs Sys\.Audit/,
    );
  });

  test('T12 tailing a long log returns its last lines and the true line count', async () => {
    const long = all().find((t) => (t.log()?.length ?? 0) > 1_000);
    const lines = long?.log() ?? [];
    const { text, stats } = await h.call('get_task', { upid: long?.upid, lines: 5, log: 'tail' });
    expect(text).toContain(`\n${lines.length}: `);
    expect(text).toContain(`${lines.length - 4}: `);
    expect(stats.requests).toBeLessThanOrEqual(4);
    const head = await h.call('get_task', { upid: long?.upid, lines: 2, log: 'head' });
    expect(head.text).toMatch(/\n1: .*\n2: /);
    expect(head.text).toContain(`The log has ${lines.length} lines`);
  });

  test('a failed backup shows its guests, the relevant log lines and the state of affected objects', async () => {
    const failed = all().find((t) => t.type === 'vzdump' && t.status === 'job errors');
    const { text } = await h.call('get_task', { upid: failed?.upid });
    expect(recordOf(text, 'task')).toMatchObject({ state: 'failed', exit_status: 'job errors' });
    expect(tableOf(text, 'guests').some((r) => r['result'] === 'failed')).toBe(true);
    expect(text).toContain('## log_excerpt');
    const failedGuests = tableOf(text, 'guests').filter((r) => r['result'] !== 'ok');
    const involved = tableOf(text, 'related_objects').map((r) => r['what']);
    for (const g of failedGuests) expect(involved).toContain(`guest ${g['vmid']} ${g['name']}`);
  });

  test.each([
    ['INFO: starting new backup job: vzdump 100 --storage nas', ['nas']],
    ["storage 'nas' is not online", ['nas']],
    ["INFO: include disk 'scsi0' 'backup:vm-100-disk-0' 32G", ['backup']],
    ["cfs-lock 'storage-nas' error", ['nas']],
    ["cfs-lock 'storage-nas-2' error", []],
    ['backup: nas-2 is full', []],
  ])('%s: mentions the storages %j', (log, expected) => {
    expect(['backup', 'nas'].filter((storage) => mentionsStorage(log, storage))).toEqual(expected);
  });

  test('grep reports when no lines match', async () => {
    const long = all().find((t) => (t.log()?.length ?? 0) > 1_000);
    expect((await h.call('get_task', { upid: long?.upid, grep: 'no such text anywhere' })).text).toContain('No lines match');
  });

  test.each([
    ['UPID:pve3:00000FAD:00061F94:6B0CCA90:vzdump::root@pam:', 'is offline'],
    ['UPID:PVE1:00000FAD:00061F94:6B0CCA90:vzdump::root@pam:', 'Did you mean pve1?'],
    ['UPID:pve1:00000FAD:00061F94:6B0CCA90:vzdump:../../x:root@pam:', 'upid'],
    ['nonsense-nonsense', 'upid'],
  ])('%s is rejected', async (upid, said) => {
    const { isError, text } = await h.call('get_task', { upid });
    expect(isError).toBe(true);
    expect(text).toContain(said);
  });

  test('a task that does not exist is an error that suggests list_recent_tasks', async () => {
    const { isError, text } = await h.call('get_task', { upid: 'UPID:pve1:0000FFFF:00061F94:6B0CCA90:qmstart:100:root@pam:' });
    expect(isError).toBe(true);
    expect(text).toMatch(/no such task|not-found/);
    // The task list is suggested because it may still show this task's result.
    expect(text).toMatch(/^Next: .*list_recent_tasks/m);
  });
});

test("get_task's headline counts the warnings", async () => {
  const harness = await openHarness();
  const [task] = tableOf((await harness.call('list_recent_tasks', { vmid: 204, type: 'vzcreate' })).text);
  expect((await harness.call('get_task', { upid: task?.['upid'] })).text).toMatch(
    /^The creation of 204 \(docker-host\) on pve1 ended with 2 warnings: Systemd 257 detected/,
  );
  await harness.close();
});

describe('the evidence of tasks', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness();
  });
  afterAll(() => h.close());

  test.each([{ since: '30d' }, { state: 'failed' }])('an export of %j has a row for every task', async (args) => {
    const { text, tables } = await h.call('list_recent_tasks', args, { tables: true, maxChars: 40_000 });
    const total = Number(/(\d+) (?:failed )?tasks/.exec(text)?.[1]);
    expect(tableOf(text).length).toBeLessThan(total);
    expect(tables?.tables[0]?.rows).toHaveLength(total);
  });

  test('a list of failures names a task that has been running for days', async () => {
    const later = await openHarness({ demo: h.demo, clock: () => h.demo.now() + 2 * 86_400_000 });
    const [running] = tableOf((await h.call('list_recent_tasks', { state: 'running', type: 'backup' })).text);
    const names = async (by: Harness) =>
      (await by.call('list_recent_tasks', { state: 'failed' })).text.includes(`${running?.['upid']}`);
    expect([await names(h), await names(later)]).toEqual([false, true]);
    await later.close();
  });

  test('a log that is too long loses its beginning, and a search keeps all its lines', async () => {
    const [task] = tableOf((await h.call('list_recent_tasks', { state: 'failed', vmid: 107 })).text);
    const command = `command 'kvm ${'-device disk '.repeat(400)}' failed: got timeout`;
    const lines = [command, ...Array.from({ length: 400 }, (_, i) => `step ${i} of the start${i % 40 ? '' : ', disk'}`), command];
    const body = JSON.stringify({ data: lines.map((t, i) => ({ n: i + 1, t })), total: lines.length });
    h.demo.faults.add({ kind: 'changed', match: /\/log/, change: () => ({ body }) });
    const numbersOf = async (args: Record<string, unknown>) =>
      (await h.call('get_task', { upid: task?.['upid'], ...args }, { form: 'text', maxChars: 5_000 })).text.match(/^\d+(?=: )/gm);
    expect(await numbersOf({ lines: 500 })).toContain('390');
    expect(await numbersOf({ grep: 'disk' })).toHaveLength(12);
  });
});
