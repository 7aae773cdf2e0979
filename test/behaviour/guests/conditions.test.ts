import { afterAll, describe, expect, test } from 'vitest';
import { askSmall } from '../../support/ask-small-cluster.ts';
import { openHarness } from '../../support/harness.ts';
import { HOUR, HomeLab, NOW } from '../../support/home-lab.ts';
import { tableOf } from '../../support/read-answer.ts';
import { openTwoDemos } from '../../support/two-demos.ts';
import { checkRandomConditions, openFleet } from './random-fleet.ts';

const h = await openHarness();
afterAll(() => h.close());

const ask = async (args, harness = h) =>
  (await harness.call('list_guests', args, { form: 'structured', maxChars: 100_000 })).structured;
const vmidsOf = ({ guests }) => guests.map(({ vmid }) => vmid);
const unknownOf = ({ unknown = [] }) =>
  Object.fromEntries(unknown.flatMap(({ vmids, reason }) => vmids.map((vmid) => [vmid, reason])));

const NEW_YEARS_NOON_2020 = 1_577_880_000;
const SMALL = {
  guests: {
    100: {
      memory: 16,
      config: { cpu: 'host,flags=+aes', balloon: 2048, machine: 'pc-q35-8.1', meta: `ctime=${NEW_YEARS_NOON_2020}`, agent: '0' },
    },
    101: { memory: 8, uses: 2, config: { startup: 'order=5,up=30', vga: 'none', description: `${'x'.repeat(2_000)} needle` } },
    102: { type: 'lxc', status: 'stopped', config: { ostype: 'debian', net0: 'name=eth0,bridge=vmbr10,ip=10.1.2.3/24' } },
    103: { status: 'stopped', template: true, lock: 'backup', config: { net0: undefined, ostype: 'win11' } },
  },
};

