/** What a second question reuses, and what it says about that. asking-again.slow.test.ts plays many more changes. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { FULLY_CHECKED } from '../../../src/health/engine/budget.ts';
import { isLongHistory } from '../../../src/pve/api/endpoints.ts';
import { FAULTS, fill, healthyLab } from '../../contract/agreement/planted-faults.ts';
import type { HomeLab } from '../../support/home-lab.ts';
import { cursorOf, linesOf } from '../../support/read-answer.ts';
import { playChanges } from './asking-again.ts';

const MISTYPED_BRIDGE = { net0: 'virtio=BC:24:11:00:01:01,bridge=vmbr9' };

function serve(lab: HomeLab) {
  const server = lab.serve();
  onTestFinished(server.close);
  return server;
}

/** Asks the first question, lets time pass, and returns the answer to the second. */
async function askAgain(lab: HomeLab, seconds: number, first, second = first) {
  const server = serve(lab);
  await server.ask(...first);
  await server.pass(seconds);
  return server.ask(...second);
}

const pathsOf = ({ sent }) => sent.map(({ path, query }) => `${path}${query.skipsmart ? '?skipsmart' : ''}`);
const ageNoteOf = ({ text }) => linesOf(text, 'Note').find((note) => note.startsWith('Read earlier'));
const suggestsVmid = ({ text }) => linesOf(text, 'Note').some((note) => note.includes('vmid='));

function labWithSilentAgents(...vmids: number[]) {
  const lab = healthyLab();
  for (const vmid of vmids) lab.addGuest(vmid, { agent: 'silent' });
  return lab;
}

function largeLab() {
  const lab = healthyLab();
  for (let vmid = 110; vmid < 110 + FULLY_CHECKED; vmid += 1) lab.addGuest(vmid, { type: 'lxc' });
  lab.addGuest(102, { config: MISTYPED_BRIDGE });
  return lab;
}

test("a running server's answers follow a pool and a role", () => playChanges(['a pool degrades', 'a role gains privileges']));

