import { expect, test } from 'vitest';
import { exportTable } from './export-table.ts';

test('a name that a spreadsheet would run as a formula stays text', async () => {
  const tables = { headline: '', gaps: [], tables: [{ name: 'guests', keys: ['name'], rows: [['=1+1']] }] };
  const { csv } = await exportTable({ tool: 'list_guests', table: 'guests', ask: async () => ({ tables }) });
  expect(csv).toBe("\ufeffname\r\n'=1+1\r\n");
});
