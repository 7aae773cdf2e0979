import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { worldOf } from '../../../test/support/demo-world.ts';
import { callAs, type Harness, openHarness } from '../../../test/support/harness.ts';
import { cursorOf, tableOf } from '../../../test/support/read-answer.ts';

describe('list_snapshots', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness();
  });
  afterAll(() => h.close());

  test('shows the snapshot tree, and which snapshot the current state is based on', async () => {
    const { text, stats } = await h.call('list_snapshots', { vmid: 101 });
    const rows = tableOf(text);
    expect(rows.map((r) => r['name']).sort()).toEqual(
      worldOf(h.demo)
        .guests.get(101)
        ?.detail.snapshots.map((s) => s.name)
        .sort(),
    );
    expect(rows.map((r) => [r['name'], r['depth']])).toEqual([
      ['initial', '0'],
      ['experiment', '1'],
      ['pre-pg17', '1'],
      ['password-reset', '2'],
    ]);
    expect(rows[2]).toMatchObject({ parent: 'initial', vmstate: 'yes' });
    expect(text.split('\n')[0]).toContain('4 snapshots, the oldest 610 d old');
    expect(text).toContain('The current state is based on snapshot "password-reset".');
    expect(stats.requests).toBeLessThanOrEqual(2);
    for (const canary of h.demo.canaries) expect(text).not.toContain(canary);
  });

  test('lists all snapshots, oldest first, with one request per guest, if no guest is given', async () => {
    const { text, stats } = await h.call('list_snapshots');
    expect(text).toMatch(/^Found \d+ snapshots, the oldest 610 d old, with 2 unfinished.* on \d+ of \d+ guests/);
    expect(text).toContain('pve3 (node-unreachable)');
    const rows = tableOf(text);
    const made = [...worldOf(h.demo).guests.values()].filter((g) => g.node !== 'pve3').flatMap((g) => g.detail.snapshots);
    expect(rows).toHaveLength(made.length);
    // The snapshot without a timestamp comes first.
    expect(rows.slice(0, 3).map((r) => [r['vmid'], r['guest'], r['name']])).toEqual([
      ['109', 'stuck-snapshot', 'no-time'],
      ['101', 'db-primary.demo.example', 'initial'],
      ['117', 'forgotten', 'before-holiday'],
    ]);
    const times = rows.slice(1).map((r) => r['time'] ?? '');
    expect(times).toEqual([...times].sort());
    expect(stats.requests).toBeLessThanOrEqual(worldOf(h.demo).guests.size + 2);
    expect(tableOf((await h.call('list_snapshots', { node: 'pve2' })).text).map((r) => r['vmid'])).toEqual(['221', '124']);
  });

  test('reads every guest of a large cluster, as sort=disk does', async () => {
    const large = await openHarness({ nodes: 4, guests: 1_000 });
    try {
      const vmidsAsked = (pattern: RegExp) => new Set(large.demo.requests.flatMap(({ path }) => pattern.exec(path)?.[1] ?? []));
      const { guests, nodes } = worldOf(large.demo);
      const online = nodes.filter(({ online }) => online).map(({ node }) => node);
      const readable = [...guests.values()].filter(({ node, template }) => !template && online.includes(node));
      await large.call('list_snapshots', { limit: 1 });
      expect(vmidsAsked(/(\d+)\/snapshot$/).size).toBe(readable.length);
      await large.call('list_guests', { sort: 'disk', limit: 1 });
      expect(vmidsAsked(/(\d+)\/agent\/get-fsinfo$/).size).toBeGreaterThan(300);
    } finally {
      await large.close();
    }
  });

  test('stuck snapshots are reported in the first line', async () => {
    const { text } = await h.call('list_snapshots', { vmid: 109 });
    expect(text.split('\n')[0]).toContain('2 unfinished ("no-time" in the delete state, "half-done" in the prepare state)');
    expect(text).toContain('locked (snapshot)');
    expect(tableOf(text).find((r) => r['name'] === 'no-time')?.['time']).toBe('');
  });

  test('reports that a guest has no snapshots, and supports containers', async () => {
    expect((await h.call('list_snapshots', { vmid: 100 })).text.split('\n')[0]).toContain('no snapshots');
    expect(tableOf((await h.call('list_snapshots', { name: 'proxy.demo.example' })).text).map((r) => r['name'])).toEqual(['pre']);
  });

  test('pages follow the order of the tree, and fields= selects columns', async () => {
    const first = await h.call('list_snapshots', { vmid: 101, limit: 3, fields: ['name', 'time'] });
    const cursor = cursorOf(first.text);
    expect(Object.keys(tableOf(first.text)[0] ?? {})).toEqual(['name', 'time']);
    const { text } = await h.call('list_snapshots', { vmid: 101, cursor });
    expect(tableOf(text).map((r) => r['name'])).toEqual(['password-reset']);
  });

  test('an offline node, a hidden guest or a failing node is never reported as "no snapshots"', async () => {
    expect((await callAs(h.demo, 'noacl', 'list_snapshots')).text).toMatch(/^No guest's snapshots were read\./);
    expect(await h.call('list_snapshots', { vmid: 130 })).toMatchObject({ isError: true, errorKind: 'node-unreachable' });
    expect(await callAs(h.demo, 'noacl', 'list_snapshots', { vmid: 100 })).toMatchObject({
      isError: true,
      errorKind: 'forbidden',
    });
    const off = h.demo.faults.add({ kind: 'status-500', match: '/nodes/pve1/qemu/100/snapshot' });
    try {
      expect((await h.call('list_snapshots', { vmid: 100 })).isError).toBe(true);
    } finally {
      off();
    }
  });
});
