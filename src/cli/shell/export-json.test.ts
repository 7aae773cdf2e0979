import { afterAll, expect, test } from 'vitest';
import { openHarness } from '../../../test/support/harness.ts';
import { int, perPage, record, table, text } from '../../answer/spec.ts';
import { healthOutput } from '../../tools/health/health-answer.ts';
import { exportJson } from './export-json.ts';

const harness = await openHarness();
afterAll(() => harness.close());

const ask = (limit: number | undefined) => (cursor: string | undefined) =>
  harness.call('list_guests', { fields: ['vmid', 'onboot'], limit, cursor }, { form: 'structured', tables: true });

test('joins the pages into the answer that one call would give', async () => {
  const { structured: whole } = await ask(undefined)(undefined);
  const { structured } = await exportJson({}, ask(10));
  expect(whole?.['guests']).toHaveLength(harness.demo.world.guests.size);
  // Only a later page has the containers whose settings are hidden.
  const summary = `${(await ask(10)(undefined)).tables?.headline} Some data couldn't be read.`;
  expect(structured).toEqual({ notes: [], ...whole, summary });
});

test('keeps the summary if later pages have no gaps of their own', async () => {
  const list = (args: object) => harness.call('list_guests', { ...args }, { form: 'structured', tables: true });
  const { structured } = await exportJson({}, (cursor) => list({ limit: 10, cursor }));
  expect(structured?.['summary']).toBe((await list({})).structured?.['summary']);
});

test('fails if a later page does', async () => {
  expect((await exportJson({}, (cursor) => ask(10)(cursor && 'damaged'))).isError).toBe(true);
});

const scanOutput = {
  counts: perPage(record({ warnings: int() })),
  findings: table({ id: text() }),
  ignored: table({ id: text() }),
};

/** Stands in for a tool whose scan takes two pages. */
function scanOf(firstPage: object, secondPage: object) {
  const tables = [{ name: 'findings', paged: true }];
  const unfinished = { shown: { findings: { so_far: true } }, notes: ['not finished'], cursor: 'more' };
  return async (cursor: string | undefined) =>
    cursor === undefined
      ? {
          structured: { ...firstPage, ...unfinished },
          tables: { tables, headline: 'No problems found.', cursor: 'more', isUnfinished: true },
        }
      : { structured: secondPage, tables: { tables, headline: 'Guest 900 is down.' } };
}

test("joins the findings, counts and verdicts of a scan's pages", async () => {
  const first = { counts: { warnings: 0 }, findings: [], ignored: [{ id: 'a' }] };
  const second = { counts: { warnings: 1 }, findings: [{ id: 'b' }], ignored: [{ id: 'c' }] };
  const { structured } = await exportJson(scanOutput, scanOf(first, second));
  expect(structured).toMatchObject({ ...second, ignored: [{ id: 'a' }, { id: 'c' }], notes: [] });
  expect(structured?.['summary']).toContain('Guest 900 is down.');
  expect(structured).not.toHaveProperty('cursor');
});

test('adds up the counts of each cluster apart', async () => {
  const counts = (north: number, south: number) => [
    { cluster: 'north', warnings: north },
    { cluster: 'south', warnings: south },
  ];
  const { structured } = await exportJson(scanOutput, scanOf({ counts: counts(1, 2) }, { counts: counts(10, 20) }));
  expect(structured?.['counts']).toEqual(counts(11, 22));
});

test("adds up check_health's counts, and keeps the steps of later pages", async () => {
  const pages = scanOf({ counts: { accepted: 1 } }, { counts: { accepted: 2 }, next: ['get_guest vmid=900'] });
  const { structured } = await exportJson(healthOutput, pages);
  expect(structured).toMatchObject({ counts: { accepted: 3 }, next: ['get_guest vmid=900'] });
});

test('has a row once that every page of a scan repeats', async () => {
  const page = { ignored: [{ id: 'a' }] };
  expect((await exportJson(scanOutput, scanOf(page, page))).structured).toMatchObject(page);
});

test('fails if a later page says that no server responded', async () => {
  const scan = scanOf({}, {});
  const outcome = await exportJson(scanOutput, async (cursor) => ({
    ...(await scan(cursor)),
    errorKind: cursor && 'unreachable',
  }));
  expect(outcome).toMatchObject({ isError: true, errorKind: 'unreachable' });
});
