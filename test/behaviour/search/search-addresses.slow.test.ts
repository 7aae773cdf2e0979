import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { worldOf } from '../../support/demo-world.ts';
import { type Harness, openHarness } from '../../support/harness.ts';
import { cursorOf, linesOf, tableOf } from '../../support/read-answer.ts';

describe('search_inventory for addresses', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness();
  });
  afterAll(() => h.close());

  const ask = async (query: string, args: Record<string, unknown> = {}, by: Harness = h) => {
    const from = by.demo.requests.length;
    const { text, isError } = await by.call('search_inventory', { query, ...args });
    expect(isError, text).toBe(false);
    expect(text.length).toBeLessThanOrEqual(10_000);
    const rows = tableOf(text).map((r) => `${r['kind']} ${r['id']}: ${r['match']}`);
    return { text, rows, requests: by.demo.requests.slice(from) };
  };

  test('finds configured addresses with their source, and states the cost of deep=true', async () => {
    const { text, rows, requests } = await ask('192.0.2.10');
    expect(rows).toEqual(['guest 100: 192.0.2.10/24: cloud-init net0']);
    expect(requests.filter((r) => /\/agent\/|\/interfaces$/.test(r.path))).toEqual([]);
    // One request per readable guest and per online node, plus a fixed overhead, which includes the storages' servers.
    const readable = [...worldOf(h.demo).guests.values()].filter((g) => g.node !== 'pve3').length;
    expect(requests.length).toBeLessThanOrEqual(readable + 2 + 13);
    expect(text).toMatch(
      /Next: search_inventory query=192.0.2.10 deep=true \(also queries 7 guest agents and 5 containers; may take a few seconds if one doesn't respond\)/,
    );
    expect(text).toMatch(
      /Coverage: .*\d+ guests may have addresses that are not in their configuration \(DHCP, or set inside the guest\)/,
    );
    expect((await ask('10.20.0.60')).rows).toEqual(['guest 205: 10.20.0.60/24: config net0']);
  });

  test('deep=true also queries agents and containers, and shows all sources together', async () => {
    const { rows, text, requests } = await ask('192.0.2.0/24', { deep: true });
    expect(rows).toEqual([
      'guest 100: 192.0.2.10/24: cloud-init net0, agent eth0 (net0)',
      'guest 221: 192.0.2.61/24: config net0, container eth0 (net0)',
      'guest 120: 192.0.2.40/24: agent ens18 (net0)',
      // An auditor can't read this container's configuration, but can read its addresses.
      'guest 200: 192.0.2.20/24: container eth0',
    ]);
    expect(text).toContain('Problem: guest 113 on pve1, guest 122 on pve2 (timeout): The guest agent is not responding');
    // Only running containers and running VMs with an enabled agent are queried.
    const world = worldOf(h.demo);
    const asked = requests.filter((r) => /\/agent\/|\/interfaces$/.test(r.path)).map((r) => Number(r.path.split('/')[4]));
    for (const vmid of asked) expect(world.guests.get(vmid)?.power).toBe('running');
    expect(asked).not.toContain(112);
    expect(asked).not.toContain(102);
    expect(text).toMatch(/Coverage: .*are unknown \(guest not running, or no agent response\)/);
  });

  test.each(['192.0.2.0/24', 'bc:24:11', 'web'])(
    'deep=true never reads a configuration twice for %s, even after a failed read',
    async (query) => {
      const off = h.demo.faults.add({ kind: 'status-500', match: /\/(?:100|120|221)\/config$/ });
      try {
        const { requests, text } = await ask(query, { deep: true });
        const read = requests.map((r) => r.path).filter((path) => path.endsWith('/config'));
        expect(read.length).toBeGreaterThan(0);
        expect(read.filter((path, index) => read.indexOf(path) !== index)).toEqual([]);
        // A container's live addresses can be read even if its configuration can't.
        if (query.startsWith('192')) expect(text).toContain('192.0.2.61/24: container eth0');
      } finally {
        off();
      }
    },
  );

  test('finds IPv6 in any notation; a gateway is found only in the configuration', async () => {
    expect((await ask('2001:0DB8:2:0::10')).rows).toEqual(['guest 100: 2001:db8:2::10/64: cloud-init net0']);
    expect((await ask('10.20.0.1')).rows).toEqual([
      expect.stringMatching(/^guest 203: net0: .*gw=10\.20\.0\.1/),
      expect.stringMatching(/^guest 205: net0: .*gw=10\.20\.0\.1/),
    ]);
  });

  test('finds node addresses (even for offline nodes) and SDN addresses', async () => {
    const { rows, requests } = await ask('10.20.0.11-10.20.0.13');
    expect(rows).toMatchInlineSnapshot(`
      [
        "node pve1: 10.20.0.11/24: cluster membership, cluster link 0, node network vmbr0",
        "node pve2: 10.20.0.12/24: cluster membership, cluster link 0, node network vmbr0",
        "node pve3: 10.20.0.13: cluster membership, cluster link 0",
      ]
    `);
    expect(requests.filter((r) => r.path.startsWith('/nodes/pve3/'))).toEqual([]);
    const lab = await ask('10.30.0');
    expect(lab.rows).toContain('guest 100: 10.30.0.100: SDN IPAM labnet');
    expect(lab.rows).toContain('network labnet: 10.30.0.1: SDN IPAM labnet, gateway');
    expect(lab.text).toContain("Note: Addresses in an external IPAM (netbox, phpipam) can't be read through Proxmox VE.");
  });

  test('a MAC address that two guests share is reported', async () => {
    const { text, rows } = await ask('bc-24-11-20-01-04');
    expect(rows.map((r) => r.split(':')[0])).toEqual(['guest 104', 'guest 115']);
    expect(text).toContain(
      'Note: Duplicate addresses: BC:24:11:20:01:04 used by guest 104 (config net0 on vmbr0) and guest 115 (config net0 on vmbr1).',
    );
    // This query matches every guest, but only one address is a duplicate.
    const all = await ask('BC:24:11');
    expect(all.text.match(/Duplicate addresses: [^\n]*/)?.[0]).toBe(
      'Duplicate addresses: BC:24:11:20:01:04 used by guest 104 (config net0 on vmbr0) and guest 115 (config net0 on vmbr1).',
    );
  });

  test('internal networks of two Docker hosts are not duplicates', async () => {
    const { rows, text } = await ask('172.17.0.1', { deep: true });
    expect(rows).toEqual(['guest 100: 172.17.0.1/16: agent docker0', 'guest 204: 172.17.0.1/16: container docker0']);
    expect(linesOf(text, 'Note')).toMatchInlineSnapshot(`
      [
        "Addresses in an external IPAM (netbox, phpipam) can't be read through Proxmox VE.",
      ]
    `);
  });

  test('finds a VLAN in tags, trunks, VNets and nodes', async () => {
    const { rows, requests } = await ask('vlan 20');
    expect(rows).toEqual([
      'network office: VLAN 20: SDN zone campus',
      'guest 100: VLAN 20: config net0 on vmbr0',
      'guest 102: VLAN 10;20-30: config net0 on vmbr0, trunk',
      'guest 112: VLAN 20: config net2 on vmbr0',
      'guest 116: VLAN 20: config net0 on vmbr0',
    ]);
    expect(requests.filter((r) => /ipams|agent/.test(r.path))).toEqual([]);
    expect((await ask('VLAN50')).rows).toEqual(['node pve1: VLAN 50: node network eno1.50']);
  });

  test('finds a host name that only the guest knows, and lists each guest once', async () => {
    const { rows } = await ask('win-legacy', { deep: true });
    expect(rows.filter((r) => r.startsWith('guest 111'))).toEqual(['guest 111: name']);
    const inside = await ask('nextcl', { deep: true });
    expect(inside.rows.filter((r) => r.startsWith('guest 120'))).toEqual(['guest 120: name']);
    const web = await ask('web-01.demo', { deep: true });
    expect(web.rows).toContain('guest 100: name, host name web-01.demo.example: agent');
  });

  test('without privileges, guests are reported as hidden', async () => {
    const blind = await openHarness({ demo: h.demo, role: 'noacl' });
    for (const query of ['192.0.2.10', 'vlan 20', 'BC:24:11:20:01:04']) {
      const { text, requests } = await ask(query, { deep: true }, blind);
      expect(text).toMatch(/^Found 0 visible results/);
      expect(text).toContain('Hidden: guests: needs VM.Audit on /vms');
      expect(text).not.toContain('\nProblem');
      expect(requests.filter((r) => r.path.endsWith('/config'))).toEqual([]);
    }
    expect((await ask('192.0.2.10', {}, blind)).text).toContain(
      'Hidden: addresses in the SDN IPAM: needs SDN.Audit on /sdn/zones',
    );
    await blind.close();
  });

  test('a scoped token gets the guests in its scope, and the rest is reported as hidden', async () => {
    const scoped = await openHarness({ demo: h.demo, role: 'scoped' });
    const { text, rows } = await ask('192.0.2.10', {}, scoped);
    expect(rows).toEqual(['guest 100: 192.0.2.10/24: cloud-init net0']);
    expect(text).toMatch(/^Found 1 visible result/);
    for (const what of ['guests', 'addresses in the SDN IPAM', 'bridges', "the nodes' cluster addresses"])
      expect(text).toContain(`Hidden: ${what}: needs`);
    await scoped.close();
  });

  test('shows no secrets from guests', async () => {
    for (const query of ['0.0.0.0/0', 'BC:24:11', 'vlan 20']) {
      const { text } = await h.call('search_inventory', { query, deep: true }, { maxChars: 40_000 });
      for (const canary of h.demo.canaries) expect(text).not.toContain(canary);
    }
  });

  test('with slow agents, the scan resumes on the next page without losing or repeating results', async () => {
    const slow = await openHarness({ nodes: 3, guests: 120 });
    slow.demo.faults.add({ kind: 'slow', delayMs: 400, match: /\/agent\/network-get-interfaces$/ });
    const seen: string[] = [];
    let cursor: string | undefined;
    let pages = 0;
    do {
      const { text, isError } = await slow.call(
        'search_inventory',
        { query: '0.0.0.0/0', deep: true, fields: ['kind', 'id'], ...(cursor === undefined ? {} : { cursor }) },
        { budgetMs: 2_220, maxChars: 40_000 },
      );
      expect(isError, text).toBe(false);
      cursor = cursorOf(text);
      if (cursor !== undefined) expect(text).toContain('the counts are incomplete');
      seen.push(...tableOf(text).map((r) => `${r['kind']} ${r['id']}`));
      pages += 1;
    } while (cursor !== undefined && pages < 60);
    expect(cursor).toBeUndefined();
    expect(pages).toBeGreaterThan(1);
    slow.demo.faults.clear();
    const whole = await slow.call(
      'search_inventory',
      { query: '0.0.0.0/0', deep: true, fields: ['kind', 'id'] },
      { maxChars: 40_000 },
    );
    expect([...seen].sort()).toEqual(
      tableOf(whole.text)
        .map((r) => `${r['kind']} ${r['id']}`)
        .sort(),
    );
    await slow.close();
  });
});
