import { serverTask } from 'fake-proxmox/pbs/tasks.ts';
import { afterAll, expect, test } from 'vitest';
import { dataOf, WHOLE } from '../../../test/recorded/pbs/answers.ts';
import { suggestedCalls } from '../../../test/support/follow-next.ts';
import { openHarness } from '../../../test/support/harness.ts';
import { tableOf } from '../../../test/support/read-answer.ts';
import { detectHang } from '../../models/backup-server/hung.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';

const h = await openHarness({ backupServer: {} });
afterAll(() => h.close());

const now = Math.floor(h.demo.now() / 1000);
const { tasks } = h.backupServer().world;
const UNFINISHED = 'backup ended but finished flag is not set.';
const steps = Array.from({ length: 80 }, (_, i) => `created new fixed index ${i}`);
const log = [...steps, 'hook: password=Tr0ub4dor-9x', 'POST /fixed_chunk: 400 Bad Request: update atime - EPERM', ...steps];
const failed = (ago: number) => serverTask('backup', 'main:vm/100', now - ago, { status: UNFINISHED, log });
const newest = failed(HOUR);
const hung = serverTask('backup', 'main:host/files', now - 10 * DAY, { status: null, log: ['successfully finished backup'] });
tasks.splice(
  0,
  tasks.length,
  newest,
  serverTask('backup', 'main:vm/101', now - 2 * HOUR, { status: null }),
  serverTask('tape-backup-job', 'main:pool:drive:job', now - 3 * HOUR, { status: 'no media' }),
  serverTask('tape-backup-job', 'other:pool:drive:job', now - 4 * HOUR, { status: 'no media' }),
  failed(DAY),
  hung,
);
const ask = (args: Record<string, unknown>, options: Parameters<typeof h.call>[2] = {}) =>
  h.call('list_backup_server_tasks', args, options);

test("a datastore's failures include its tape jobs, and a task that has hung since before the period", async () => {
  const rows = tableOf((await ask({ state: 'failed', datastore: 'main' })).text);
  expect(rows.map((row) => [row['on'], row['state']])).toEqual([
    ['main:vm/100', 'failed'],
    ['main:pool:drive:job', 'failed'],
    ['main:host/files', 'running'],
  ]);
  expect(rows[0]?.['reason']).toContain('EPERM');
});

test('a long task whose log grows is not stuck', () => {
  const call = { now: () => now * 1000, session: h.session };
  const hangAfter = (silence: number) => detectHang(call, hung, { lines: [], total: 0, lastWritten: now - silence });
  expect([hangAfter(HOUR), hangAfter(2 * DAY)?.silence?.duration]).toEqual([undefined, 2 * DAY]);
});

test('a list quotes the newest failure without its secrets, unless the settings forbid it', async () => {
  const excerptOf = async (logExcerpts: boolean) =>
    (await ask({ state: 'failed' }, { form: 'structured', logExcerpts })).structured?.['log_excerpt'];
  expect(await excerptOf(true)).toMatch(/^81: hook: password=\[redacted\]\n82: POST .* EPERM$/m);
  expect(await excerptOf(false)).toBeUndefined();
});

test('one task shows its excerpt, and more of its log on request', async () => {
  const linesOf = async (args: Record<string, unknown>) =>
    String((await ask({ upid: newest.upid, ...args }, { form: 'structured' })).structured?.['log']).split('\n');
  expect((await linesOf({})).length).toBeLessThanOrEqual(12);
  expect(await linesOf({ lines: 100 })).toHaveLength(100);
  expect(await linesOf({ grep: 'eperm' })).toEqual([expect.stringMatching(/^82: /)]);
});

test('without excerpts, one task shows its reason, and its log only on request', async () => {
  const quiet = async (args: Record<string, unknown>) =>
    (await ask({ upid: newest.upid, ...args }, { form: 'structured', logExcerpts: false })).structured;
  expect(await quiet({})).toMatchObject({ task: { reason: expect.stringContaining('EPERM') } });
  expect(await quiet({})).not.toHaveProperty('log');
  expect(await quiet({ lines: 1 })).toMatchObject({ log: expect.stringContaining(UNFINISHED) });
  expect(await quiet({ grep: 'eperm' })).toMatchObject({ log: expect.stringMatching(/^82: /) });
});

