/** A table that an argument switches on has the same columns in the CSV of several clusters as in that of one. */

import { afterAll, expect, test } from 'vitest';
import { exportTable } from '../../../src/cli/shell/export-table.ts';
import { openTwoDemos } from '../../support/two-demos.ts';

const two = await openTwoDemos();
afterAll(() => two.close());

async function headerOf(tool, args) {
  const ask = (cursor) => two.ask(tool, { ...args, cursor }, { tables: true, maxChars: 1e6 });
  const { csv, text } = await exportTable({ tool, table: undefined, limit: undefined, ask });
  expect(csv, text).toBeDefined();
  return csv.slice(1).split('\r\n')[0].split(',');
}

test.each([
  ['check_backup_coverage', { since: '7d' }],
  ['list_nodes', { fields: ['physical_cores', 'subscription'] }],
  ['list_storage_content', { unused: true }],
])('%s %j', async (tool, args) => {
  const [ofBoth, ofOne] = [await headerOf(tool, args), await headerOf(tool, { ...args, cluster: 'north' })];
  const withoutCluster = (columns) => columns.filter((column) => column !== 'cluster');
  expect(withoutCluster(ofBoth)).toEqual(withoutCluster(ofOne));
});

test("another table of several clusters keeps its tool's order", async () => {
  expect((await headerOf('list_node_network', {})).slice(0, 2)).toEqual(['cluster', 'iface']);
});
