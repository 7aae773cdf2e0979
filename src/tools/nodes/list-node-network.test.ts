import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { worldOf } from '../../../test/support/demo-world.ts';
import { callAs, type Harness, openHarness } from '../../../test/support/harness.ts';
import { cursorOf, headlineOf, linesOf, tableOf } from '../../../test/support/read-answer.ts';

describe('list_node_network', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness();
  });
  afterAll(() => h.close());

  test('lists every interface of the node with addresses, ports, bond and VLAN', async () => {
    const { text, stats } = await h.call('list_node_network', { node: 'pve1' });
    const rows = tableOf(text);
    expect(rows.map((r) => r['iface']).sort()).toEqual(
      worldOf(h.demo)
        .areas.maintenance.node('pve1')
        .network.map((n) => n.iface)
        .sort(),
    );
    const byName = new Map(rows.map((r) => [r['iface'], r]));
    expect(byName.get('vmbr0')).toMatchObject({
      type: 'bridge',
      addresses: '10.20.0.11/24, 2001:db8:20::11/64',
      gateway: '10.20.0.1',
      ports: 'eno1',
      bridge_vids: '2-4094',
    });
    expect(byName.get('bond0')).toMatchObject({ ports: 'enp5s0, enp6s0', bond: '802.3ad, layer3+4' });
    expect(byName.get('eno1.50')).toMatchObject({ vlan: '50 on eno1', mtu: '9000', active: 'no' });
    expect(linesOf(text, 'Next')).toEqual([expect.stringContaining('changes=true'), expect.stringMatching(/^get_sdn /)]);
    const withJournal = await h.as('logs').call('list_node_network', { node: 'pve1' });
    expect(linesOf(withJournal.text, 'Next')[0]).toMatch(/^get_incident_timeline node=pve1 since=7d /);
    // The tool needs the inventory, the interfaces, the kernel's ports and the token's privileges. The limiter reads the uptime.
    expect(stats.requests).toBeLessThanOrEqual(9);
  });

  test('without node=, lists all nodes, and reports the one that is offline', async () => {
    const { text } = await h.call('list_node_network', { changes: true });
    expect([...new Set(tableOf(text, 'interfaces').map((r) => r['node']))]).toEqual(['pve1', 'pve2']);
    expect(linesOf(text, 'Problem')).toEqual([expect.stringMatching(/^pve3 /)]);
    expect(text).toContain('--password [redacted]');
  });

  test('pending changes are mentioned, and shown only with changes=true', async () => {
    const usual = await h.call('list_node_network', { node: 'pve1' });
    expect(usual.text).toContain('The table shows changes that pve1 applies only at the next reload');
    expect(usual.text).not.toContain('mtu 1500');
    const shown = await h.call('list_node_network', { node: 'pve1', changes: true });
    expect(shown.text).toContain('-\tmtu 1500');
    expect(shown.text).toContain('--password [redacted]');
    const quiet = await h.call('list_node_network', { node: 'pve2', changes: true });
    expect([headlineOf(quiet.text), ...linesOf(quiet.text, 'Note')]).toMatchInlineSnapshot(`
      [
        "No changes are pending on pve2. 1 interface has a fault: ovsmgmt on pve2 (is down).",
      ]
    `);
  });

  test('secrets in options, comments and pending changes are redacted', async () => {
    for (const form of ['text', 'structured'] as const) {
      const { text, structured, stats } = await h.call('list_node_network', { node: 'pve1', changes: true }, { form });
      for (const canary of h.demo.canaries) expect(text + JSON.stringify(structured ?? '')).not.toContain(canary);
      expect(stats.redacted).toBeGreaterThanOrEqual(4);
    }
  });

  test('bridges that the API leaves out are reported as hidden', async () => {
    const { text } = await callAs(h.demo, 'noacl', 'list_node_network', { node: 'pve1' });
    expect(tableOf(text).some((r) => r['type'] === 'bridge')).toBe(false);
    expect(text).toContain('Hidden: bridges: needs SDN.Audit on /sdn/zones/localnetwork');
    expect(text).toMatch(/ 6 visible interfaces/);
  });

  test('on 7.4 every token can see bridges', async () => {
    const old = await openHarness({ release: '7.4', role: 'noacl' });
    const { text } = await old.call('list_node_network', { node: 'pve1' });
    expect(tableOf(text).filter((r) => r['type'] === 'bridge')).toHaveLength(2);
    expect(text).not.toContain('Hidden');
    await old.close();
  });

  test('shows the VLAN of Open vSwitch ports', async () => {
    const { text } = await h.call('list_node_network', { node: 'pve2' });
    expect(tableOf(text).find((r) => r['iface'] === 'ovsmgmt')).toMatchObject({
      type: 'OVSIntPort',
      vlan: '77',
      bridge: 'vmbr9',
    });
  });

  test('fields= and limit= are respected, and the cursor returns the rest', async () => {
    const first = await h.call('list_node_network', { node: 'pve1', limit: 3, fields: ['iface'] });
    const cursor = cursorOf(first.text);
    const second = await h.call('list_node_network', { node: 'pve1', fields: ['iface'], cursor });
    expect(first.text).toContain('pve1\tbond0\npve1\teno1\npve1\teno1.50');
    expect(second.text).toContain('enp5s0\npve1\tenp6s0\npve1\tvmbr0\npve1\tvmbr1\npve1\twlp7s0');
  });

  test('asks an offline node only whether it responds', async () => {
    const before = h.demo.requests.length;
    const { text, isError } = await h.call('list_node_network', { node: 'pve3' });
    expect(isError).toBe(true);
    expect(text).toContain('Node pve3 is offline');
    expect(h.demo.requests.slice(before).filter((r) => r.path.startsWith('/nodes/'))).toMatchObject([
      { path: '/nodes/pve3/status' },
    ]);
  });
});
