import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { worldOf } from '../../../test/support/demo-world.ts';
import { type Harness, openHarness } from '../../../test/support/harness.ts';
import { tableOf } from '../../../test/support/read-answer.ts';

const lineOf = (text: string, key: string): string | undefined => new RegExp(`^${key}: (.*)$`, 'm').exec(text)?.[1];

describe('get_guest_status', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness();
  });
  afterAll(() => h.close());

  test('compares several guests in one table; get_guest_network and get_guest_config also accept several guests', async () => {
    const { text } = await h.call('get_guest_status', { vmid: '100, 203' });
    expect(text).toMatch(/^web-01 \(VM 100\) on pve1 is running/m);
    expect(tableOf(text, 'status_by_guest').map((r) => [r['vmid'], r['disk']])).toEqual([
      ['100', ''],
      ['203', '94%'],
    ]);
    expect(text.length).toBeLessThan(600);
    const network = (await h.call('get_guest_network', { vmid: [203, 999] })).text;
    expect(tableOf(network, 'addresses').map((r) => r['address'])).toContain('10.20.0.53/24');
    expect(network).toContain('There is no guest 999');
    const config = (await h.call('get_guest_config', { vmid: [100, 203] })).text;
    expect(new Set(tableOf(config, 'disks').map((r) => r['vmid']))).toEqual(new Set(['100', '203']));
  });

  test('shows the metrics that the cluster reports for a running VM', async () => {
    const { text, structured } = await h.call('get_guest_status', { vmid: 100 }, { form: 'structured' });
    const guest = worldOf(h.demo).guests.get(100);
    const json = JSON.stringify(structured);
    expect(json).toContain(String(guest?.netin));
    expect(json).toContain(String(guest?.maxmem));
    expect(text).toContain('running');
    const plain = (await h.call('get_guest_status', { vmid: 100 })).text;
    expect(plain.split('\n').slice(0, 2)).toEqual([
      expect.stringMatching(/^web-01 \(VM 100\) on pve1 is running\. It has been up for 12 d/),
      'It has 6 pending changes.',
    ]);
    expect(lineOf(plain, 'pending_changes')).toBe([...(guest?.detail.changes.keys() ?? [])].sort().join(', '));
    expect(lineOf(plain, 'mem_reported_by')).toContain('balloon driver');
    expect(lineOf(plain, 'ha')).toBe('started');
    // The host does not know how full a VM's disk is.
    expect(lineOf(plain, 'disk_used')).toBeUndefined();
  });

  test('a container shows its root file system and swap', async () => {
    const { text } = await h.call('get_guest_status', { vmid: 203 });
    const guest = worldOf(h.demo).guests.get(203);
    expect(lineOf(text, 'disk')).toBe(`${Number((((guest?.disk ?? 0) / (guest?.maxdisk ?? 1)) * 100).toFixed(1))}%`);
    expect(lineOf(text, 'swap')).toBe('512 MiB');
  });

  test.each([
    [102, 'paused before its boot (prelaunch)'],
    [125, 'suspended (its own system went to sleep; resuming wakes it)'],
    [107, 'stopped and locked (suspended)'],
    [103, 'a template'],
  ])('guest %i is %s', async (vmid, state) => {
    expect((await h.call('get_guest_status', { vmid })).text.split('\n')[0]).toMatch(
      new RegExp(` is ${state.replace(/[()]/g, '\\$&')}\\.$`),
    );
  });

  test('a stopped guest has no load metrics, not even zeros', async () => {
    const { text } = await h.call('get_guest_status', { vmid: 103 });
    for (const key of ['cpu', 'mem', 'net_in', 'uptime']) expect(lineOf(text, key)).toBeUndefined();
    expect(lineOf(text, 'memory')).toBe('512 MiB');
  });

  test('on an offline node: shows what the cluster still knows, without a request to the node', async () => {
    const before = h.demo.requests.length;
    const { text, isError } = await h.call('get_guest_status', { vmid: 130 });
    expect(isError).toBe(false);
    expect(text).toContain('is unknown, because pve3 is offline');
    expect(text).toContain('Problem: pve3 (node-unreachable)');
    expect(lineOf(text, 'ha')).toBe('fence');
    expect(h.demo.requests.slice(before).some((r) => r.path.startsWith('/nodes/pve3'))).toBe(false);
  });

  test('falls back to cluster data and reports the problem if an online node does not respond', async () => {
    const off = h.demo.faults.add({ kind: 'status-595', match: '/nodes/pve2/qemu/124' });
    try {
      const { text, isError } = await h.call('get_guest_status', { vmid: 124 });
      expect(isError).toBe(false);
      expect(text).toContain('running according to the cluster');
      expect(text).toMatch(/^Problem: guest 124 on pve2 \(node-unreachable\)/m);
    } finally {
      off();
    }
  });

  test("reports that a container's pending changes can't be read", async () => {
    const { text } = await h.call('get_guest_status', { vmid: 200 });
    expect(text).toMatch(/^Not checked\b.*pending changes/m);
  });

  test('returns an error for hidden guests and invalid arguments', async () => {
    const blind = await openHarness({ demo: h.demo, role: 'noacl' });
    try {
      expect(await blind.call('get_guest_status', { vmid: 100 })).toMatchObject({ isError: true, errorKind: 'forbidden' });
      expect((await blind.call('get_guest_status', { name: 'web-01' })).text).toContain('is visible to this token');
    } finally {
      await blind.close();
    }
    expect(await h.call('get_guest_status', { vmid: 99 })).toMatchObject({ isError: true, errorKind: 'bad-argument' });
    expect((await h.call('get_guest_status', { vmid: 100, wat: 1 })).text).toContain('Accepted: vmid, name, node, guest_type');
  });

  test('takes three requests and shows no secrets', async () => {
    const fresh = await openHarness({ demo: h.demo });
    try {
      const { stats, text } = await fresh.call('get_guest_status', { vmid: 101 });
      expect(stats.requests).toBe(3);
      for (const canary of h.demo.canaries) expect(text).not.toContain(canary);
    } finally {
      await fresh.close();
    }
  });
});
