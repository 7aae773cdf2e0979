import { giveJournal, type JournalRow } from 'fake-proxmox/world/journal.ts';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { type Harness, openHarness } from '../../../test/support/harness.ts';
import { createCall } from '../../pve/api/call.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';
import type { HealthFacts } from '../all-facts.ts';
import { readHealthBase } from '../engine/read-base.ts';
import { readHealthFacts } from '../engine/read-facts.ts';

const SMALL = { guests: 4, frozenClock: true, coarseHistory: true };
const h = await openHarness({ ...SMALL, role: 'logs', release: '9.3' });
afterAll(() => h.close());

const failed = (ago: number, target: string): JournalRow => [
  ago,
  `pve-notify-worker[9]: could not notify via target \`${target}\`: https://chat.example.com/hooks/wombat: status code 404`,
  3,
];
const sent = (ago: number, target: string): JournalRow => [ago, `pve-notify-worker[9]: notified via target \`${target}\``, 6];

async function read({ demo, session }: Harness, rows: readonly JournalRow[]): Promise<HealthFacts['undelivered']> {
  giveJournal(demo.world, 'pve1', [[4 * DAY, 'cron[1]: tick', 6], ...rows]);
  session.clearCache();
  const call = createCall(session);
  const scope = { base: await readHealthBase(call), node: 'pve1', deep: false, advice: { fullScan: '', everyFirewall: '' } };
  return (await readHealthFacts(call, new Set(['undelivered']), scope)).facts.undelivered;
}

test.each<[string, JournalRow[], string[]]>([
  ['a failure after a success', [sent(2 * HOUR, 'chat'), failed(HOUR, 'chat')], ['chat']],
  ['a retry that worked', [failed(HOUR, 'chat'), sent(HOUR - 30, 'chat')], []],
  ['targets with similar names', [failed(HOUR, 'chat1'), failed(HOUR, 'chat2'), sent(HOUR - 1, 'chat3')], ['chat1', 'chat2']],
  ['a target that is no longer tried', [failed(2 * DAY, 'chat'), sent(HOUR, 'mail')], []],
])('the journal shows %s', async (_, rows, targets) => {
  const { data } = await read(h, rows);
  expect(data?.failures.map(({ target }) => target).sort()).toEqual(targets);
  expect(data?.isConclusive).toBe(true);
});

test("a webhook's path is cut from the error", async () => {
  const { data } = await read(h, [failed(HOUR, 'chat')]);
  expect(data?.failures).toEqual([{ node: 'pve1', target: 'chat', error: 'https://chat.example.com/…: status code 404' }]);
});

test('a journal without an attempt resolves nothing', async () => {
  expect((await read(h, [])).data).toEqual({ failures: [], isConclusive: false });
});

test('without the journal, only an older node is checked', async () => {
  expect(await read(h.as('auditor'), [])).toMatchObject({ data: undefined, factGaps: [{ cause: 'unobtainable' }] });
  const older = await openHarness({ ...SMALL, release: '9.2.11' });
  onTestFinished(() => older.close());
  expect(await read(older, [])).toEqual({ data: { failures: [], isConclusive: true }, factGaps: [] });
});

test.each([{ area: 'notifications' }, {}])('check_health %j counts a closed journal as a gap', async (args) => {
  const { structured } = await h.as('auditor').call('check_health', args, { form: 'structured' });
  expect(structured?.['incomplete_checks']).toContainEqual(
    expect.objectContaining({ checks: 'M08', run: 'no', why: expect.stringContaining('Sys.Syslog') }),
  );
});
