/** What a reader or a tool limits can be reached too. whole-answers.slow.test.ts tries every tool. */
import { expect, it } from 'vitest';
import { suggestedCalls } from '../../support/follow-next.ts';
import type { HomeLab } from '../../support/home-lab.ts';
import { cursorsOf, followCursors, LONG_ITEMS, LONG_WORDS } from '../../support/long-answers.ts';
import { tableOf } from '../../support/read-answer.ts';
import { askLabs, labWith } from '../../support/several-labs.ts';

const names = (count: number, prefix: string) => Array.from({ length: count }, (_, index) => `${prefix}${100 + index}`);

function labServing(responses: object): HomeLab {
  return Object.assign(labWith(100), { responses });
}

async function readAll(lab: HomeLab, tool: string, args = {}, options = {}): Promise<string> {
  const server = lab.serve();
  const pages = await followCursors((given) => server.ask(tool, given, options), args);
  await server.close();
  return pages.map(({ text }) => text).join('\n');
}

const lacking = (items: readonly string[], text: string) => items.filter((item) => !text.includes(item));

const longSet = {
  '/cluster/firewall/ipset': [{ name: 'blocked' }],
  '/cluster/firewall/ipset/{name}': LONG_ITEMS.map((cidr) => ({ cidr })),
};

it('a long IP set stays short unasked, is one cursor away, and is whole if asked for', async () => {
  const lab = labServing(longSet);
  const plain = await lab.ask('get_firewall_rules');
  expect(plain.text.length).toBeLessThan(1_000);
  expect(lacking(LONG_ITEMS, await readAll(lab, 'get_firewall_rules'))).toEqual([]);
  expect(lacking(LONG_ITEMS, (await lab.ask('get_firewall_rules', { sections: ['ipsets'] })).text)).toEqual([]);
});

it('the cursor for the rest of an answer about several clusters needs no other argument', async () => {
  const bridge = { iface: 'vmbr7', type: 'bridge', options: LONG_ITEMS };
  const labs = Object.fromEntries(
    ['north', 'south'].map((name) => [name, Object.assign(labWith(100), { interfaces: [bridge] })]),
  );
  const pages = await followCursors((args) => askLabs(labs, 'list_node_network', args), { node: 'pve1' });
  const lastEntries = pages.flatMap(({ text }) => text.split('\n')).filter((line) => line.includes(LONG_ITEMS.at(-1)));
  expect(lastEntries.map((line) => line.split('\t')[0])).toEqual(['north', 'south']);
});

it('the rest of a page keeps its limit and columns', async () => {
  const lab = labWith(100);
  lab.interfaces = ['vmbr7', 'vmbr8'].map((iface) => ({ iface, type: 'bridge', options: LONG_ITEMS }));
  const server = lab.serve();
  const first = await server.ask('list_node_network', { fields: ['iface', 'options'], limit: 3 }, { maxChars: 3_000 });
  const rest = await server.ask('list_node_network', { cursor: cursorsOf(first).at(-1) }, { maxChars: 3_000 });
  await server.close();
  expect(tableOf(rest.text)).toEqual([
    expect.objectContaining({ iface: 'vmbr7', options: expect.stringContaining(LONG_ITEMS[50]) }),
  ]);
});

it("the rest of a health check doesn't run the checks again", async () => {
  const lab = labWith(100);
  for (let vmid = 101; vmid < 130; vmid += 1) lab.addGuest(vmid, { backupAges: [] });
  const server = lab.serve();
  const first = await server.ask('check_health', { check: ['B10'], fields: ['id', 'on'] }, { maxChars: 1_000 });
  await server.pass(120);
  const rest = await server.ask('check_health', { cursor: cursorsOf(first).at(-1) }, { maxChars: 1_000 });
  await server.close();
  expect(rest.text).toMatch(/^The rest of findings/);
  expect(rest.sent).toEqual([]);
});

it('a long comment is whole', async () => {
  const comment = LONG_WORDS.join(' ');
  const lab = labServing({ '/pools': [{ poolid: 'shop', comment }] });
  lab.interfaces = [{ iface: 'vmbr7', type: 'bridge', comments: comment }];
  for (const tool of ['list_pools', 'list_node_network']) expect(await readAll(lab, tool), tool).toContain(comment);
});

it.each([
  [
    'get_firewall_rules',
    '/cluster/firewall/groups',
    'group',
    '/cluster/firewall/groups/{group}',
    { pos: 0, type: 'in', action: 'ACCEPT', comment: 'MARK' },
  ],
  ['get_firewall_rules', '/cluster/firewall/ipset', 'name', '/cluster/firewall/ipset/{name}', { cidr: 'MARK' }],
  ['get_sdn', '/cluster/sdn/vnets', 'vnet', '/cluster/sdn/vnets/{vnet}/subnets', { subnet: 'MARK' }],
])('%s leads to the contents of all in %s', async (tool, list, key, item, row) => {
  const lab = labServing({ [list]: names(40, 'n').map((name) => ({ [key]: name })), [item]: [row] });
  const countRead = ({ text }) => text.split('MARK').length - 1;
  const plain = await lab.ask(tool);
  expect(countRead(plain)).toBeLessThanOrEqual(30);
  const { call } = suggestedCalls(plain.text).find(({ call: [name] }) => name === tool);
  expect(countRead(await lab.ask(...call))).toBe(40);
});