test('an export has every failed run', async () => {
  const { tables } = await ask({ state: 'failed', vmid: 100 }, { tables: true });
  expect(tables?.tables[0]?.rows).toHaveLength(2);
});

test("a backup that has been running for days is named with its group's snapshots and among the findings", async () => {
  const own = await openHarness({ backupServer: {} });
  const { world } = own.backupServer();
  const [store] = world.datastores;
  const group = [...(store?.namespaces.values() ?? [])].flat().find(({ type, id }) => type === 'vm' && id === '100');
  const start = group?.snapshots.map(({ time }) => time).find((time) => now - time > DAY && now - time < 6 * DAY) ?? 0;
  const parts = { status: null, user: group?.owner ?? '', log: ['successfully finished backup'] };
  world.tasks.push(serverTask('backup', `${store?.name}:vm/100`, start, parts));
  const { structured } = await own.call('list_backup_snapshots', { vmid: 100 }, { form: 'structured' });
  expect(structured?.['log_excerpt']).toBe('1: successfully finished backup');
  expect((await own.call('get_backup_server', {}, { maxChars: 40_000 })).text).toMatch(
    /^warning\tPBS-B01\t.*vm\/100.*running for/m,
  );
  await own.close();
});

test("a warning that its log doesn't mark is shown among the other kinds of line, one step from the list", async () => {
  const unmarked = 'found empty chunk in store main, overwriting';
  const warned = serverTask('syncjob', 'main:pull', now - 60, {
    status: 'WARNINGS: 1',
    log: [...steps, unmarked, ...steps, 'sync done', 'end', 'bye'],
  });
  tasks.unshift(warned);
  const [step] = suggestedCalls((await ask({ type: 'sync' }, { form: 'text' })).text);
  expect((await ask(step?.call[1] ?? {})).text).toContain(unmarked);
  tasks.shift();
});

test('a backup that ended with warnings has a duration, but is not the later run that was OK', async () => {
  const own = await openHarness({ backupServer: {} });
  const { world } = own.backupServer();
  const group = world.datastores[0]?.namespaces.get('prod/pve')?.find(({ type, id }) => type === 'vm' && id === '100');
  const start = Math.max(...(group?.snapshots.map(({ time }) => time) ?? []));
  const run = (time: number, status: string) => serverTask('backup', 'main:vm/100', time, { status, user: group?.owner ?? '' });
  world.tasks.splice(0, world.tasks.length, { ...run(start, 'WARNINGS: 1'), end: start + 42 }, run(start - HOUR, UNFINISHED));

  const { snapshots } = dataOf(await own.call('list_backup_snapshots', { vmid: 100, datastore: 'main' }, WHOLE));
  const { tasks: rows } = dataOf(await own.call('list_backup_server_tasks', { state: 'failed' }, WHOLE));
  await own.close();
  expect(snapshots[0].duration_s).toBe(42);
  expect(rows.map((row) => [row.state, row.later_ok])).toEqual([
    ['warning', undefined],
    ['failed', undefined],
  ]);
});

test.each([{}, { state: 'failed' }])('%j lists a task in the period in which it ended, however long it ran', async (args) => {
  const own = await openHarness({ backupServer: {} });
  const verification = (id: string, startAgo: number, endAgo: number) =>
    serverTask('verificationjob', id, now - startAgo, { status: 'verification failed', seconds: startAgo - endAgo });
  const ofServer = own.backupServer().world.tasks;
  ofServer.splice(
    0,
    ofServer.length,
    hung,
    verification('main:day', 30 * HOUR, HOUR),
    verification('main:month', 30 * DAY, 2 * HOUR),
    verification('main:old', 3 * DAY, 2 * DAY),
  );
  const { text } = await own.call('list_backup_server_tasks', { since: '24h', ...args });
  await own.close();
  expect(tableOf(text).map((row) => row['on'])).toEqual(['main:day', 'main:host/files', 'main:month']);
});
