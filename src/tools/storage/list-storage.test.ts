import { createScene } from 'fake-proxmox/incidents/scene.ts';
import { createLocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { z } from 'zod';
import { worldOf } from '../../../test/support/demo-world.ts';
import { callAs, type Harness, openHarness } from '../../../test/support/harness.ts';
import { linesOf, tableOf } from '../../../test/support/read-answer.ts';

const Row = z.object({ storage: z.string(), state: z.string(), nodes: z.array(z.string()), free_bytes: z.number().optional() });

describe('list_storage', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness();
  });
  afterAll(() => h.close());

  const rowsFor = async (args = {}): Promise<Record<string, string>[]> =>
    tableOf((await h.call('list_storage', args, { maxChars: 40_000 })).text);

  test('T21 shared storage is listed once, local storage once per node', async () => {
    const rows = await rowsFor();
    for (const storage of h.demo.world.storages) {
      const mine = rows.filter((r) => r['storage'] === storage.storage);
      // Like a shared storage, a disabled storage is listed only once.
      if (storage.shared || storage.disabled || storage.type === 'iscsi') expect(mine, storage.storage).toHaveLength(1);
      else expect(mine, storage.storage).toHaveLength((storage.nodes ?? ['pve1', 'pve2', 'pve3']).length);
    }
  });

  test("an enabled storage that can't be reached is inactive, not available or empty", async () => {
    const rows = await rowsFor();
    const media = rows.find((r) => r['storage'] === 'nas-media');
    expect(media).toMatchObject({ state: 'inactive', used: '', total: '' });
    expect(rows.find((r) => r['storage'] === 'old-smb')?.['state']).toBe('disabled');
    expect(new Set(rows.filter((r) => r['nodes'] === 'pve3').map((r) => r['state']))).toEqual(new Set(['unknown']));
  });

  test('usage comes from the cluster', async () => {
    const local = (await rowsFor({ node: 'pve2', content: 'iso' })).find((r) => r['storage'] === 'local');
    const use = h.demo.world.storages.find((s) => s.storage === 'local')?.use('pve2');
    expect(use).toBeDefined();
    expect(Number.parseFloat(local?.['used'] ?? '')).toBeCloseTo(((use?.used ?? 0) / (use?.total ?? 1)) * 100, 0);
  });

  test('free space means writable space, not unused space', async () => {
    const { structured } = await h.call('list_storage', {}, { form: 'structured', maxChars: 40_000 });
    const rows = z
      .object({ storages: z.array(Row) })
      .parse(structured)
      .storages.filter((r) => r.state === 'available');
    const kept = rows.map((row) => {
      const { avail, total, used } =
        worldOf(h.demo)
          .storages.find((s) => s.storage === row.storage)
          ?.use(row.nodes[0] === 'shared' ? 'pve1' : (row.nodes[0] ?? '')) ?? {};
      expect(row.free_bytes, row.storage).toBe(avail);
      return (total ?? 0) - (used ?? 0) - (avail ?? 0);
    });
    // Some file systems reserve space that only root can use.
    expect(Math.max(...kept)).toBeGreaterThan(0);
  });

  test('filters by state and content', async () => {
    expect(new Set((await rowsFor({ state: 'inactive' })).map((r) => r['state']))).toEqual(new Set(['inactive']));
    // The state of the offline node's storages is unknown, so the answer must warn that the filter may have missed some.
    expect((await h.call('list_storage', { state: 'inactive' })).text).toMatch(
      /^Note: The state of \d+ more storages is currently unknown/m,
    );
    expect(linesOf((await h.call('list_storage', { state: 'unknown' })).text, 'Note')).toMatchInlineSnapshot(`[]`);
    expect((await rowsFor({ content: 'backup' })).every((r) => r['content']?.includes('backup'))).toBe(true);
  });

  test('takes at most 11 requests while no storage is in trouble, and needs no next step', async () => {
    const healthy = await openHarness({ demo: await createLocalCluster({ frozenClock: true }, createScene({})) });
    const { text } = await healthy.call('list_storage');
    await healthy.close();
    expect(linesOf(text, 'Next')).toEqual([]);
    expect(healthy.demo.requests.length).toBeLessThanOrEqual(11);
  });

  test('with storages in trouble takes at most 32 requests and one per guest, and reports the offline node and hidden storages', async () => {
    h.session.clearCache();
    const { stats, text } = await h.call('list_storage');
    // How bad an outage is depends on the guests that use the storage.
    expect(stats.requests).toBeLessThanOrEqual(32 + worldOf(h.demo).guests.size);
    expect(text).toContain('Problem: pve3');
    expect((await callAs(h.demo, 'noacl', 'list_storage')).text).toContain('Hidden: storages: needs Datastore.Audit on /storage');
  });

  test('a misspelt node gets a suggestion', async () => {
    const { isError, text } = await h.call('list_storage', { node: 'pve11' });
    expect(isError).toBe(true);
    expect(text).toContain('Did you mean pve1?');
  });
});
