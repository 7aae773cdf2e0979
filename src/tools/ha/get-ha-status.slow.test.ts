import { TaskList } from 'fake-proxmox/world/tasks-data.ts';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { callAs, type Harness, openHarness } from '../../../test/support/harness.ts';
import { linesOf, openingOf, recordOf, tableOf } from '../../../test/support/read-answer.ts';
import { resourceRule, reviewFrom } from '../../../test/support/small-cluster.ts';
import { findUnmovedGuests } from '../../models/placement/ha-review.ts';

describe('get_ha_status', () => {
  let h: Harness;
  let text: string;
  let requests: number;
  beforeAll(async () => {
    h = await openHarness();
    const outcome = await h.call('get_ha_status');
    text = outcome.text;
    requests = outcome.stats.requests;
  });
  afterAll(() => h.close());

  test('shows the requested and actual state of every resource, with one request for each and a few for the cluster', () => {
    const rows = tableOf(text, 'resources');
    const { resources } = h.demo.world.areas.ha;
    expect(rows).toHaveLength(resources.length);
    for (const resource of resources) {
      expect(rows.find((r) => r['sid'] === resource.sid)).toMatchObject({
        state: resource.state,
        requested: resource.request,
        node: resource.node ?? '',
        comment: resource.comment ?? '',
      });
    }
    // HA is in trouble, so the health checks run on what its guests rest on. They grade a lost storage by the guests that use it.
    expect(requests).toBeLessThanOrEqual(rows.length + 64);
  });

  test('faulty resources come first, each with the reason', () => {
    const rows = tableOf(text, 'resources');
    const problems = rows.filter((r) => r['problem'] !== '');
    expect(problems.map((r) => r['sid'])).toEqual(['vm:130', 'ct:220', 'vm:9901']);
    expect(rows.slice(0, problems.length)).toEqual(problems);
    expect(problems.find((r) => r['sid'] === 'vm:9901')?.['problem']).toBe('no such guest');
    expect(text).toMatch(/given up on ct:220 .*\n.*vm:130.*vm:9901/);
  });

  test('flags a manager that has been silent for over two minutes, but not for a few seconds', () => {
    const managers = tableOf(text, 'managers');
    const flagged = managers.filter((m) => m['problem'] !== '').map((m) => `${m['role']} ${m['node']}`);
    expect(flagged).toEqual(['lrm pve2', 'lrm pve3']);
    expect(recordOf(text, 'ha')).toMatchObject({ quorum: 'yes', fencing: expect.stringContaining('armed') });
  });

  test('rules with errors come first, disabled ones last; T28 migrated groups are not a problem', () => {
    const rules = tableOf(text, 'rules');
    expect(rules[0]).toMatchObject({ rule: 'web-again', problem: expect.stringContaining('already used') });
    expect(rules.at(-1)).toMatchObject({ rule: 'old-move', enabled: 'no' });
    expect(rules.find((r) => r['rule'] === 'replica-pinned')).toMatchObject({ strict: 'yes', nodes: 'pve3' });
    expect(recordOf(text, 'ha')['placement']).toMatchInlineSnapshot(`"rules (groups were migrated to rules)"`);
    expect(text).not.toMatch(/^Problem.*migrated/m);
    // Rules that HA ignores don't appear in the `placement` column.
    expect(tableOf(text, 'resources').find((r) => r['sid'] === 'vm:100')?.['placement']).toBe('three-apart, web-on-pve1');
  });

  test('reports the offline node, reveals no secrets, and returns typed structured output', async () => {
    expect(text.match(/^Problem: pve3.*/gm)).toEqual([expect.stringContaining('(node-unreachable)')]);
    for (const canary of h.demo.canaries) expect(text).not.toContain(canary);
    const { structured } = await h.call('get_ha_status', {}, { form: 'structured' });
    expect(structured).toMatchObject({
      coverage: 'partial',
      resources: expect.arrayContaining([expect.objectContaining({ sid: 'vm:101', failback: false, max_restart: 1 })]),
    });
    expect(JSON.stringify(structured)).not.toContain('"rank"');
  });

  test('reports which privilege is missing', async () => {
    const outcome = await callAs(h.demo, 'noacl', 'get_ha_status');
    expect(outcome.isError).toBe(true);
    expect(outcome.text).toContain('Sys.Audit on /');
  });

  test("if the current state can't be read, the rest is still shown", async () => {
    const slow = await openHarness({ demo: h.demo, cluster: { timeoutMs: 700 } });
    const off = h.demo.faults.add({ kind: 'hang', match: '/cluster/ha/status' });
    const outcome = await slow.call('get_ha_status');
    off();
    expect(outcome.isError).toBe(false);
    expect(outcome.text).toContain('current state could not be read');
    expect(tableOf(outcome.text, 'rules').length).toBeGreaterThan(0);
    expect(outcome.text).toMatch(/^Problem.*no answer/m);
    await slow.close();
  });

  test('rejects an unknown argument', async () => {
    expect((await h.call('get_ha_status', { nodes: 'x' })).text).toContain('Error (bad-argument)');
  });
});

