import { afterAll, expect, test } from 'vitest';
import { mergeAnswers } from '../../../src/answer/merge-clusters.ts';
import { renderTables } from '../../../src/answer/render-tables.ts';
import { createCallContext } from '../../../src/api/call.ts';
import { runTool } from '../../../src/toolkit/run-tool.ts';
import { listGuests } from '../../../src/tools/guest-list/list-guests.ts';
import { openHarness } from '../../support/harness.ts';
import { cursorOf, headlineOf, linesOf, sublineOf, tableOf } from '../../support/read-answer.ts';
import { stubCall } from '../../support/stub-call.ts';

const h = await openHarness();
afterAll(() => h.close());

const GIB = 2 ** 30;
const vm = (vmid: number, more: object) => ({ type: 'qemu', vmid, node: 'a', status: 'running', uptime: 7200, ...more });
const RESOURCES = [
  { type: 'node', node: 'a', status: 'online', maxmem: 64 * GIB },
  { type: 'node', node: 'b', status: 'offline' },
  vm(100, { cpu: 0.9, maxcpu: 1, mem: GIB, maxmem: GIB, diskread: 4, diskwrite: 1, netin: 8, netout: 5 }),
  vm(101, {
    cpu: 0.5,
    maxcpu: 8,
    mem: 8 * GIB,
    memhost: 8 * GIB,
    maxmem: 32 * GIB,
    diskread: 2,
    diskwrite: 3,
    netin: 6,
    netout: 7,
  }),
  vm(102, { node: 'b', cpu: 1, maxcpu: 64, mem: 50 * GIB, diskread: 99, diskwrite: 99, netin: 99, netout: 99 }),
  vm(103, { diskread: 0, diskwrite: 0 }),
];

async function listed(args: Record<string, unknown>): Promise<string> {
  const { session } = stubCall((path) => (path === '/cluster/resources' ? RESOURCES : []));
  return (await runTool(listGuests, args, session, { form: 'text', maxChars: 10_000 })).text;
}

test.each([
  ['mem_used', '101', '8 GiB'],
  ['cpus_used', '101', '4'],
  ['disk_read', '100', '4 B'],
  ['disk_written', '101', '3 B'],
  ['net_in', '100', '8 B'],
  ['net_out', '101', '7 B'],
])('sort=%s shows its column and names the top guest, but has no stale or guessed figure', async (sort, vmid, value) => {
  const text = await listed({ sort });
  const [top, , ...unknown] = tableOf(text);
  expect(top).toMatchObject({ vmid, [sort]: value });
  expect(unknown.filter((row) => /\d/.test(row[sort] ?? ''))).toEqual([]);
  expect(headlineOf(text)).toMatch(new RegExp(`^VM ${vmid} on a .*: ${value}`));
});

test('a ranking of several clusters has the ranked column, after the usual ones', async () => {
  const parts = Object.entries({ east: 5, west: 9 }).map(async ([cluster, netin]) => {
    const { session } = stubCall((path) => (path === '/cluster/resources' ? [RESOURCES[0], vm(100, { netin })] : []));
    const answer = await listGuests.prepare({ sort: 'net_in' }).run(createCallContext([session]), { after: undefined, asked: 0 });
    return { cluster, answer };
  });
  const merged = mergeAnswers(listGuests.output, await Promise.all(parts));
  const [guests] = renderTables(merged.output ?? {}, merged, { cursorFor: () => '' }).tables;
  expect(guests?.keys.at(-1)).toBe('net_in_bytes');
  expect(guests?.rows.map((row) => `${row[0]} ${row.at(-1)}`)).toEqual(['west 9', 'east 5']);
});

test('sort=mem still ranks by share, and also names the guest that uses most', async () => {
  const text = await listed({ sort: 'mem', limit: 1 });
  expect(tableOf(text)).toMatchObject([{ vmid: '100' }]);
  expect(text).toMatch(/^VM 100 on a uses the largest share of its own memory: 100% of 1 GiB\./);
  expect(text).toContain('VM 101 on a uses the most memory: 8 GiB, as the host sees it.');
});

test("counters take Proxmox's names, and say since when they count", async () => {
  const text = await listed({ fields: ['vmid', 'diskwrite'], sort: 'diskwrite' });
  expect(tableOf(text)[0]).toEqual({ vmid: '101', diskwrite: '3 B' });
  expect(sublineOf(text)).toContain('since it last started or migrated');
});

test('claims no pending changes, and leads to the call that lists them', async () => {
  expect(linesOf((await h.call('list_guests', { fields: ['memory', 'balloon'] })).text, 'Note')).toEqual([]);
  expect((await h.call('list_guests', { fields: ['pending'] })).text).toContain('check_health check=G11');
});

test.each([{ list: 'nics' }, { list: 'disks' }, { list: 'disks', sort: 'disk' }])(
  "%j takes its guests' columns, on every page",
  async (args) => {
    const fields = ['vmid', 'cpu_type', 'ram', 'cores', 'onboot', 'firewall_state'];
    const guests = tableOf((await h.call('list_guests', { fields })).text);
    const title = (text: string) => (text.includes('## disks') ? 'disks' : undefined);
    const plain = (await h.call('list_guests', { ...args, fields: ['vmid', 'name'] })).text;
    const rows = [];
    let cursor: string | undefined;
    do {
      const { text } = await h.call('list_guests', { ...args, fields, limit: 9, cursor });
      rows.push(...tableOf(text, title(text)));
      cursor = cursorOf(text);
    } while (cursor !== undefined);
    expect(rows.length).toBeGreaterThan(9);
    expect(rows).toEqual(
      tableOf(plain, title(plain)).map(({ vmid, key, nic }) => ({ key, nic, ...guests.find((guest) => guest['vmid'] === vmid) })),
    );
  },
);

test.each([
  ['list_guests', { list: 'nics', fields: ['cpu_type', 'model'] }, ['vmid', 'name']],
  ['list_guests', { list: 'disks', fields: ['onboot', 'size'] }, ['vmid', 'name']],
  ['list_guests', { list: 'nics', fields: ['cpu_type', 'guest'] }, []],
  ['list_nodes', { fields: ['kernel'] }, ['node']],
  ['list_nodes', { fields: ['kernel', 'node'] }, []],
  // Earlier releases had these columns, so they keep their places.
  ['list_guests', { list: 'nics', fields: ['mac', 'model'] }, []],
  ['list_nodes', { fields: ['status', 'cpus'] }, []],
])('%s %j puts %j first in CSV', async (tool, args, leading) => {
  const { tables } = await h.call(tool, args, { tables: true });
  const keys = tables?.tables.find(({ paged }) => paged)?.keys;
  expect(keys?.map((key) => key.replace('_bytes', ''))).toEqual([...leading, ...args.fields]);
});

test('list_nodes has the version and kernel of the nodes that are online', async () => {
  const rows = tableOf((await h.call('list_nodes', { fields: ['node', 'kernel', 'version'] })).text);
  expect(rows.map(({ kernel, version }) => /-pve \d+\.\d+/.test(`${kernel} ${version}`))).toEqual([true, true, false]);
});

test.each([{}, { pool: 'prod' }])('list_pools %j leads to the total of all disks', async (args) => {
  expect((await h.call('list_pools', args)).text).toMatch(/^Next: list_guests pool=\S+ list=disks /m);
});
