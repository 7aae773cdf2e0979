import { createSimulatedClock } from 'fake-proxmox/simulated-clock.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { askSmall } from '../../../test/support/ask-small-cluster.ts';
import { callAs, type Harness, openHarness } from '../../../test/support/harness.ts';
import { cursorOf, linesOf, tableOf } from '../../../test/support/read-answer.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { runTool } from '../../toolkit/run-tool.ts';
import { listGuests } from './list-guests.ts';

describe('list_guests', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness();
  });
  afterAll(() => h.close());

  test('lists every guest once, sorted by vmid', async () => {
    const { text } = await h.call('list_guests', {}, { maxChars: 40_000 });
    const rows = tableOf(text);
    const world = [...h.demo.world.guests.values()];
    expect(rows.map((r) => Number(r['vmid']))).toEqual(world.map((g) => g.vmid).sort((a, b) => a - b));
    const running = world.filter((g) => g.power === 'running' && g.node !== 'pve3').length;
    expect(text.split('\n')[0]).toContain(`${world.length} guests: ${running} running`);
    expect(rows.find((r) => r['vmid'] === '200')).toMatchObject({ type: 'lxc', node: 'pve1' });
  });

  test('guests on the offline node are listed as unknown, and the node is reported as a problem', async () => {
    const { text } = await h.call('list_guests', { node: 'pve3' });
    expect(new Set(tableOf(text).map((r) => r['status']))).toEqual(new Set(['unknown']));
    expect(text).toContain('Problem: pve3 (node-unreachable)');
  });

  test.each([
    [{ guest_type: 'lxc' }, (r: Record<string, string>) => r['type'] === 'lxc'],
    [{ status: 'running' }, (r: Record<string, string>) => r['status'] === 'running'],
    [{ node: 'pve2' }, (r: Record<string, string>) => r['node'] === 'pve2'],
    [{ template: true }, (r: Record<string, string>) => r['status'] === 'template'],
    [{ status: 'template' }, (r: Record<string, string>) => r['status'] === 'template'],
    [{ status: 'stopped' }, (r: Record<string, string>) => r['status'] === 'stopped'],
    [{ tag: 'prod' }, (r: Record<string, string>) => (r['tags'] ?? '').split(', ').includes('prod')],
    [{ query: 'WEB' }, (r: Record<string, string>) => JSON.stringify(r).toLowerCase().includes('web')],
  ])('filter %j', async (filter, holds) => {
    const rows = tableOf((await h.call('list_guests', filter)).text);
    expect(rows.length).toBeGreaterThan(0);
    expect(rows.every(holds)).toBe(true);
  });

  test('boot_disk_used is known only of running containers', async () => {
    const rows = tableOf((await h.call('list_guests', { fields: ['vmid', 'type', 'status', 'boot_disk_used'] })).text);
    const runningContainers = rows.filter((r) => r['type'] === 'lxc' && r['status'] === 'running');
    expect(runningContainers.length).toBeGreaterThan(0);
    expect(rows.filter((r) => /\d/.test(r['boot_disk_used'] ?? ''))).toEqual(runningContainers);
  });

  test('boot_disk_used is unknown, not zero, for a container that reports no size', async () => {
    const container = { type: 'lxc', vmid: 200, id: 'lxc/200', node: 'n1', status: 'running', uptime: 900, disk: 0, maxdisk: 0 };
    const resources = [{ type: 'node', node: 'n1', status: 'online' }, container];
    const args = { fields: ['vmid', 'status', 'boot_disk_used'] };
    const { structured } = await askSmall({ nodes: { n1: {} } }, 'list_guests', args, { '/cluster/resources': resources });
    expect(structured.guests).toMatchObject([{ vmid: 200, status: 'running' }]);
    expect(structured.guests[0].boot_disk_used_bytes).toBeUndefined();
  });

  test('a pool includes its nested pools', async () => {
    const pools = new Set(tableOf((await h.call('list_guests', { pool: 'prod' })).text).map((r) => r['pool']));
    expect(pools).toEqual(new Set(['prod', 'prod/web']));
  });

  test('sorts metrics in descending order and paginates without gaps, even across processes', async () => {
    const other = await openHarness({ demo: h.demo });
    const seen: string[] = [];
    let cursor: string | undefined;
    do {
      const process = seen.length % 2 === 0 ? h : other;
      const { text } = await process.call('list_guests', { sort: 'mem', limit: 7, ...(cursor === undefined ? {} : { cursor }) });
      seen.push(...tableOf(text).map((r) => r['vmid'] ?? ''));
      cursor = cursorOf(text);
    } while (cursor !== undefined);
    await other.close();
    expect(new Set(seen).size).toBe(h.demo.world.guests.size);
    expect(seen.length).toBe(h.demo.world.guests.size);
    const first = tableOf((await h.call('list_guests', { sort: 'mem', limit: 5 })).text).map((r) =>
      Number.parseFloat(r['mem'] ?? ''),
    );
    expect(first).toEqual([...first].sort((a, b) => b - a));
  });

  test('sorting by uptime neither skips nor repeats guests, although uptimes grow between pages', async () => {
    const guest = (vmid: number, uptime: number) => ({
      type: 'qemu',
      vmid,
      node: 'n1',
      status: 'running',
      // Nodes report uptimes only every ten seconds.
      uptime: Math.floor((uptime + session.clock.elapsed() / 1000) / 10) * 10,
    });
    // All guests started within seconds of each other, as they would after a power cut.
    const { session } = stubCall(
      (path) =>
        path === '/cluster/resources'
          ? [{ type: 'node', node: 'n1', status: 'online' }, ...Array.from({ length: 12 }, (_, i) => guest(100 + i, 500 - i * 2))]
          : [],
      undefined,
      createSimulatedClock(Date.UTC(2026, 10, 30, 12)),
    );
    const seen: (string | undefined)[] = [];
    let cursor: string | undefined;
    do {
      const { text } = await runTool(listGuests, { sort: 'uptime', limit: 5, cursor }, session, {
        form: 'text',
        maxChars: 9_000,
      });
      seen.push(...tableOf(text).map((r) => r['vmid']));
      cursor = cursorOf(text);
      await session.clock.sleep(67_000);
    } while (cursor !== undefined);
    expect(seen).toEqual(Array.from({ length: 12 }, (_, i) => String(100 + i)));
  });

  test('makes one data request and a fixed number of permission requests, however many guests there are', async () => {
    const big = await openHarness({ nodes: 8, guests: 1_000 });
    try {
      const { stats, text } = await big.call('list_guests', {});
      expect(text).toMatch(/1000 guests/);
      expect(big.demo.requests.filter((r) => r.path === '/cluster/resources')).toHaveLength(1);
      expect(stats.requests).toBeLessThanOrEqual(4);
      expect(text.length).toBeLessThanOrEqual(10_000);
    } finally {
      await big.close();
    }
  });

  test('without privileges, guests are reported as hidden, not absent', async () => {
    const { text } = await callAs(h.demo, 'noacl', 'list_guests');
    expect(text).toMatch(/^This token can't see any guests/);
    expect(text).toContain('Hidden: guests: needs VM.Audit on /vms');
  });

  test('with NoAccess on one guest, the answer says that it is hidden', async () => {
    const { text } = await callAs(h.demo, 'blind-one', 'list_guests');
    expect(text).toMatch(/Hidden: guests at \/vms\/\d+/);
  });

  test('sort=disk shows in-guest disk usage, fullest first, and lists the guests that could not be checked', async () => {
    const { text } = await h.call('list_guests', { sort: 'disk' });
    const rows = tableOf(text);
    expect(rows.slice(0, 2).map((r) => [r['vmid'], r['mount'], r['used']])).toEqual([
      ['203', '/', '94%'],
      ['204', '/', '71%'],
    ]);
    expect(text.split('\n')[0]).toContain('nearly full: / in 203 (pihole) at 94%');
    expect(text).toContain('only the root file system is measured');
    // The images of snap packages are always 100% full, so they are left out.
    expect(rows.find((r) => r['vmid'] === '100')).toMatchObject({ mount: '/', used: '61%' });
    expect(text).toMatch(
      /agent not responding: 113, 122; agent not asked during a backup, snapshot, clone or replication: 116; no agent: 101, 112, 115, 121; paused or suspended: 102, 114, 125/,
    );
    expect(tableOf((await h.call('list_guests', { sort: 'disk', node: 'pve2' })).text).map((r) => r['node'])).not.toContain(
      'pve1',
    );
  });

  test('before 9.0, sort=disk does not query agents', async () => {
    const old = await openHarness({ release: '8.4' });
    try {
      const { text } = await old.call('list_guests', { sort: 'disk' });
      expect(tableOf(text).map((r) => r['vmid'])).toEqual(['203', '204', '200', '221', '220']);
      expect(text).toMatch(/running VMs can't be checked: before Proxmox VE 9 that needs VM\.Monitor, which allows far more/);
      expect(text).not.toContain('Hidden');
      expect(old.demo.requests.filter(({ path }) => path.includes('/agent/'))).toEqual([]);
    } finally {
      await old.close();
    }
  });

  test('status=paused also finds prelaunch and suspended guests', async () => {
    const rows = tableOf((await h.call('list_guests', { status: 'paused' })).text);
    expect(rows.map((r) => [r['vmid'], r['status'], r['lock']])).toEqual([
      ['102', 'prelaunch', ''],
      ['107', 'stopped', 'suspended'],
      ['114', 'paused', ''],
      ['125', 'suspended', ''],
    ]);
  });

  test('a misspelt node gets a suggestion, and nothing is sent to it', async () => {
    const before = h.demo.requests.length;
    const { text, isError } = await h.call('list_guests', { node: 'pvee1' });
    expect(isError).toBe(true);
    expect(text).toContain('Did you mean pve1?');
    expect(h.demo.requests.slice(before).every((r) => !r.path.includes('pvee1'))).toBe(true);
  });

  test("guests on an offline node are mentioned if a filter can't be evaluated for them", async () => {
    const { structured } = await h.call('list_guests', { status: 'running' }, { form: 'structured' });
    expect(structured).toMatchObject({ coverage: 'partial', unknown: [{ field: 'status', vmids: ['130', '131', '230'] }] });
    expect(
      linesOf((await h.call('list_guests', { fields: ['vmid', 'status'], status: 'running', node: 'pve1' })).text, 'Note'),
    ).toMatchInlineSnapshot(`[]`);
    const nameless = "Guests on pve3 can't be looked up by name right now: 130, 131, 230.";
    expect((await h.call('list_guests', { query: 'edge' })).text).toContain(nameless);
    expect((await h.call('get_guest', { name: 'edge-router' })).text).toMatch(
      /No guest named "edge-router" was found\. Guests on pve3 can't be looked up by name/,
    );
  });

  test('the structured output has typed values, with units in the keys', async () => {
    const { structured } = await h.call('list_guests', { limit: 1 }, { form: 'structured' });
    expect(structured).toMatchObject({
      guests: [{ vmid: 100, type: 'qemu', memory_bytes: expect.any(Number), uptime_s: expect.any(Number) }],
      coverage: expect.any(String),
    });
  });
});

test("names the VMs whose memory usage is the host's figure", async () => {
  const vm = (vmid: number, mem: number) => ({
    type: 'qemu',
    vmid,
    node: 'n1',
    status: 'running',
    maxmem: 100,
    memhost: 90,
    mem,
  });
  const resources = [{ type: 'node', node: 'n1', status: 'online' }, vm(100, 90), vm(101, 40)];
  const { session } = stubCall((path) => (path === '/cluster/resources' ? resources : []));
  const { text } = await runTool(listGuests, {}, session, { form: 'text', maxChars: 9_000 });
  expect(
    linesOf(text, 'Note')
      .join()
      .match(/\b10\d\b/g),
  ).toEqual(['100']);
});