it("get_guest shows all rows of a section that was asked for, and names that call if it doesn't", async () => {
  const mounts = names(12, '/srv/');
  const result = mounts.map((mountpoint, n) => ({
    mountpoint,
    name: `sda${n}`,
    type: 'ext4',
    'total-bytes': 8e9,
    'used-bytes': 1e9 + n,
  }));
  const lab = labServing({ '/nodes/{node}/qemu/{vmid}/agent/get-fsinfo': { result } });
  const plain = await lab.ask('get_guest', { vmid: 100 });
  expect(lacking(mounts, plain.text)).toHaveLength(4);
  expect(plain.text).toContain('get_guest sections=agent vmid=100');
  expect(lacking(mounts, (await lab.ask('get_guest', { vmid: 100, sections: ['agent'] })).text)).toEqual([]);
});

it('the options of a job and of a storage have what it takes to copy them', async () => {
  const lab = labWith(100);
  lab.jobs[0]['notes-template'] = '{{guestname}} on {{node}}';
  lab.storages[1].mountpoint = '/tank';
  const optionsOf = async (tool: string, args: object) =>
    tableOf((await lab.ask(tool, args)).text).map(({ options }) => options ?? '');
  expect(await optionsOf('list_backup_jobs', { fields: ['id', 'options'] })).toEqual([
    'notes-template={{guestname}} on {{node}}',
  ]);
  expect(await optionsOf('list_storage', { fields: ['storage', 'options'] })).toContain('mountpoint=/tank, sparse=1');
  expect((await optionsOf('list_storage', {})).join('')).toBe('');
});

it("a password in a job's notes template stays hidden", async () => {
  const lab = labWith(100);
  lab.jobs[0]['notes-template'] = '{{guestname}} password: Zebra-Crossing-77';
  expect(tableOf((await lab.ask('list_backup_jobs')).text)[0].options).toBe('notes-template={{guestname}} password: [redacted]');
});

it.each([
  [3, false],
  [300, true],
])("get_task tells a script whether it leaves out some of a log's %i lines", async (length, omitsLogLines) => {
  const log = Array.from({ length }, (_, index) => ({ n: index + 1, t: LONG_WORDS[index % LONG_WORDS.length] }));
  const lab = labServing({ '/nodes/{node}/tasks/{upid}/log': log });
  lab.addTask('qmstart', 100, 600);
  const { omits } = await lab.ask('get_task', { upid: lab.tasks[0].upid });
  expect(omits).toBe(omitsLogLines ? 'log lines' : undefined);
});

function labWithLongBridges(): HomeLab {
  return Object.assign(labWith(100), {
    interfaces: names(3, 'vmbr').map((iface) => ({ iface, type: 'bridge', options: LONG_ITEMS })),
  });
}

it('the rest of a later page is about that page, and has no rows beyond its limit', async () => {
  const server = labWithLongBridges().serve();
  const first = await server.ask('list_node_network', { limit: 3 });
  const second = await server.ask('list_node_network', { cursor: cursorsOf(first)[0], limit: 1 });
  const rest = await server.ask('list_node_network', { cursor: cursorsOf(second).at(-1) });
  await server.close();
  expect(tableOf(rest.text).map(({ iface }) => iface)).toEqual(tableOf(second.text).map(({ iface }) => iface));
  expect(rest.text).not.toContain('repeated or missing');
});

it("a cursor that can't hold its arguments says to repeat them", async () => {
  const lab = labWith();
  lab.notes = true;
  lab.addGuest(100, { config: { description: LONG_ITEMS.join(' ') } });
  const where = names(12, 'name!=no-guest-has-this-name-');
  const { text } = await lab.ask('list_guests', { where, fields: ['vmid', 'notes'] }, { maxChars: 1_000 });
  expect(text).toContain('Next: the same call with cursor=');
});

it('the rest of a health check with other columns is grouped for those columns', async () => {
  const lab = labWith(100);
  for (let vmid = 101; vmid < 130; vmid += 1) lab.addGuest(vmid, { backupAges: [] });
  const server = lab.serve();
  const first = await server.ask('check_health', { check: ['B10'], fields: ['id', 'on'] }, { maxChars: 1_000 });
  await server.pass(120);
  const rest = await server.ask('check_health', { cursor: cursorsOf(first).at(-1), fields: ['id', 'remark'] });
  await server.close();
  expect(rest.sent).not.toEqual([]);
});

const MANY_ITEMS = [
  ['get_firewall_rules', 'ipsets', '/cluster/firewall/ipset', 'name', '/cluster/firewall/ipset/{name}'],
  ['get_sdn', 'subnets', '/cluster/sdn/vnets', 'vnet', '/cluster/sdn/vnets/{vnet}/subnets'],
];

it.each(MANY_ITEMS)(
  "%s reads at most 300 %s by name or for an export, and doesn't advise it again",
  async (tool, section, list, key, item) => {
    let readCount = 0;
    const readItem = () => {
      readCount += 1;
      return [];
    };
    const lab = labServing({ [list]: names(301, 'n').map((name) => ({ [key]: name })), [item]: readItem });
    await lab.ask(tool, { sections: [section] });
    expect(readCount).toBe(300);
    const { text } = await lab.ask(tool, {}, { tables: true });
    expect(readCount).toBe(600);
    expect(text).not.toContain('reads the others');
  },
);

it("an export has all of a guest's rows, and all storages for a new guest", async () => {
  const lab = labWith(100);
  const snapshots = names(20, 'snap').map((name, index) => ({ name, snaptime: 1_700_000_000 + index }));
  lab.responses = { '/nodes/{node}/qemu/{vmid}/snapshot': snapshots };
  lab.storages.push(...names(30, 'pool').map((storage) => ({ ...lab.storages[1], storage, pool: storage })));
  const forExport = { form: 'structured', tables: true, maxChars: 2 ** 28 };
  expect.soft((await lab.ask('get_guest', { vmid: 100 }, forExport)).structured.snapshots).toHaveLength(20);
  expect.soft((await lab.ask('check_capacity', { disk: '10G' }, forExport)).structured.candidate_storages).toHaveLength(31);
});
