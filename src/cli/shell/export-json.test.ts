import { afterAll, expect, test } from 'vitest';
import { openHarness } from '../../../test/support/harness.ts';
import { exportJson } from './export-json.ts';

const harness = await openHarness();
afterAll(() => harness.close());

const ask = (limit: number | undefined) => (cursor: string | undefined) =>
  harness.call('list_guests', { fields: ['vmid', 'onboot'], limit, cursor }, { form: 'structured', tables: true });

test('joins the pages into the answer that one call would give', async () => {
  const { structured: whole } = await ask(undefined)(undefined);
  const { structured } = await exportJson(ask(10));
  expect(whole?.['guests']).toHaveLength(harness.demo.world.guests.size);
  // Only a later page has the containers whose settings are hidden.
  const summary = `${(await ask(10)(undefined)).tables?.headline} Some data couldn't be read.`;
  expect(structured).toEqual({ notes: [], ...whole, summary });
});

test('keeps the summary if later pages have no gaps of their own', async () => {
  const list = (args: object) => harness.call('list_guests', { ...args }, { form: 'structured', tables: true });
  const { structured } = await exportJson((cursor) => list({ limit: 10, cursor }));
  expect(structured?.['summary']).toBe((await list({})).structured?.['summary']);
});

test('fails if a later page does', async () => {
  expect((await exportJson((cursor) => ask(10)(cursor && 'damaged'))).isError).toBe(true);
});