describe('where=', () => {
  test.each([
    ['memory>=16G', [100]],
    ['memory>16G', []],
    ['RAM = 8 GiB', [101]],
    ['memory!=1g|8g', [100]],
    ['mem>60%', [100]],
    ['mem<=25', [101]],
    ['vmid<101', [100]],
    ['type=vm', [100, 101, 103]],
    ['status=locked', [103]],
    ['status=off', [102]],
    ['template=true', [103]],
    ['template=0', [100, 101, 102]],
    ['cpu=host', [100]],
    ['cpu_type=kvm64', [101, 103]],
    ['cpu_type=none', [101, 103]],
    ['bios!=ovmf', [100, 101, 103]],
    ['machine=q35', [100]],
    ['balloon>1G', [100]],
    ['balloon<=2048', [100]],
    ['startup=order=5,up=30', [101]],
    ['startup>4', [101]],
    ['agent=disabled', [100, 101, 103]],
    ['bridge=vmbr1', []],
    ['bridge=vmbr1*', [102]],
    ['bridge=*br0', [100, 101]],
    ['bridge=*br1*', [102]],
    ['bridge=none', [103]],
    ['firewall=off', [100, 101, 102, 103]],
    ['notes~NEEDLE', [101]],
    ['notes="a b=c"', []],
    ['type=qemu and memory<16G, status==running', [101]],
    ['type=qemu,status=running', [100, 101]],
    ["'memory>8G'", [100]],
    ['bridge="vmbr10"|"vmbr9"', [102]],
    ['bridge~*br1*', [102]],
    ['notes~"this or that"', []],
    ['mem>0.5%', [100, 101]],
  ])('%s', async (where, vmids) => {
    const { structured } = await askSmall(SMALL, 'list_guests', { where: [where] });
    expect([vmidsOf(structured), structured.unknown]).toEqual([vmids, undefined]);
  });

  test.each([
    ['created>1y', [100], [101, 102, 103]],
    ['created<1y', [], [101, 102, 103]],
    ['created<2020-01-02', [100], [101, 102, 103]],
    ['created<=2020-01-01', [100], [101, 102, 103]],
    ['created>2020-01-01', [], [101, 102, 103]],
    ['created>now-30d', [], [101, 102, 103]],
    ['created<30 days ago', [100], [101, 102, 103]],
    ['ip=10.1.0.0/16', [102], [100, 101]],
    ['ip!=10.1.2.3', [103], [100, 101]],
    ['ip=none', [103], [100, 101]],
    ['ip=unknown', [100, 101], []],
    ['os~windows', [103], [100, 101]],
    ['os~centos', [], [100, 101]],
    ['os~debian 12', [], [100, 101, 102]],
    ['os~microsoft', [103], [100, 101]],
    ['os~server', [], [100, 101, 102, 103]],
    ['os~ウィンドウズ', [], [100, 101, 102, 103]],
    ['os~windows server 2022', [], [100, 101, 103]],
    ['os!~11', [], [100, 101, 102, 103]],
    ['os=Windows 11/2022/2025 (configured)', [103], [100, 101]],
  ])('%s counts the guests apart whose value is unknown', async (where, vmids, unknownVmids) => {
    const { structured } = await askSmall(SMALL, 'list_guests', { where: [where] });
    expect([vmidsOf(structured), Object.keys(unknownOf(structured)).map(Number)]).toEqual([vmids, unknownVmids]);
  });

  test.each([
    [{ where: ['cpus'] }, 'not a condition'],
    [{ where: ['cpus=>8'] }, 'not a condition'],
    [{ where: ['pool='] }, 'not a condition'],
    [{ where: ['pool=a or pool=b'] }, 'not a condition'],
    [{ where: ['pool=a|pool=b'] }, 'not a condition'],
    [{ where: ['pool=a||b'] }, 'not a condition'],
    [{ where: ['os~centos or rocky'] }, 'not a condition'],
    [{ where: ['name~web and running'] }, 'not a condition'],
    [{ where: ['"pool=a" and "node=b"'] }, 'not a condition'],
    [{ where: ['mem>0.6'] }, '60%'],
    [{ where: ['colour=red'] }, 'where: unknown field'],
    [{ where: ['cluster=a'] }, 'cluster='],
    [{ where: ['memory>16'] }, 'unit'],
    [{ where: ['memory~16'] }, 'needs =, < or >'],
    [{ where: ['uptime=5d'] }, 'needs < or >'],
    [{ where: ['uptime>5'] }, 'length of time'],
    [{ where: ['cpus>many'] }, 'a number'],
    [{ where: ['name>a'] }, 'is text'],
    [{ where: ['bios>1'] }, 'has values such as'],
    [{ where: ['last_backup>7d'] }, 'check_backup_coverage'],
    [{ where: ['mem_used_30d>1G'] }, 'histories'],
    [{ where: ['bridge~^vmbr'] }, 'literal text'],
    [{ where: ['cpus>1'], list: 'disks' }, 'list=disks'],
    [{ where: ['cpus>1'], sort: 'disk' }, 'sort=disk'],
    [{ by: 'pool', passthrough: true }, 'passthrough'],
    [{ by: 'pool,node' }, 'one field'],
    [{ by: 'uptime' }, 'no groups'],
    [{ by: 'pool', sort: 'uptime' }, "can't be sorted"],
    [{ by: 'pool', fields: ['ip'] }, 'unknown field'],
  ])('%j is refused with the reason', async (args, reason) => {
    const { errorKind, text } = await askSmall(SMALL, 'list_guests', args);
    expect([errorKind, text]).toEqual(['bad-argument', expect.stringContaining(reason)]);
  });

  test('random conditions agree with the plans of a cluster with an offline node and silent agents', async () => {
    const fleet = await openFleet('fast', { guests: 16, hasTrouble: true });
    for (let asked = 0; asked < 6; asked += 1) await checkRandomConditions(fleet);
  });

  test('each unknown guest has one reason, whatever else is unknown about it', async () => {
    const answer = await ask({ where: ['kernel~6', 'hostname~a'], status: 'running' });
    expect(unknownOf(answer)).toMatchObject({ 101: 'no agent', 113: 'agent not responding', 131: "its node can't be reached" });
    const count = answer.unknown.reduce((sum, { guests }) => sum + guests, 0);
    expect(count).toBe(Object.keys(unknownOf(answer)).length);
    expect(answer.summary).toContain(`is unknown for ${count} guests`);
  });

  test("a guest that a known value rules out isn't unknown", async () => {
    expect((await ask({ where: ['bios=ovmf', 'node!=pve3', 'type=qemu'] })).unknown).toBeUndefined();
  });

  test('a quoted value is found if the conditions come as one string', async () => {
    const { structured } = await askSmall(SMALL, 'list_guests', { where: 'bridge="vmbr10"' });
    expect(vmidsOf(structured)).toEqual([102]);
  });

  test('the first line names the filters, without which its count would be wrong', async () => {
    expect((await ask({ where: ['cpus>8'], node: 'pve2' })).summary).toMatch(/^0 of \d+ guests match cpus>8 and node=pve2/);
  });

  test.each(['root password: hunter2-Xy7', '<p>root password:</p>\n<code class="a">hunter2-Xy7</code>'])(
    'a secret is never compared, so a right and a wrong guess get the same answer: %j',
    async (description) => {
      const { lab, ask: askFleet } = await openFleet('secret', { guests: 1 });
      const { detail } = lab.demo.world.guests.get(2000);
      Object.assign(detail.config, { description });
      for (const guess of ['hunter2', 'hunter3', 'red']) {
        const answer = await askFleet({ where: [`notes~${guess}`] });
        expect([vmidsOf(answer), unknownOf(answer)]).toEqual([[], { 2000: 'a secret in it is hidden' }]);
      }
    },
  );

  test("a token that can't see all pools never says that a guest has none", async () => {
    const { lab, plans, ask: askFleet } = await openFleet('pools', { guests: 12 });
    const { roles } = lab.demo.world;
    for (const role of Object.keys(roles)) roles[role] = roles[role].filter((privilege) => privilege !== 'Pool.Audit');
    const answer = await askFleet({ where: ['pool=none'] });
    expect(vmidsOf(answer)).toEqual([]);
    const { vmid } = plans.find(({ pool }) => pool === undefined);
    expect(unknownOf(answer)[vmid]).toBe("this token can't see all pools");
  });

  test('"all" is no condition, and leaves the others in force', async () => {
    const { structured } = await askSmall(SMALL, 'list_guests', { where: ['all', 'memory>8G'], by: 'all' });
    expect(vmidsOf(structured)).toEqual([100]);
  });

  test('a value that no guest has is pointed out, with the likeliest one first', async () => {
    const { notes } = await ask({ where: ['tags=prod|pord'] });
    expect(notes).toContainEqual(expect.stringMatching(/tags "pord"\. The values are prod,/));
  });

  test('cheap conditions go first, whatever their order', async () => {
    const { lab, plans, ask: askFleet } = await openFleet('order', { guests: 24 });
    await askFleet({ where: ['kernel~6', 'snapshots=none', 'bios=ovmf', 'cpus>1'] });
    const asked = (path) =>
      lab.sent
        .filter((job) => path.test(job.path))
        .map((job) => Number(/\d{4}/.exec(job.path)[0]))
        .sort();
    const large = plans.filter(({ cores }) => cores > 1);
    const withUefi = large.filter(({ isVm, bios }) => isVm && bios === 'ovmf');
    const withAgent = withUefi.filter((plan) => !plan.hasSnapshot && plan.isRunning && plan.agent === 'answers');
    expect(withAgent.length).toBeGreaterThan(0);
    expect([/config$/, /snapshot$/, /get-osinfo$/].map(asked)).toEqual(
      [large, withUefi, withAgent].map((guests) => vmidsOf({ guests })),
    );
  });

  test('no agent is asked which VMs lack one, unless another condition needs that', async () => {
    const { lab, plans, ask: askFleet } = await openFleet('agents', { guests: 16 });
    const vms = plans.filter(({ isVm }) => isVm);
    const withoutAgent = vms.filter(({ agent }) => agent === 'off');
    expect(vmidsOf(await askFleet({ where: ['agent=none|disabled'] }))).toEqual(vmidsOf({ guests: withoutAgent }));
    expect(lab.count(/\/agent\//)).toBe(0);
    const both = await askFleet({ where: ['agent!=responding', 'agent=no'] });
    expect(vmidsOf(both)).toEqual(vmidsOf({ guests: withoutAgent }));
    expect(lab.count(/\/agent\//)).toBeGreaterThan(0);
  });

  test.each([[[]], [['vmid', 'snapshots']]])('if time runs out, the cursor finds each match once (fields=%j)', async (fields) => {
    const { lab, plans, ask: askFleet } = await openFleet('slow', { guests: 40 });
    lab.takes = ({ path }) => (/(?:config|snapshot)$/.test(path) ? 2_500 * (path.endsWith('config') ? 2 : 1) : 0);
    const pages = [await askFleet({ where: ['onboot=1'], sort: 'memory', fields })];
    while (pages.at(-1).cursor !== undefined && pages.length < 20) pages.push(await askFleet({ cursor: pages.at(-1).cursor }));
    expect(pages[0].summary).toMatch(/^At least \d+ of 40 guests .*time ran out/);
    expect(pages[0].summary).not.toContain('the most memory');
    expect(pages[1].summary).toMatch(/^\d+ further guest/);
    const expected = plans.filter(({ onboot }) => onboot === 1).sort((a, b) => b.gib - a.gib);
    expect(pages.flatMap(vmidsOf)).toEqual(vmidsOf({ guests: expected }));
    if (fields.length > 0)
      expect(pages.flatMap(({ guests }) => guests).flatMap(({ snapshots }) => snapshots)).not.toContain('unknown');
  });

  test('the text has the compared columns and few others, also for several clusters', async () => {
    const args = { where: ['onboot=1', 'cores>1'], node: 'pve1' };
    const columns = ['vmid', 'type', 'name', 'node', 'status', 'cpus', 'onboot'];
    expect(Object.keys(tableOf((await h.call('list_guests', args)).text)[0])).toEqual(columns);
    const two = await openTwoDemos();
    expect(Object.keys(tableOf((await two.ask('list_guests', args)).text)[0])).toEqual(['cluster', ...columns]);
    await two.close();
  });
});

describe('conditions in query=', () => {
  const TO_WHERE = /list_guests .*where=.*memory>=16G/;

  test.each([
    ['list_guests', { query: 'cpu=host', node: 'n1' }],
    ['list_guests', { query: 'cpu=host', list: 'disks', fields: ['cache'] }],
    ['list_guests', { query: 'notes~"a b=c"' }],
    ['list_guests', { query: 'cache=none ssd=1' }],
    ['search_inventory', { query: 'type=qemu status=running' }],
    ['search_inventory', { query: 'cores>8' }],
    ['search_inventory', { query: 'memory >= 4096 and bios != ovmf' }],
    ['search_inventory', { query: 'ostype=a|b' }],
    ['search_inventory', { query: 'pool=a or pool=b' }],
    ['search_inventory', { query: 'memory>16' }],
    ['search_inventory', { query: 'cpus>8,tag=a' }],
    ['search_inventory', { query: 'onboot=1,tag=20' }],
  ])('%s %j is refused with the syntax of where=', async (tool, args) => {
    const { errorKind, text } = await askSmall(SMALL, tool, args);
    expect([errorKind, text]).toEqual(['bad-argument', expect.stringMatching(TO_WHERE)]);
  });

  test.each(['bridge=vmbr0,tag=20', 'bridge=vmbr0,tag=prod', 'rootfs=nas:1,size=9G', 'cache=none ssd=1'])(
    'the search %j may be a text, so it has 0 results and leads to where=',
    async (query) => {
      const { errorKind, structured } = await askSmall(SMALL, 'search_inventory', { query });
      expect([errorKind, structured?.found, structured?.next[0]]).toEqual([undefined, [], expect.stringMatching(TO_WHERE)]);
      expect(structured.notes[0]).toContain('conditions');
    },
  );

  test.each(['cpu=epyc', 'startup=order=1,up=9', 'no such thing'])('the search %j still has 0 results', async (query) => {
    expect((await askSmall(SMALL, 'search_inventory', { query })).structured.found).toEqual([]);
  });

  test('a search that finds its text is answered, even if that looks like conditions', async () => {
    const cluster = { guests: { 100: { config: { description: 'load>8 pages the admin' } } } };
    const { structured } = await askSmall(cluster, 'search_inventory', { query: 'load>8', deep: true });
    expect(structured.found).toMatchObject([{ id: '100' }]);
  });
});

test("a day in a condition is the nodes' day, as it is in since=", async () => {
  const lab = new HomeLab();
  // Noon in UTC on 1 January is 01:00 on the 2nd in Auckland.
  lab.addGuest(100, { config: { meta: `ctime=${NEW_YEARS_NOON_2020}` } });
  lab.responses['/nodes/{node}/time'] = { timezone: 'Pacific/Auckland', time: NOW, localtime: NOW + 13 * HOUR };
  const { structured } = await lab.ask('list_guests', { where: ['created>2020-01-01'] }, { form: 'structured' });
  expect(vmidsOf(structured)).toEqual([100]);
  lab.responses['/nodes/{node}/time'] = {};
  expect((await lab.ask('list_guests', { where: ['created>2020-01-01'] })).text).toContain('taken as UTC');
});