describe('a narrow question', () => {
  test.each([
    [5, false],
    [11, true],
  ])('asked after %i s reads a configuration anew: %s', async (seconds, isRead) => {
    const answer = await askAgain(healthyLab(), seconds, ['check_health', { check: ['G22'] }]);
    expect(pathsOf(answer).includes('/nodes/pve1/qemu/100/pending')).toBe(isRead);
    expect(ageNoteOf(answer)).toBeUndefined();
  });

  test.each([[{ deep: true }], [{ node: 'pve1' }]])('such as %j reuses only what is costly, and dates it', async (args) => {
    const lab = healthyLab();
    const answer = await askAgain(lab, 30, ['check_health', args]);
    const skipped = pathsOf(await lab.ask('check_health', args)).filter((path) => !pathsOf(answer).includes(path));
    expect(new Set(skipped.map((path) => path.split('/').at(-1)))).toEqual(new Set(['list', 'smart', 'rrddata', 'prunebackups']));
    expect(ageNoteOf(answer)).toContain('30 s ago');
  });

  test.each(['services', 'disks/zfs/tank', 'apt/update', 'apt/versions'])('shares %s with the next ten seconds', async (path) => {
    const question = ['check_health', { node: 'pve1' }];
    const isReadAfter = async (seconds: number) =>
      pathsOf(await askAgain(healthyLab(), seconds, question)).includes(`/nodes/pve1/${path}`);
    expect([await isReadAfter(9), await isReadAfter(11)]).toEqual([false, true]);
  });

  test("shares the services with another tool's own reader", async () => {
    const services = ['get_node_status', { node: 'pve1', sections: ['services'] }];
    expect(pathsOf(await askAgain(healthyLab(), 5, ['check_health'], services))).not.toContain('/nodes/pve1/services');
  });

  test.each([
    ['get_guest', { vmid: 100 }],
    ['list_storage', {}],
    ['check_health', { check: ['S08'] }],
  ])("such as %s %j doesn't date the weeks of history behind a forecast", async (...question) => {
    const lab = healthyLab();
    fill(lab, 'tank', 0.93);
    const isHistory = (path: string) => path.endsWith('/tank/rrddata');
    expect(pathsOf(await lab.ask(...question)).some(isHistory)).toBe(true);
    const answer = await askAgain(lab, 30, question);
    expect([pathsOf(answer).some(isHistory), ageNoteOf(answer)]).toEqual([false, undefined]);
  });

  test('dates any history that is shorter than a month', () => {
    const timeframes = ['hour', 'day', 'week', 'month'];
    expect(timeframes.filter((timeframe) => isLongHistory('/nodes/{node}/rrddata', { timeframe }))).toEqual(['month']);
  });

  test('reads the services anew to learn why quorum is lost', async () => {
    const lab = Object.assign(healthyLab(), { nodes: ['pve1', 'pve2', 'pve3'] });
    const server = lab.serve();
    onTestFinished(server.close);
    await server.ask('get_node_status', { node: 'pve1' });
    await server.pass(6);
    const members = lab.nodes.map((name) => ({ type: 'node', name, online: 0, local: Number(name === 'pve1') }));
    lab.responses['/cluster/status'] = [{ type: 'cluster', name: 'lab', quorate: 0 }, ...members];
    lab.responses['/nodes/{node}/services'] = [{ service: 'corosync', state: 'dead' }];
    expect(pathsOf(await server.ask('get_cluster_overview'))).toContain('/nodes/pve1/services');
  });

  test('reuses a listing of backups, but no other listing', async () => {
    const lab = healthyLab();
    lab.privileges.push('VM.Backup', 'VM.Config.Disk', 'Datastore.AllocateSpace');
    const listings = ({ sent }) =>
      new Set(sent.filter(({ path }) => path.endsWith('/content')).map(({ query }) => query.content));
    const question = ['check_health', { deep: true }];
    const [first, again] = [listings(await lab.ask(...question)), listings(await askAgain(lab, 30, question))];
    expect([...first].filter((content) => !again.has(content))).toEqual(['backup']);
    expect(again.size).toBeGreaterThan(0);
  });

  test.each([
    [{ check: ['G14'] }, []],
    [{ node: 'pve1' }, []],
    [{ vmid: 102 }, ['/nodes/pve1/qemu/102/agent/info']],
  ])('such as %j asks a silent agent again only if its guest is the subject', async (args, pings) => {
    const answer = await askAgain(labWithSilentAgents(102, 103), 30, ['check_health', {}], ['check_health', args]);
    expect([...new Set(pathsOf(answer).filter((path) => /10[23]\/agent\/info/.test(path)))]).toEqual(pings);
    expect(/^Read earlier: guest agents/.test(ageNoteOf(answer))).toBe(pings.length === 0);
  });

  test.each([
    [{ check: ['G22'] }, false],
    [{ check: ['G22'], vmid: 102 }, true],
  ])('about many guests, such as %j, reads a guest anew only if that is the subject', async (args, isRead) => {
    const answer = await askAgain(largeLab(), 30, ['check_health', { check: ['G22'] }], ['check_health', args]);
    expect(pathsOf(answer).includes('/nodes/pve1/qemu/102/pending')).toBe(isRead);
    expect(suggestsVmid(answer)).toBe(!isRead);
  });

  test('about many guests leads to the call that sees the repair of a conflict, on either guest', async () => {
    const lab = largeLab();
    const [first, second] = lab.guests.filter(({ type }) => type !== 'lxc');
    const ownCard = second.config.net0;
    second.config.net0 = first.config.net0;
    const server = serve(lab);
    await server.ask('check_health', { check: ['G20'] });
    second.config.net0 = ownCard.replace('00:01:01', '00:09:09');
    await server.pass(30);
    const old = await server.ask('check_health', { check: ['G20'] });
    expect([old.text.includes('PVE-G20'), suggestsVmid(old)]).toEqual([true, true]);
    expect((await server.ask('check_health', { check: ['G20'], vmid: first.vmid })).text).not.toContain('PVE-G20');
  });

  test('about one node of many guests, in a tool of its own, reads those guests anew', async () => {
    const lab = largeLab();
    lab.storages[1].used = lab.storages[1].total;
    for (const question of [
      ['get_node_status', { node: 'pve1' }],
      ['get_guest', { vmid: 102 }],
      ['list_storage', {}],
    ]) {
      const aboutGuests = (answer) => pathsOf(answer).filter((path) => /\/(?:qemu|lxc)\/(?!.*rrddata)/.test(path));
      const again = await askAgain(lab, 30, ['check_health', { deep: true }], question);
      expect(aboutGuests(again).toSorted()).toEqual(aboutGuests(await lab.ask(...question)).toSorted());
    }
  });

  test("about many guests still reads the node's own data anew", async () => {
    const answer = await askAgain(largeLab(), 30, ['check_health', { node: 'pve1' }]);
    expect(pathsOf(answer)).toContain('/nodes/pve1/disks/lvm');
  });
});

