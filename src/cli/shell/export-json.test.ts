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
  expect(structured).toEqual({ notes: [], ...whole });
});

test('fails if a later page does', async () => {
  expect((await exportJson((cursor) => ask(10)(cursor && 'damaged'))).isError).toBe(true);
});
