import { afterAll, expect, it, onTestFinished } from 'vitest';
import { openHarness } from '../../../test/support/harness.ts';
import { exportTable } from './export-table.ts';

const harness = await openHarness({ guests: 300 });
afterAll(() => harness.close());

async function csvOf(tool: string, args = {}, table?: string) {
  const ask = (cursor: string | undefined) => harness.call(tool, { ...args, cursor }, { tables: true, maxChars: 2_000 });
  const result = await exportTable({ tool, args, table, limit: undefined, ask });
  if (!('csv' in result)) throw new Error(result.text);
  return { ...result, lines: result.csv.trimEnd().split('\r\n') };
}

it('writes every row, whatever the length limit, with raw numbers', async () => {
  const { lines } = await csvOf('list_guests', { fields: ['vmid', 'memory'] });
  expect(lines[0]).toBe('\uFEFFvmid,memory_bytes');
  expect(lines).toHaveLength(harness.demo.world.guests.size + 1);
  expect(lines[1]).toMatch(/^100,\d{9,}$/);
});

it('follows the cursor of a tool that reads guest by guest, and says what is missing', async () => {
  const { lines, remarks } = await csvOf('check_backup_coverage', { fields: ['vmid', 'last_backup'] });
  const { guests } = JSON.parse((await harness.call('list_guests', { template: false }, { form: 'structured' })).text).shown;
  expect(new Set(lines.slice(1).map((line) => line.split(',')[0])).size).toBeGreaterThanOrEqual(guests.of);
  expect(lines).toContainEqual(expect.stringMatching(/^100,\d{4}-\d\d-\d\dT[\d:]{8}Z$/));
  expect(remarks).toContainEqual(expect.stringMatching(/^Problem: .*pve3/));
});

it('keeps formulas as text, and negative numbers as numbers', async () => {
  const rows = [['=1+1', -5, ['@a', 'b'], 'x;=1', 'say "hi"', false, null]];
  const tables = { headline: '', gaps: [], absentTables: [], tables: [{ name: 't', paged: true, keys: ['k'], rows }] };
  const outcome = { ...(await harness.call('list_nodes')), tables };
  expect(await exportTable({ tool: 'list_nodes', table: undefined, limit: undefined, ask: async () => outcome })).toMatchObject({
    csv: `\uFEFFk\r\n'=1+1,-5,"'@a, b","x;=1","say ""hi""",false,\r\n`,
  });
});

it('names the tables if the wanted one is not there', async () => {
  await expect(csvOf('list_nodes', {}, 'guests')).rejects.toThrow(/has nodes/);
});

it('writes the table of the first section, though another is longer', async () => {
  const { lines } = await csvOf('get_firewall_rules', { sections: ['rules', 'macros'] });
  expect(lines[0]).toContain('pos,state,type,action');
});

it('writes the rows that an answer leaves out for brevity', async () => {
  const large = await openHarness({ nodes: 16, guests: 32 });
  onTestFinished(() => large.close());
  const { world } = large.demo;
  const thin = world.storages.filter(({ storage }) => storage === 'local-lvm');
  Object.assign(world, { storages: [...world.storages, ...thin.map((one) => ({ ...one, storage: 'second' }))] });
  const rowsOf = async (tool: string, args: Record<string, unknown>, table: string) => {
    const { tables } = await large.call(tool, args, { tables: true });
    return tables?.tables.find(({ name }) => name === table)?.rows ?? [];
  };
  const online = (await rowsOf('check_capacity', { memory: '1G' }, 'candidates')).length;
  expect(online).toBeGreaterThan(12);
  expect(await rowsOf('check_capacity', { disk: '1G' }, 'candidate_storages')).toHaveLength(14);
  const targets = await rowsOf('get_guest', { vmid: 100, sections: ['migration'] }, 'targets');
  expect(targets.length).toBeGreaterThanOrEqual(online - 1);
});