test.each(['8.4', '7.4'] as const)('T28 reads groups and does not request rules on release %s', async (release) => {
  const h = await openHarness({ release });
  const { text, isError } = await h.call('get_ha_status');
  expect(isError).toBe(false);
  expect(tableOf(text, 'groups').map((g) => g['group'])).toEqual(h.demo.world.areas.ha.groups.map((g) => g.group).sort());
  expect(recordOf(text, 'ha')['placement']).toBe('groups');
  expect(tableOf(text, 'resources').find((r) => r['sid'] === 'vm:100')?.['placement']).toBe('prefer-pve1');
  expect(h.demo.requests.some((r) => r.path === '/cluster/ha/rules')).toBe(false);
  await h.close();
});

test("a guest's moves are read only after its uptime was reset, and stand beside what decides its place", async () => {
  const h = await openHarness({ release: '8.4', frozenClock: true, coarseHistory: true });
  onTestFinished(() => h.close());
  const { world } = h.demo;
  const now = Math.floor(world.now / 1000);
  for (const guest of world.guests.values()) Object.assign(guest, { startedAt: guest.startedAt && now - 2 * 86_400 });
  const list = new TaskList('pve1');
  for (const ago of [900, 700, 500, 300]) list.add({ type: 'qmigrate', id: '100', starttime: now - ago, seconds: 20 });
  vi.spyOn(world.tasks, 'get').mockImplementation((node) => (node === 'pve1' ? list.sorted() : []));
  const rowOf = (text: string) => tableOf(text, 'resources').find((row) => row['sid'] === 'vm:100');
  const rowWithLongUptime = rowOf((await h.call('get_ha_status')).text);
  expect(rowWithLongUptime).toMatchObject({ preferred: 'pve1', failback: 'no' });
  expect(rowWithLongUptime).not.toHaveProperty('moves');

  Object.assign(world.guests.get(100) ?? {}, { startedAt: now - 280 });
  const { text } = await callAs(h.demo, 'auditor', 'get_ha_status');
  expect(rowOf(text)?.['moves']).toMatch(/^4 /);
  expect(text).toMatch(/repeated migrations of vm:100\./);
  expect(recordOf(text, 'ha')).toHaveProperty('scheduler');

  h.demo.faults.add({ kind: 'status-500', match: '/cluster/tasks' });
  const { structured } = await h.as('auditor').call('get_ha_status', {}, { form: 'structured' });
  expect(structured?.['problems']).toContainEqual(expect.not.objectContaining({ kind: 'node-unreachable' }));
});

test('a cluster without HA is not an error', async () => {
  const h = await openHarness({ standalone: true });
  const { text, isError } = await h.call('get_ha_status');
  expect(isError).toBe(false);
  expect(text).toMatch(/^HA is not in use: it manages no guest\.\nquorum: yes/);
  await h.close();
});