describe('a broad question', () => {
  test.each([
    [45, /\/agent\/|\/disks\/(?:smart|list|lvm)|\/content|prunebackups/],
    [250, /102\/agent\/|\/disks\/(?:smart|list)/],
  ])('repeated after %i s disturbs no silent agent and no disk', async (seconds, disturbing) => {
    const lab = labWithSilentAgents(102);
    const isDisturbing = (path: string) => disturbing.test(path);
    expect(pathsOf(await lab.ask('get_cluster_overview')).filter(isDisturbing).length).toBeGreaterThan(2);
    expect(pathsOf(await askAgain(lab, seconds, ['get_cluster_overview'])).filter(isDisturbing)).toEqual([]);
  });

  test.each(['check_health', 'get_cluster_overview'])('%s leads to the call that reads an old alarm anew', async (tool) => {
    const lab = healthyLab();
    lab.addGuest(102, { config: { net0: lab.guests[0].config.net0 } });
    const server = serve(lab);
    await server.ask(tool);
    lab.guests[2].config.net0 = 'virtio=BC:24:11:00:09:09,bridge=vmbr0';
    await server.pass(30);
    const answer = await server.ask(tool);
    expect(ageNoteOf(answer)).toContain('30 s ago');
    expect(linesOf(answer.text, 'Next')).toEqual([expect.stringMatching(/^check_health check=G20 /)]);
    expect((await server.ask('check_health', { check: ['G20'] })).viewData.verdict).toMatchObject({ all_clear: true });
  });

  test('dates the free space behind a forecast', async () => {
    const lab = healthyLab();
    fill(lab, 'tank', 0.93);
    const answer = await askAgain(lab, 30, ['check_health', { check: ['S08'] }], ['check_health', { area: ['storage'] }]);
    expect(ageNoteOf(answer)).toContain('storage forecasts');
  });

  test("finds a new guest's fault, although the other guests' data is old", async () => {
    const lab = healthyLab();
    const server = serve(lab);
    await server.ask('check_health');
    lab.addGuest(102, { config: MISTYPED_BRIDGE });
    await server.pass(30);
    const answer = await server.ask('check_health');
    expect(answer.text).toContain('G22');
  });
});

test.each([
  ['list_guests', { fields: ['vmid', 'ip'] }],
  ['list_node_disks', { node: 'pve1', health: true }],
  ['get_node_status', { node: 'pve1' }],
])('%s %j dates what it reuses, in structured output too', async (tool, args) => {
  const lab = labWithSilentAgents(102);
  FAULTS['a degraded pool'].plant(lab);
  const { structured } = await askAgain(lab, 20, [tool, args], [tool, args, { form: 'structured' }]);
  expect(structured.notes).toContainEqual(expect.stringMatching(/^Read earlier: .* 20 s ago/));
});

test('a later page that is served from the first says how old its oldest data is', async () => {
  const server = serve(healthyLab());
  await server.ask('check_health');
  await server.pass(180);
  const { text } = await server.ask('check_health', { limit: 1 });
  await server.pass(120);
  const page = await server.ask('check_health', { cursor: cursorOf(text) });
  expect([page.sent, ageNoteOf(page)]).toEqual([[], expect.stringContaining('5 min ago')]);
});
