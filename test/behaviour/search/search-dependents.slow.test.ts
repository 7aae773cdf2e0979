import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { worldOf } from '../../support/demo-world.ts';
import { type Harness, openHarness } from '../../support/harness.ts';
import { cursorOf, headlineOf, linesOf, tableOf } from '../../support/read-answer.ts';

describe('search_inventory depends_on', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness();
  });
  afterAll(() => h.close());

  const ask = async (depends_on: string, by: Harness = h) => {
    const from = by.demo.requests.length;
    const { text, isError } = await by.call('search_inventory', { depends_on });
    expect(text.length).toBeLessThanOrEqual(10_000);
    const rows = tableOf(text);
    return { text, isError, rows, ids: rows.map((r) => `${r['kind']} ${r['id']}`), requests: by.demo.requests.slice(from) };
  };
  const lostOf = (rows: readonly Record<string, string>[], id: string) => rows.find((r) => r['id'] === id)?.['effect'];

  test('a storage: lists exactly the guests whose configuration uses it, running ones first', async () => {
    const { rows, ids, text, requests } = await ask('storage:tank');
    const users = [...worldOf(h.demo).guests.values()].filter((g) =>
      Object.values(g.detail.config).some((v) => String(v).startsWith('tank:')),
    );
    expect(new Set(ids)).toEqual(new Set(users.map((g) => `guest ${g.vmid}`)));
    const states = rows.map((r) => r['status']);
    expect(states).toEqual([...states].sort((a, b) => Number(b === 'running') - Number(a === 'running')));
    expect(lostOf(rows, '101')).toMatchInlineSnapshot(`"would stop working: no boot disk"`);
    expect(lostOf(rows, '205')).toMatchInlineSnapshot(`"would fail to start"`);
    expect(text).toMatch(/^6 guests \(3 running\) depend on storage tank.*\nChecked 23 guest configurations/);
    // Auditors can't read guest 200, and the answer says so.
    expect(text).toMatch(/^Not checked\b.*container settings \(200\)/m);
    // tank is on pve1 only, so no other node is queried.
    expect(requests.filter((r) => /^\/nodes\/pve[23]\//.test(r.path))).toEqual([]);
    expect(requests.length).toBeLessThanOrEqual([...worldOf(h.demo).guests.values()].filter((g) => g.node === 'pve1').length + 8);
  });

  test('a storage: also lists mounted images, snippets, templates and backup jobs', async () => {
    const { rows, text } = await ask('storage:local');
    expect(rows.find((r) => r['id'] === '111')?.['why']).toBe('ide2: virtio-win-0.1.271.iso mounted');
    expect(lostOf(rows, '101')).toContain('hookscript');
    expect(lostOf(rows, '103')).toMatchInlineSnapshot(`"the template and its linked clones would be lost"`);
    expect(lostOf(rows, 'backup-lab')).toMatchInlineSnapshot(`"no effect: the job is disabled"`);
    expect(text).toContain('Note: Each node has its own "local" storage');
    const nas = await ask('storage:nas-backup');
    expect(nas.ids).toEqual(['backup job 6c2f41d0a9c3be17f7d5e0f4a1b2c3d4e5f60718:1', 'backup job backup-weekly-all']);
    expect((await ask('storage:nas-media')).text).toContain("Storage nas-media can't be reached from pve1, pve2 now");
  });

  test('a node: shows what HA does with its guests, and the effect on rules, replicas and quorum', async () => {
    const { rows, text, requests } = await ask('node:pve2');
    // pve3 is already offline, so the cluster loses quorum if pve2 fails.
    expect(lostOf(rows, '124')).toMatchInlineSnapshot(
      `"would be down; once quorum is restored, you can start it on another node"`,
    );
    expect(lostOf(rows, '120')).toMatch(/^would be down; HA can't start it elsewhere \(HA rule three-apart keeps it apart from/);
    expect(lostOf(rows, '122')).toMatch(/^would be down until the node is back \(disks only on this node: scsi0 on local-lvm/);
    expect(lostOf(rows, '220')).toMatch(/^would be down; HA can't start it elsewhere .*error state.*rootfs on local-lvm/);
    expect(lostOf(rows, '101-0')).toMatchInlineSnapshot(`"replication would stop, and the replica would be unavailable"`);
    expect(lostOf(rows, 'vg-fast')).toMatchInlineSnapshot(`"its contents would be unavailable"`);
    // pve3 is already offline, so without pve2 only one of three votes is left.
    expect(text).toContain('Without pve2 the cluster would have 1 of 3 votes (2 needed): it would lose quorum');
    expect(text.split('\n')[0]).toMatch(/^Without pve2, the cluster would lose quorum/);
    const mine = [...worldOf(h.demo).guests.values()].filter((g) => g.node === 'pve2').length;
    // Nine of them ask whether the other nodes' storages take writes.
    expect(requests.length).toBeLessThanOrEqual(mine + 41);
  });

  test('an offline node: lists its guests, without a request to the node', async () => {
    const { rows, text, requests } = await ask('node:pve3');
    expect(rows.filter((r) => r['kind'] === 'guest').map((r) => r['id'])).toEqual(['130', '131', '230']);
    expect(lostOf(rows, '130')).toMatchInlineSnapshot(
      `"would be down; HA can't start it elsewhere (HA rule replica-pinned allows only pve3)"`,
    );
    expect(lostOf(rows, '131')).toContain("can't tell whether");
    expect(text).toContain('Note: pve3 is currently offline');
    expect(text).toContain('Problem: pve3 (node-unreachable)');
    expect(requests.filter((r) => r.path.startsWith('/nodes/pve3/'))).toEqual([]);
  });

  test('a bridge: lists guests by their running configuration, not by pending changes', async () => {
    const { rows, text } = await ask('bridge:vmbr1');
    // The deletion of net1 is still pending, so the guest still has this interface.
    expect(rows.find((r) => r['id'] === '100')).toMatchObject({ why: 'net1 (link down)', effect: 'no effect: link down' });
    expect(lostOf(rows, '112')).toMatchInlineSnapshot(`"would lose net1 but keep net0, net2, net3"`);
    expect(lostOf(rows, '115')).toMatchInlineSnapshot(`"would lose network access"`);
    expect(text).toContain('vmbr1 is a bridge on pve1');
    const main = await ask('bridge:vmbr0');
    expect(lostOf(main.rows, 'pve1')).toMatchInlineSnapshot(`"would lose its cluster address"`);
    expect(lostOf(main.rows, 'campus')).toContain('VNets "office"');
  });

  test('finds what depends on a VLAN, a VNet or a mapping', async () => {
    expect((await ask('vlan:20')).ids).toEqual(['guest 100', 'guest 102', 'guest 112', 'guest 116', 'vnet office']);
    expect((await ask('vnet:office')).text).toMatch(/^Found no dependents of vnet office/);
    const lab = await ask('vnet:labnet');
    expect(lab.rows).toMatchObject([{ kind: 'guest', id: '204', why: 'net1', effect: 'would lose net1 but keep net0' }]);
    expect(lab.text).toMatch(/^1 guest \(1 running\) depends on vnet labnet/);
    // A guest on a VNet also depends on the VNet's VLAN and on the bridge of its zone.
    const voice = await ask('vlan:30');
    expect(voice.rows.find((r) => r['id'] === '203')).toMatchObject({
      why: 'net1 via VNet voice',
      effect: 'would lose net1 but keep net0',
    });
    const trunk = await ask('bridge:vmbr0');
    expect(trunk.rows.find((r) => r['id'] === '203')).toMatchObject({
      why: 'net0, net1 via VNet voice',
      effect: 'would lose network access',
    });
    const gpu = await ask('mapping:gpu-a');
    expect(gpu.ids).toEqual(['guest 101']);
    expect(gpu.text).toContain('Mapping gpu-a is defined on pve1 and pve2.');
  });

  test('an unknown object gets a suggestion, and an unknown type is rejected', async () => {
    expect((await ask('storage:nas-medai')).text).toMatch(/There is no storage "nas-medai"[\s\S]*Did you mean nas-media\?/);
    expect((await ask('node:pvee1')).text).toMatch(/Did you mean pve1\?/);
    expect((await ask('node:PVE1')).ids).toEqual((await ask('node:pve1')).ids);
    expect((await ask('mapping:gpu-b')).text).toMatch(/Did you mean gpu-a\?/);
    const wrong = await ask('tank');
    expect(wrong.isError).toBe(true);
    expect(wrong.text).toContain('storage:local-lvm');
    expect(wrong.requests).toEqual([]);
  });

  test('without privileges, lists no dependents and does not report objects as missing', async () => {
    const blind = await openHarness({ demo: h.demo, role: 'noacl' });
    for (const target of [
      'storage:tank',
      'storage:no-such',
      'node:pve2',
      'bridge:vmbr1',
      'vlan:20',
      'vnet:labnet',
      'mapping:gpu-a',
    ]) {
      const { text, isError, rows } = await ask(target, blind);
      expect(isError, text).toBe(false);
      expect(headlineOf(text)).toContain(`Found no visible dependents of ${target.replace(':', ' ')}.`);
      expect(linesOf(text, 'Note')).toEqual([]);
      expect(text).toContain('Hidden: guests: needs VM.Audit on /vms');
      expect(rows).toEqual([]);
    }
    expect((await ask('storage:tank', blind)).text).toContain('Hidden: backup jobs: needs Sys.Audit on /');
    await blind.close();
  });

  test("a scoped token gets the guests in its scope, and no claims about storages it can't see", async () => {
    const scoped = await openHarness({ demo: h.demo, role: 'scoped' });
    const { text, rows } = await ask('node:pve2', scoped);
    expect(text).toMatch(/^3 visible guests \(3 running\) and 2 replications depend on node pve2/);
    expect(lostOf(rows, '221')).toMatch(/can't tell whether .*rootfs on ceph-rbd: storage hidden or not defined/);
    expect(text).toContain('Hidden: HA rules and states: needs Sys.Audit on /');
    await scoped.close();
  });

  test('the structured output is typed and contains no secrets', async () => {
    const { structured, text } = await h.call('search_inventory', { depends_on: 'storage:local-lvm' }, { form: 'structured' });
    expect(structured).toMatchObject({
      dependents: expect.arrayContaining([expect.objectContaining({ id: '100', kind: 'guest' })]),
    });
    for (const canary of h.demo.canaries) expect(text).not.toContain(canary);
  });

  test('paginates a large cluster without duplicates, using one request per guest', async () => {
    const large = await openHarness({ nodes: 5, guests: 300, latencyMs: 10 });
    const seen: string[] = [];
    const running: boolean[] = [];
    let cursor: string | undefined;
    let pages = 0;
    do {
      const { text, isError, stats } = await large.call(
        'search_inventory',
        { depends_on: 'bridge:vmbr0', ...(cursor === undefined ? {} : { cursor }) },
        { budgetMs: 2_220 },
      );
      expect(isError, text).toBe(false);
      expect(text.length).toBeLessThanOrEqual(10_000);
      expect(stats.requests).toBeLessThanOrEqual(worldOf(large.demo).guests.size + 5 + 12);
      cursor = cursorOf(text);
      const rows = tableOf(text);
      seen.push(...rows.map((r) => `${r['kind']} ${r['id']}`));
      running.push(
        ...rows.filter((r) => r['kind'] === 'guest').map((r) => r['status'] !== 'stopped' && r['status'] !== 'template'),
      );
      pages += 1;
    } while (cursor !== undefined && pages < 40);
    expect(cursor).toBeUndefined();
    expect(pages).toBeGreaterThan(1);
    expect(new Set(seen).size).toBe(seen.length);
    expect(running).toEqual([...running].sort((a, b) => Number(b) - Number(a)));
    const users = [...worldOf(large.demo).guests.values()].filter(
      (g) =>
        worldOf(large.demo).nodes.find((n) => n.node === g.node)?.online === true &&
        g.vmid !== 200 &&
        Object.entries(g.detail.config).some(([k, v]) => /^net\d+$/.test(k) && /bridge=vmbr0(?:,|$)/.test(String(v))),
    );
    expect(new Set(seen.filter((s) => s.startsWith('guest')))).toEqual(new Set(users.map((g) => `guest ${g.vmid}`)));
    await large.close();
  });
});
