import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { worldOf } from '../../../test/support/demo-world.ts';
import { callAs, type Harness, openHarness } from '../../../test/support/harness.ts';
import { cursorOf, tableOf } from '../../../test/support/read-answer.ts';

const configReads = (h: Harness): number => h.demo.requests.filter((r) => r.path.endsWith('/config')).length;

describe('search_inventory', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness();
  });
  afterAll(() => h.close());

  test('finds guests by name, tag, vmid or pool with a single data request', async () => {
    const { text } = await h.call('search_inventory', { query: 'web-01' });
    expect(tableOf(text)).toEqual([expect.objectContaining({ kind: 'guest', id: '100', name: 'web-01', match: 'name' })]);
    expect(h.demo.requests.filter((r) => !r.path.startsWith('/access/')).map((r) => r.path)).toEqual(['/cluster/resources']);
    expect(tableOf((await h.call('search_inventory', { query: '101' })).text)[0]).toMatchObject({ id: '101', match: 'vmid' });
    const pool = tableOf((await h.call('search_inventory', { query: 'prod/web' })).text);
    expect(pool.map((r) => r['kind'])).toEqual(['guest', 'guest', 'pool']);
    expect(tableOf((await h.call('search_inventory', { query: 'pve2' })).text)[0]).toMatchObject({ kind: 'node', id: 'pve2' });
  });

  test('configurations are searched only with deep=true, and the answer states the cost', async () => {
    const before = configReads(h);
    const { text } = await h.call('search_inventory', { query: 'vm-108-disk-0' });
    expect(text).toMatch(/^Found 0 results/);
    const readable = [...worldOf(h.demo).guests.values()].filter((g) => g.node !== 'pve3').length;
    expect(text).toContain(`deep=true (reads ${readable} guest configurations)`);
    expect(configReads(h)).toBe(before);
  });

  test.each([
    ['BC:24:11:20:01:12', ['112'], false],
    ['BC:24:11:FF:FF:FF', [], true],
  ])('a search for the MAC address %s suggests deep=true only if nothing matched', async (query, ids, suggestsDeep) => {
    const { text } = await h.call('search_inventory', { query });
    expect(tableOf(text).map((row) => row['id'])).toEqual(ids);
    expect(/^Next: .*deep=true/m.test(text)).toBe(suggestsDeep);
  });

  test('needs either query= or depends_on=, but not both', async () => {
    for (const args of [{}, { query: 'web', depends_on: 'node:pve1' }]) {
      const { isError, text } = await h.call('search_inventory', args);
      expect(isError).toBe(true);
      expect(text).toContain('Give query (what to find) or depends_on');
    }
  });

  test('deep=true finds a static address, a MAC address and a volume', async () => {
    const found = async (query: string) => tableOf((await h.call('search_inventory', { query, deep: true })).text);
    expect((await found('10.20.0.53')).map((r) => r['id'])).toEqual(['203']);
    expect((await found('bc-24-11-20-01-12')).map((r) => r['id'])).toEqual(['112']);
    expect((await found('vm-108-disk-0'))[0]).toMatchObject({ id: '108', match: expect.stringContaining('scsi0: ') });
    // Two guests have this MAC address, and both are found.
    expect((await found('BC:24:11:20:01:04')).map((r) => r['id'])).toEqual(['104', '115']);
  });

  test('a template is shown as such, whether it was found by name or by configuration', async () => {
    const templates = [...worldOf(h.demo).guests.values()].filter((g) => g.template && g.node !== 'pve3');
    expect(templates.length).toBeGreaterThan(0);
    for (const { vmid, name } of templates) {
      for (const args of [{ query: name }, { query: `-${vmid}-disk`, deep: true }]) {
        const row = tableOf((await h.call('search_inventory', args)).text).find((r) => r['id'] === String(vmid));
        expect(row, JSON.stringify(args)).toMatchObject({ status: 'template' });
      }
    }
  });

  test('deep=true reports guests whose configuration could not be read', async () => {
    const { text } = await h.call('search_inventory', { query: 'no such thing', deep: true });
    expect(text).toContain('Problem: pve3 (node-unreachable)');
    expect(text).toContain(
      'Hidden: configurations of containers with environment variables (a Proxmox VE bug hides them): needs VM.Config.Options on /vms/200',
    );
  });

  test("deep=true shows no secrets, and can't find any", async () => {
    for (const canary of h.demo.canaries.filter((c) => c.length >= 8).slice(0, 12)) {
      const { text } = await h.call('search_inventory', { query: canary.slice(0, 200), deep: true });
      expect(text.split('\n')[0], canary).toMatch(/^Found 0 results/);
    }
    const { text } = await h.call('search_inventory', { query: 'a', deep: true }, { maxChars: 40_000 });
    for (const canary of h.demo.canaries) expect(text).not.toContain(canary);
  });

  test('without privileges, guests are reported as hidden rather than absent', async () => {
    const { text } = await callAs(h.demo, 'noacl', 'search_inventory', { query: 'web' });
    expect(text).toMatch(/^Found 0 visible results/);
    expect(text).toContain('Hidden: guests: needs VM.Audit on /vms');
  });

  test('if time runs out, the cursor returns the rest, and no result is lost or repeated', async () => {
    const slow = await openHarness({ nodes: 3, guests: 320, latencyMs: 50 });
    const seen: string[] = [];
    let cursor: string | undefined;
    let pages = 0;
    const incomplete = 'the counts are incomplete';
    do {
      const { text, isError } = await slow.call(
        'search_inventory',
        { query: 'size=', deep: true, fields: ['kind', 'id', 'match'], ...(cursor === undefined ? {} : { cursor }) },
        { budgetMs: 2_400, maxChars: 40_000 },
      );
      expect(isError, text).toBe(false);
      cursor = cursorOf(text);
      if (cursor !== undefined) expect(text).toContain(incomplete);
      pages += 1;
      seen.push(...tableOf(text).map((r) => r['id'] ?? ''));
    } while (cursor !== undefined && pages < 40);
    expect(pages).toBeGreaterThan(1);
    expect(cursor).toBeUndefined();
    // With enough time to scan all guests in a single page, the search finds the same guests.
    const whole = await slow.call(
      'search_inventory',
      { query: 'size=', deep: true, fields: ['kind', 'id', 'match'] },
      { maxChars: 40_000 },
    );
    expect(whole.text).not.toContain(incomplete);
    expect(seen.length).toBeGreaterThan(200);
    expect(seen).toEqual(tableOf(whole.text).map((r) => r['id']));
    await slow.close();
  });

  test('each page advances by at least one guest, even if nothing could be read in time', async () => {
    const stuck = await openHarness();
    stuck.demo.faults.add({ kind: 'hang', match: /\/config$/ });
    const ask = (cursor?: string) =>
      stuck.call(
        'search_inventory',
        { query: 'vmbr0', deep: true, ...(cursor === undefined ? {} : { cursor }) },
        { budgetMs: 450 },
      );
    const first = await ask();
    expect(first.text).toContain('Guest 100 was not read in time');
    const second = await ask(cursorOf(first.text));
    expect(second.text).toContain('Guest 101 was not read in time');
    await stuck.close();
  });

  test('a hung node affects only its own guests', async () => {
    const stuck = await openHarness({ cluster: { timeoutMs: 700 } });
    stuck.demo.faults.add({ kind: 'hang', match: /^\/nodes\/pve2\/.*\/config$/ });
    const { text } = await stuck.call('search_inventory', { query: 'vmbr0', deep: true }, { budgetMs: 5_000 });
    const nodes = new Set(tableOf(text).map((r) => r['node']));
    expect(nodes).toContain('pve1');
    expect(nodes).not.toContain('pve2');
    expect(text).toMatch(/Problem: guest \d+ on pve2.*\(timeout\)/);
    await stuck.close();
  });
});
