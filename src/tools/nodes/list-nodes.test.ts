import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { callAs, type Harness, openHarness } from '../../../test/support/harness.ts';
import { tableOf } from '../../../test/support/read-answer.ts';

describe('list_nodes', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness();
  });
  afterAll(() => h.close());

  test('lists all nodes with load and guest counts, including the offline one', async () => {
    const { text, stats } = await h.call('list_nodes');
    expect(text).toMatch(/^pve3 is offline, and 2 of 3 nodes are online/);
    const rows = tableOf(text);
    expect(rows.map((r) => [r['node'], r['status']])).toEqual([
      ['pve1', 'online'],
      ['pve2', 'online'],
      ['pve3', 'offline'],
    ]);
    for (const row of rows) {
      expect(Number(row['guests'])).toBe([...h.demo.world.guests.values()].filter((g) => g.node === row['node']).length);
    }
    expect(text).toContain('Problem: pve3 (node-unreachable)');
    expect(stats.requests).toBeLessThanOrEqual(8);
    const toNodes = h.demo.requests.map(({ path }) => path).filter((path) => path.startsWith('/nodes/'));
    expect(toNodes).toEqual(['/nodes/pve1/rrddata']);
  });

  test('without privileges, shows the state of each node, and reports the rest as hidden', async () => {
    const { text } = await callAs(h.demo, 'noacl', 'list_nodes');
    expect(tableOf(text)[0]).not.toHaveProperty('guests');
    expect(tableOf(text)[0]).not.toHaveProperty('mem');
    expect(text).toContain('Hidden: node metrics: needs Sys.Audit on /nodes');
    expect(text).toContain('Hidden: guests: needs VM.Audit on /vms');
  });

  test('a node with hidden guests is not shown with 0 guests', async () => {
    const { text } = await callAs(h.demo, 'scoped', 'list_nodes');
    for (const row of tableOf(text)) expect([row['guests'], row['running']], row['node']).not.toContain('0');
    expect(text).toContain('Hidden: guests: needs VM.Audit on /vms');
  });

  test('lists a standalone node and reports no problems', async () => {
    const alone = await openHarness({ standalone: true });
    const { text } = await alone.call('list_nodes');
    expect(text).toMatch(/^The only node, pve1, is online/);
    expect(text).not.toContain('Problem');
    await alone.close();
  });
});
