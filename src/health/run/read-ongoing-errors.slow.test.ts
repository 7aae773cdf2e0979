import { giveJournal, type JournalRow } from 'fake-proxmox/world/journal.ts';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { openHarness } from '../../../test/support/harness.ts';
import { createCall } from '../../pve/api/call.ts';
import { readLastDayDigests } from '../../pve/logs/read-digest.ts';
import { readForReport } from '../../report/read-for-report.ts';
import { callTool } from '../../server/call-tool.ts';
import { DAY, HOUR, MINUTE } from '../../util/time/durations.ts';

const h = await openHarness({ role: 'logs', guests: 4, frozenClock: true, coarseHistory: true });
afterAll(() => h.close());

/** No rule could know that this word is a secret. */
const PLANTED = 'wombat';
const ERROR = `pvestatd[7]: unable to reach ${PLANTED}`;
const ARGS = { check: ['N18'], node: 'pve1' };

function repeated(line: string, times: number, every: number, { last = MINUTE, priority = 4 } = {}): JournalRow[] {
  return Array.from({ length: times }, (_, n) => [last + n * every, line, priority]);
}

function give(rows: readonly JournalRow[]): void {
  giveJournal(h.demo.world, 'pve1', [...repeated('cron[1]: tick', 10, DAY / 2, { priority: 6 }), ...rows]);
  h.session.clearCache();
}

test.each<[string, JournalRow[], boolean]>([
  ['has come for days', repeated(ERROR, 100, HOUR), true],
  ['began 20 minutes ago', repeated(ERROR, 20, MINUTE), true],
  ['comes each night as an error', repeated(ERROR, 4, DAY, { priority: 3 }), true],
  ["isn't quoted", repeated('myapp[7]: write failed', 100, HOUR, { priority: 3 }), true],
  ['has stopped', repeated(ERROR, 100, MINUTE, { last: HOUR }), false],
  ['came in one burst', repeated(ERROR, 50, 2), false],
  ['came in two bursts', [HOUR, 9 * HOUR].flatMap((last) => repeated(ERROR, 10, MINUTE, { last })), false],
  ['ended with a reboot', [...repeated(ERROR, 9, HOUR, { last: HOUR }), [HOUR / 2, 'kernel: Linux version 6.14.8-2-pve']], false],
  ["is a daily job's complaint", repeated(ERROR, 4, DAY), false],
  ["is a scanner's", repeated('sshd[7]: error: kex_exchange_identification: closed', 100, HOUR, { priority: 3 }), false],
])('a line that %s', async (_, rows, isNamed) => {
  give(rows);
  const { structured } = await h.call('check_health', ARGS, { form: 'structured' });
  expect(String(structured?.['summary']).startsWith('No problems found')).toBe(!isNamed);
  expect(structured?.['ongoing_errors'] !== undefined).toBe(isNamed);
  expect(structured?.['findings']).toEqual([]);
});

test('only three errors are named', async () => {
  const errors = ['pvestatd[7]: unable to reach', 'zed[7]: failed to run', 'chronyd[7]: error from', 'lvm[7]: cannot open'];
  give(errors.flatMap((error) => repeated(`${error} ${PLANTED}`, 9, HOUR, { priority: 3 })));
  expect((await h.call('check_health', ARGS)).text.match(new RegExp(PLANTED, 'g'))).toHaveLength(3);
});

test("a fault that is a finding isn't named again", async () => {
  give(repeated('kernel: I/O error, dev sda, sector 8 op 0x0:(READ)', 9, HOUR, { priority: 3 }));
  const { structured } = await h.call('check_health', ARGS, { form: 'structured' });
  expect(structured?.['findings']).toHaveLength(1);
  expect(structured?.['ongoing_errors']).toBeUndefined();
});

test('the line reaches only callers who can read the journal, and no report', async () => {
  give(repeated(`${ERROR} with password=marmalade`, 100, HOUR));
  const { text } = await h.call('check_health', ARGS);
  expect(text).toContain(PLANTED);
  expect(text).not.toContain('marmalade');
  const caller = { name: 'desk', toolsets: new Set(['cluster'] as const) };
  const others = [
    await h.call('check_health', ARGS, { logExcerpts: false }),
    await h.call('check_health', { check: ['N18'], vmid: 100 }),
    await callTool(h.runtime, 'check_health', ARGS, { caller, signal: new AbortController().signal, progress: undefined }),
  ];
  expect(JSON.stringify(others)).not.toContain(PLANTED);
  const report = await readForReport(h.runtime, false);
  expect(report).toHaveProperty('checked');
  expect(JSON.stringify(report)).not.toContain(PLANTED);
});

describe('stuck mail', () => {
  const mail = (ago: number, status: string, delay = 0, agent = 'smtp'): JournalRow => [
    ago,
    `postfix/${agent}[7]: 4A1: to=<it@example.com>, relay=none, delay=${delay}, dsn=4.4.1, status=${status} (reason)`,
  ];

  test.each<[string, JournalRow[], number | undefined]>([
    ['counts the time in the queue', [mail(HOUR, 'deferred', 3 * DAY)], 3],
    ['counts bounces', [mail(HOUR + 2 * DAY, 'bounced'), mail(HOUR, 'bounced')], 2],
    ['outlasts a local delivery', [mail(HOUR, 'deferred', 3 * DAY), mail(MINUTE, 'sent', 0, 'local')], 3],
    ["counts root's own mail", [mail(HOUR, 'deferred', 3 * DAY, 'local')], 3],
    ['ends for root with its delivery', [mail(HOUR, 'deferred', 3 * DAY, 'local'), mail(MINUTE, 'sent', 0, 'local')], undefined],
    ['is not a bounce to a local user', [mail(HOUR, 'bounced', 3 * DAY, 'local')], undefined],
    ['ends with a delivery', [mail(HOUR, 'deferred', 3 * DAY), mail(MINUTE, 'sent')], undefined],
    ['begins after the last delivery', [mail(HOUR + DAY, 'sent'), mail(HOUR, 'deferred', 3 * DAY)], 1],
    ['ends if nothing is tried for a day', [mail(2 * DAY, 'deferred', 3 * DAY)], undefined],
  ])('%s', async (_, rows, days) => {
    give(rows);
    const stuck = (await readLastDayDigests(createCall(h.session), ['pve1'])).data[0]?.stuckMail;
    expect(stuck && Math.round((stuck.to - stuck.from) / DAY)).toBe(days);
  });

  test.each([
    ['8.0.4', [], 1],
    ['8.4.1', ['sendmail'], 1],
    ['8.4.1', ['sendmail', 'smtp'], 0],
    ['8.4.1', [], 0],
  ])('on %s, with the targets %j in use', async (version, used, findings) => {
    const own = await openHarness({ role: 'logs', guests: 4, frozenClock: true, coarseHistory: true });
    onTestFinished(() => own.close());
    const serve = (match: RegExp, data: unknown) =>
      own.demo.faults.add({ kind: 'changed', match, change: () => ({ body: JSON.stringify({ data }) }) });
    serve(/\/version$/, { version, release: version.slice(0, 3) });
    serve(
      /notifications\/targets/,
      ['sendmail', 'smtp'].map((type) => ({ name: type, type })),
    );
    serve(/notifications\/matchers/, [{ name: 'all', target: used }]);
    giveJournal(own.demo.world, 'pve1', [[4 * DAY, 'cron[1]: tick'], mail(HOUR, 'deferred', 3 * DAY)]);
    const { structured } = await own.call('check_health', { check: ['M09'], node: 'pve1' }, { form: 'structured' });
    expect(structured?.['findings']).toHaveLength(findings);
  });
});