/** A cluster of release 8.4. `rewrite` changes the rows of one of its responses. */
async function openRewritable() {
  const h = await openHarness({ release: '8.4', frozenClock: true, coarseHistory: true });
  onTestFinished(() => h.close());
  const rewrite = (match, change) =>
    h.demo.faults.add({
      kind: 'changed',
      match,
      change: ({ body }) => ({ status: 200, body: JSON.stringify({ data: change(JSON.parse(String(body)).data) }) }),
    });
  return { h, rewrite };
}

test('the headline names a node in maintenance, and the guests that have left it', async () => {
  const { h, rewrite } = await openRewritable();
  const clause = async () => {
    const { text } = await callAs(h.demo, 'auditor', 'get_ha_status');
    return [openingOf(text), ...linesOf(text, 'Note')]
      .join(' ')
      .split('. ')
      .find((part) => part.includes('Maintenance'))
      ?.match(/pve\d|vm:100/g);
  };
  expect(await clause()).toBeUndefined();
  rewrite(/\/cluster\/resources/, (rows) =>
    rows.map((row) => (row.id === 'node/pve1' ? { ...row, hastate: 'maintenance' } : row)),
  );
  expect(await clause()).toEqual(['pve1']);
  rewrite(/\/ha\/status\/current/, (rows) => rows.map((row) => (row.sid === 'vm:100' ? { ...row, node: 'pve2' } : row)));
  expect(await clause()).toEqual(['pve1', 'vm:100']);
});

/** The answer if vm:100 is HA's only guest, and still runs on pve1, which is in maintenance. */
async function whileUnmoved(groups: readonly object[], hastate = 'maintenance') {
  const { h, rewrite } = await openRewritable();
  rewrite(/\/cluster\/resources/, (rows) => rows.map((row) => (row.id === 'node/pve1' ? { ...row, hastate } : row)));
  rewrite(/\/ha\/status\/current/, (rows) =>
    rows.flatMap((row) => (row.sid === undefined ? row : row.sid === 'vm:100' ? { ...row, group: 'own' } : [])),
  );
  rewrite(/\/ha\/groups/, () => groups);
  return (await callAs(h.demo, 'auditor', 'get_ha_status')).text;
}

test('a guest that its group holds on a node in maintenance is named with that group, and needs no further call', async () => {
  const text = await whileUnmoved([{ group: 'own', type: 'group', nodes: 'pve1', restricted: 1 }]);
  expect(linesOf(text, 'Note')).toContainEqual(expect.stringMatching(/^100 [^.]*group own/));
  expect(linesOf(text, 'Next').filter((line) => line.includes('sections=migration'))).toEqual([]);
});

test('a guest that still runs on a node in maintenance is named, and leads to what can hold it there', async () => {
  const text = await whileUnmoved([]);
  expect(openingOf(text)).toMatch(/ 100 off pve1/);
  expect(linesOf(text, 'Next').join()).toContain('vmid=100 sections=migration');
  const saysUnmoved = (answer: string) => openingOf(answer).includes("hasn't moved");
  expect([text, await whileUnmoved([], 'online')].map(saysUnmoved)).toEqual([true, false]);
});

test.each([
  ['a rule leaves it no node', 'started', 'maintenance mode', [resourceRule('negative', 'vm:100,vm:101,vm:102')], [[100, true]]],
  ['no rule holds it', 'started', 'maintenance mode', [], [[100, false]]],
  ['it is on its way', 'migrate', 'maintenance mode', [], []],
  ['its node is at work', 'started', 'active', [resourceRule('negative', 'vm:100,vm:101,vm:102')], []],
])('whether a guest counts as unmoved if %s', (_, ha, lrm, rules, expected) => {
  const guests = { 100: { ha }, 101: { ha: 'started', node: 'n2' }, 102: { ha: 'started', node: 'n3' } };
  const unmoved = findUnmovedGuests(reviewFrom({ nodes: { n1: { lrm }, n2: {}, n3: {} }, guests, rules }));
  expect(unmoved.map(({ guest, byRule }) => [guest.vmid, byRule !== undefined])).toEqual(expected);
});
