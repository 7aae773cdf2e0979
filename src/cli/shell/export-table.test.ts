import { expect, test } from 'vitest';
import { HomeLab } from '../../../test/support/home-lab.ts';
import { catalog } from '../../tools/catalog.ts';
import { exportTable } from './export-table.ts';
import { mainTablesOf } from './main-table.ts';
import { UsageError } from './tool-words.ts';

test('a name that a spreadsheet would run as a formula stays text', async () => {
  const tables = { headline: '', gaps: [], absentTables: [], tables: [{ name: 'guests', keys: ['name'], rows: [['=1+1']] }] };
  const { csv } = await exportTable({ tool: 'list_guests', table: 'guests', ask: async () => ({ tables }) });
  expect(csv).toBe("\ufeffname\r\n'=1+1\r\n");
});

async function csvOf(lab: HomeLab, tool: string, args = {}) {
  const { csv } = await exportTable({ tool, args, ask: () => lab.ask(tool, args, { tables: true }) });
  return csv.trim().split('\r\n');
}

test.each([
  ['get_guest', { vmid: 100 }],
  ['get_guest_config', { vmid: 100 }],
  ['get_guest_network', { vmid: 100 }],
  ['get_node_status', { node: 'pve1' }],
  ['get_cluster_overview', {}],
])('%s has the same columns whichever of its tables is longest', async (tool, args) => {
  const [small, large] = [new HomeLab(), new HomeLab()];
  const cards = Array.from({ length: 9 }, (_, at) => [`net${at}`, `virtio=BC:24:11:00:01:0${at},bridge=vmbr${at}`]);
  small.addGuest(100);
  large.addGuest(100, { config: Object.fromEntries(cards) });
  for (let vmid = 100; vmid < 109; vmid += 1) large.addTask('qmigrate', vmid, 60, 'running');
  expect((await csvOf(large, tool, args))[0]).toBe((await csvOf(small, tool, args))[0]);
});

test('an empty main table is its header, but one that is unread is an error', async () => {
  const lab = new HomeLab();
  const args = { vmid: 100, sections: ['snapshots'] };
  lab.addGuest(100);
  expect(await csvOf(lab, 'get_guest', args)).toEqual(['name,time,vmstate,unfinished']);
  lab.fails = ({ path }) => (path.endsWith('/snapshot') ? { status: 500, reason: 'failed' } : undefined);
  await expect(csvOf(lab, 'get_guest', args)).rejects.toThrow(UsageError);
});

test.each([
  ['get_guest', { vmid: [100, 101] }, 'guest$'],
  ['get_guest', { vmid: [100, 101], sections: ['firewall'] }, 'guest$'],
  ['get_guest_status', { vmid: [100, 101] }, 'guest$'],
  ['get_guest_network', { vmid: [100, 101] }, 'vmid,address'],
  ['get_ha_status', {}, 'sid,guest'],
  ['get_firewall_rules', { sections: ['options'] }, 'level,firewall'],
])('%s %j has a main table', async (tool, args, columns) => {
  const lab = new HomeLab();
  lab.addGuest(100);
  lab.addGuest(101);
  expect((await csvOf(lab, tool, args))[0]).toMatch(new RegExp(`^${columns}`));
});

test("an NVMe disk's SMART data, which has no attributes, is its health", async () => {
  const lab = new HomeLab();
  lab.responses['/nodes/{node}/disks/list'] = [{ devpath: '/dev/nvme0n1', type: 'nvme', health: 'PASSED' }];
  lab.responses['/nodes/{node}/disks/smart'] = { health: 'PASSED', type: 'text', text: 'Percentage Used: 3%' };
  expect((await csvOf(lab, 'list_node_disks', { node: 'pve1', smart: '/dev/nvme0n1' }))[1]).toContain('/dev/nvme0n1');
});

test("a table that wasn't asked for doesn't pass for an empty one", async () => {
  await expect(csvOf(new HomeLab(), 'get_cluster_config', { sections: ['options'] })).rejects.toThrow(UsageError);
});

test('every answer without a paged table has a main table that its tool declares', () => {
  for (const { name, output, paged } of catalog) {
    const tables = Object.keys(output).filter((key) => ['table', 'record'].includes(output[key].form));
    const main = mainTablesOf(name, {}, tables);
    expect(tables, name).toEqual(expect.arrayContaining(main));
    if (!paged && tables.length > 0) expect(main, name).not.toEqual([]);
  }
});
