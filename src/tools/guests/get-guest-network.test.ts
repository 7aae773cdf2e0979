import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { callAs, type Harness, openHarness } from '../../../test/support/harness.ts';
import { linesOf, tableOf } from '../../../test/support/read-answer.ts';

const addresses = (text: string) => tableOf(text, text.includes('## addresses') ? 'addresses' : undefined);

describe('get_guest_network', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness();
  });
  afterAll(() => h.close());

  test("matches a VM's agent-reported addresses to NICs, omitting loopback and link-local addresses", async () => {
    const { text, stats } = await h.call('get_guest_network', { vmid: 100 });
    expect(addresses(text).map((a) => [a['address'], a['nic'], a['interface'], a['source']])).toEqual([
      ['192.0.2.10/24', 'net0', 'eth0', 'agent'],
      ['2001:db8:2::10/64', 'net0', 'eth0', 'agent'],
      ['172.17.0.1/16', '', 'docker0', 'agent'],
    ]);
    // net1 won't be removed until the next start, so it is still listed.
    expect(tableOf(text, 'nics').map((n) => n['nic'])).toEqual(['net0', 'net1']);
    expect(text).toMatch(/^web-01 .* has the IP addresses 192\.0\.2\.10\/24, /);
    // Two of them show that no backup is using the agent, and the checks of its network take five more.
    expect(stats.requests).toBeLessThanOrEqual(10);
  });

  test('a running container needs no agent, and all its addresses are listed', async () => {
    const { text } = await h.call('get_guest_network', { vmid: 203 });
    expect(addresses(text).map((a) => [a['address'], a['source']])).toEqual([
      ['10.20.0.53/24', 'container'],
      ['10.20.0.54/24', 'container'],
      ['10.40.0.53/24', 'container'],
    ]);
  });

  test('a stopped guest shows its configured addresses, and says that it is not running', async () => {
    const { text } = await h.call('get_guest_network', { vmid: 205 });
    expect(addresses(text)).toMatchObject([{ address: '10.20.0.60/24', nic: 'net0', source: 'config' }]);
    expect(text).toMatch(/^Coverage: unknown - only configured addresses are known for guests that are not running/m);
  });

  test('without an agent the addresses are unknown, not "none"', async () => {
    const { text } = await h.call('get_guest_network', { vmid: 121 });
    expect(text.split('\n')[0]).toContain('no known IP address');
    expect(text).toContain('without a guest agent');
  });

  test('does not report missing addresses for a guest with no interfaces', async () => {
    const { text } = await h.call('get_guest_network', { vmid: 103 });
    expect(text.split('\n')[0]).toMatch(/has no network interface configured\.$/);
    expect(text).not.toContain('Coverage:');
  });

  test('an interface may also be a host device', async () => {
    const off = h.demo.faults.add({
      kind: 'changed',
      match: '/nodes/pve1/qemu/103/config',
      change: () => ({ body: '{"data":{"digest":"d","hostpci0":"0000:02:00.0"}}' }),
    });
    try {
      const { text } = await callAs(h.demo, 'auditor', 'get_guest_network', { vmid: 103 });
      expect(text).toMatch(/^Coverage: unknown - only configured addresses are known for guests that are not running/m);
    } finally {
      off();
    }
  });

  test.each([
    [122, 'The guest agent is not responding'],
    [111, 'guest-network-get-interfaces'],
  ])('guest %i: if the agent fails, its NICs are still listed', async (vmid, message) => {
    const { text, isError } = await h.call('get_guest_network', { vmid });
    expect(isError).toBe(false);
    expect(text).toMatch(new RegExp(`^Problem: guest ${vmid} .*${message}`, 'm'));
    expect(tableOf(text, 'nics').map((n) => n['nic'])).toEqual(['net0']);
  });

  test('queries the agent only if the guest is running and has an agent', async () => {
    const before = h.demo.requests.length;
    for (const vmid of [102, 121, 103, 105]) await h.call('get_guest_network', { vmid });
    expect(h.demo.requests.slice(before).some((r) => r.path.includes('/agent/'))).toBe(false);
  });

  test("a container whose configuration can't be read still shows its live addresses", async () => {
    const { text } = await h.call('get_guest_network', { vmid: 200 });
    expect(addresses(text).map((a) => a['address'])).toEqual(['192.0.2.20/24', '2001:db8:2::20/64']);
    expect(text).toContain('needs VM.Config.Options on /vms/200');
    expect(linesOf(text, 'Note')).toMatchInlineSnapshot(`[]`);
  });

  test('does not query a hanging agent again', async () => {
    const slow = await openHarness({ demo: h.demo, cluster: { timeoutMs: 1_000 } });
    const off = h.demo.faults.add({ kind: 'hang', match: '/nodes/pve1/qemu/104/agent' });
    try {
      const first = await slow.call('get_guest_network', { vmid: 104 });
      expect(first.text).toMatch(/^Problem: guest 104 on pve1 \(timeout\)/m);
      const asked = h.demo.requests.length;
      const second = await slow.call('get_guest_network', { vmid: 104 });
      expect(h.demo.requests.slice(asked).filter(({ status }) => status === 0)).toEqual([]);
      expect(second.text).toContain('net0');
    } finally {
      off();
      await slow.close();
    }
  });

  test('reports the different privilege that the agent needs before 9.0', async () => {
    const old = await openHarness({ release: '8.4' });
    try {
      const { text } = await old.call('get_guest_network', { vmid: 100 });
      expect(text).toMatch(/^Hidden: .*needs VM\.Monitor on \/vms\/100/m);
      expect(addresses(text).map((a) => [a['address'], a['source']])).toContainEqual(['192.0.2.10/24', 'config']);
      // Older releases report only one address per family.
      const container = await old.call('get_guest_network', { vmid: 203 });
      expect(addresses(container.text).length).toBeGreaterThan(0);
    } finally {
      await old.close();
    }
  });

  test("7.4 can't report container interfaces, so configured addresses are shown", async () => {
    const old = await openHarness({ release: '7.4' });
    try {
      const { text, isError } = await old.call('get_guest_network', { vmid: 203 });
      expect(isError).toBe(false);
      expect(text).toMatch(/^Problem: .*unsupported-by-this-release/m);
      expect(addresses(text)).toMatchObject([
        { address: '10.20.0.53/24', source: 'config' },
        { address: '10.40.0.53/24', source: 'config' },
      ]);
    } finally {
      await old.close();
    }
  });

  test('returns an error for a guest that is hidden or on an offline node', async () => {
    expect(await h.call('get_guest_network', { vmid: 130 })).toMatchObject({ isError: true, errorKind: 'node-unreachable' });
    try {
      expect(await callAs(h.demo, 'noacl', 'get_guest_network', { vmid: 100 })).toMatchObject({
        isError: true,
        errorKind: 'forbidden',
      });
    } finally {
    }
  });

  test('the structured output includes the addresses', async () => {
    const { structured } = await h.call('get_guest_network', { vmid: 100 }, { form: 'structured' });
    expect(JSON.stringify(structured)).toContain('"192.0.2.10/24"');
  });
});
