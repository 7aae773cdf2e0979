import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { worldOf } from '../../../test/support/demo-world.ts';
import { type Harness, openHarness } from '../../../test/support/harness.ts';
import { recordOf, tableOf } from '../../../test/support/read-answer.ts';
import { FIRST_PAGE, stubCall } from '../../../test/support/stub-call.ts';
import { listPools } from './list-pools.ts';

describe('list_pools', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness();
  });
  afterAll(() => h.close());

  test('lists every pool with its direct guests, and counts guests in nested pools separately', async () => {
    const { text } = await h.call('list_pools');
    const guests = [...worldOf(h.demo).guests.values()];
    const rows = tableOf(text);
    expect(rows.map((r) => r['pool'])).toEqual(
      worldOf(h.demo)
        .pools.map((p) => p.poolid)
        .sort(),
    );
    for (const row of rows) expect(Number(row['guests'])).toBe(guests.filter((g) => g.pool === row['pool']).length);
    const prod = rows.find((r) => r['pool'] === 'prod');
    expect(Number(prod?.['guests_including_nested'])).toBe(guests.filter((g) => g.pool?.startsWith('prod') === true).length);
    expect(text.split('\n')[0]).toContain(`${guests.filter((g) => g.pool === undefined).length} guests are not in any pool`);
    expect(
      h.demo.requests
        .filter((r) => !r.path.startsWith('/access/'))
        .map((r) => r.path)
        .sort(),
    ).toEqual(['/cluster/resources', '/pools']);
  });

  test('names the guests of every pool', async () => {
    const { pools } = JSON.parse((await h.call('list_pools', {}, { form: 'structured' })).text);
    const members = [...worldOf(h.demo).guests.values()].filter((g) => g.pool === 'prod/web').map((g) => String(g.vmid));
    expect(members.length).toBeGreaterThan(0);
    expect(pools.find(({ pool }) => pool === 'prod/web').vmids).toEqual(members.sort());
  });

  test.each(['9.3', '9.2.11', '8.4'] as const)(
    'on %s, a single pool is read with poolid=, even a nested one',
    async (release) => {
      const at = await openHarness({ release });
      const { text } = await at.call('list_pools', { pool: 'prod/web' });
      const members = [...worldOf(at.demo).guests.values()].filter((g) => g.pool === 'prod/web').map((g) => String(g.vmid));
      expect(tableOf(text, 'guests').map((g) => g['vmid'])).toEqual(members);
      expect(at.demo.requests.at(-1)).toMatchObject({ path: '/pools', query: { poolid: 'prod/web' } });
      await at.close();
    },
  );

  test('on 7.4, a single pool is read from /pools/{poolid}', async () => {
    const old = await openHarness({ release: '7.4' });
    const { text } = await old.call('list_pools', { pool: 'prod' });
    expect(recordOf(text, 'pool')['pool']).toBe('prod');
    expect(old.demo.requests.some((r) => r.path === '/pools/prod')).toBe(true);
    await old.close();
  });

  test('a single pool shows its storages and nested pools', async () => {
    const { text } = await h.call('list_pools', { pool: 'prod' });
    expect(recordOf(text, 'pool')).toMatchObject({ nested: 'prod/web' });
    // A local storage has one row per node, so its name repeats.
    expect([...new Set(tableOf(text, 'storages').map((s) => s['storage']))]).toEqual(
      [...(worldOf(h.demo).pools.find((p) => p.poolid === 'prod')?.storages ?? [])].sort(),
    );
  });

  test('a misspelt pool gets a suggestion, and an invalid name is rejected', async () => {
    const near = await h.call('list_pools', { pool: 'prd' });
    expect(near.text).toContain('Did you mean prod?');
    const bad = await h.call('list_pools', { pool: '../access/users' });
    expect(bad.text).toContain('is not a pool name');
    expect(bad.errorKind).toBe('bad-argument');
  });

  test("members are hidden from a token that can't see the pool, although the API would return them", async () => {
    const blind = await openHarness({ demo: h.demo, role: 'noacl' });
    const before = h.demo.requests.length;
    const { text, errorKind } = await blind.call('list_pools', { pool: 'prod' });
    expect(errorKind).toBe('forbidden');
    expect(text).toContain('Pool.Audit on /pool/prod');
    expect(h.demo.requests.slice(before).some((r) => r.query['poolid'] !== undefined)).toBe(false);
    const list = await blind.call('list_pools');
    expect(list.text).toMatch(/^Found 0 visible pools\. This token has no permissions/);
    expect(list.text).toContain('Hidden: pools: needs Pool.Audit on /pool');
    await blind.close();
  });
});

test('guests in a hidden pool are not reported as having no pool', async () => {
  const rows = [
    { type: 'node', node: 'n1', status: 'online' },
    { type: 'qemu', vmid: 100, node: 'n1', status: 'running' },
  ];
  const call = stubCall((path) =>
    path === '/cluster/resources' ? rows : path === '/access/permissions' ? { '/vms/100': { 'VM.Audit': 1 } } : [],
  );
  const { headline } = await listPools.prepare({}).run(call, FIRST_PAGE);
  expect(headline).toMatchInlineSnapshot(
    `"Found 0 visible pools. 1 visible guest is not in any visible pool. This token can't see all pools or guests."`,
  );
});

test("a pool's VNets are among its members", async () => {
  const members = [{ type: 'network', 'network-type': 'vnet', id: 'network/vnet/lab/net1/20', network: 'vnet/lab/net1/20' }];
  const call = stubCall((path) => {
    if (path === '/access/permissions') return { '/': { 'Pool.Audit': 1, 'VM.Audit': 1 } };
    return path === '/pools' ? [{ poolid: 'lab', members }] : [{ type: 'node', node: 'n1', status: 'online' }];
  });
  const { sections } = await listPools.prepare({ pool: 'lab' }).run(call, FIRST_PAGE);
  expect(sections).toMatchObject({ pool: { networks: ['vnet/lab/net1/20'] } });
});
