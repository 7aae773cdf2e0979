import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Harness, openHarness } from '../../../test/support/harness.ts';
import { recordOf, tableOf } from '../../../test/support/read-answer.ts';

describe('get_metrics', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness({ coarseHistory: false });
  });
  afterAll(() => h.close());

  const demoGuest = (vmid: number) => {
    const found = h.demo.world.guests.get(vmid);
    if (found === undefined) throw new Error(`no guest ${vmid}`);
    return found;
  };

  test('a node: shows every default series, with one request for them and one for its zone', async () => {
    await h.call('list_nodes');
    const { text, stats } = await h.call('get_metrics', { node: 'pve1' });
    expect(stats.requests).toBe(2);
    expect(text).toMatch(
      /^For node pve1 over the past day, CPU averaged 21%[^\n]*\. No unusual change stands out\.\n.*1439 samples at 1 min intervals/s,
    );
    const node = h.demo.world.nodes.find((n) => n.node === 'pve1');
    const cpu = tableOf(text, 'percentages').find((r) => r['series'] === 'cpu');
    // The demo cluster generates metrics that fluctuate around the node's current load.
    expect(Number.parseFloat(cpu?.['avg'] ?? '')).toBeCloseTo((node?.cpu ?? 0) * 100, -1);
    const memory = tableOf(text, 'sizes').find((r) => r['series'] === 'memused');
    expect(memory?.['limit']).toBe(`${(node?.maxmem ?? 0) / 2 ** 30} GiB`);
    expect(tableOf(text, 'sizes').map((r) => r['series'])).toEqual(['memused', 'swapused', 'rootused']);
    expect(tableOf(text, 'load').map((r) => r['series'])).toEqual(['loadavg']);
  });

  test("a guest's quiet history of a named period leads on to the journal, unless the caller can't have that", async () => {
    expect((await h.call('get_metrics', { vmid: 100, timeframe: 'hour' })).text).not.toContain('Next:');
    const args = { vmid: 100, since: '30min' };
    expect((await h.call('get_metrics', args)).text).toMatch(/^Next: get_incident_timeline vmid=100 since=/m);
    expect((await h.call('get_metrics', args, { journal: 'switched-off' })).text).not.toContain('get_incident_timeline');
  });

  test("a guest's CPU usage is relative to its assigned cores", async () => {
    const { structured } = await h.call('get_metrics', { vmid: 100, timeframe: 'hour', series: 'cpu' }, { form: 'structured' });
    expect(structured).toMatchObject({ percentages: [{ series: 'cpu', min_pct: expect.any(Number) }] });
    const rows = structured?.['percentages'];
    const avg: unknown = Array.isArray(rows) ? rows[0]?.avg_pct : undefined;
    expect(avg).toBeGreaterThan(demoGuest(100).cpu * 0.5 * 100);
    expect(avg).toBeLessThan(demoGuest(100).cpu * 1.6 * 100);
  });

  test('a gap in the measurements is reported, and does not count as zero', async () => {
    const { text } = await h.call('get_metrics', { node: 'pve2', series: ['cpu'] });
    expect(text).toMatch(
      /^[^\n]*node pve2 over the past day, [^\n]*\. The measurements have a gap of 4[45] min.*139[45] samples at 1 min intervals/s,
    );
    expect(recordOf(text, 'span')['gaps']).toMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\dZ to .*Z \(4[45] min\)$/);
    const [cpu] = tableOf(text, 'percentages');
    expect(Number.parseFloat(cpu?.['min'] ?? '')).toBeGreaterThan(1);
    const { structured } = await h.call('get_metrics', { node: 'pve2', series: ['cpu'] }, { form: 'structured' });
    expect(structured.percentages[0].missing_pct).toBeCloseTo(3, 0);
  });

  test('an offline node still has its history, with the date of the last measurement', async () => {
    const { text, isError } = await h.call('get_metrics', { node: 'pve3', timeframe: 'week' });
    expect(isError).toBe(false);
    expect(text).toMatch(/Note: Node pve3 is not online. These are older measurements, the last from /);
    expect(tableOf(text, 'percentages')[0]?.['spark']).toMatch(/·$/);
    const empty = await h.call('get_metrics', { vmid: 130 });
    expect(empty.isError).toBe(false);
    expect(empty.text).toContain('Nothing was recorded');
    expect(empty.text).toContain('Try a longer timeframe');
  });

  test('shows disk usage for containers but not for VMs', async () => {
    expect((await h.call('get_metrics', { vmid: 100 })).text).not.toContain('\ndisk\t');
    expect(tableOf((await h.call('get_metrics', { vmid: 200 })).text, 'sizes').map((r) => r['series'])).toEqual(['mem', 'disk']);
    const refused = await h.call('get_metrics', { vmid: 100, series: ['disk'] });
    expect(refused.text).toContain('"disk" is not recorded for a virtual machine');
  });

  test('the load of a stopped guest is missing, not zero', async () => {
    const stopped = [...h.demo.world.guests.values()].find((g) => g.startedAt === undefined && !g.template && g.node === 'pve1');
    const { text } = await h.call('get_metrics', { vmid: stopped?.vmid, timeframe: 'hour' });
    expect(text).toMatch(/^Nothing was recorded for .* over the past hour\.\n/);
    expect(text).not.toContain('resolution');
    expect(text).toContain('this guest was stopped appear as gaps');
  });

  test('a storage: shows daily growth, and notes if it is local to each node', async () => {
    const shared = await h.call('get_metrics', { storage: 'pbs-main', timeframe: 'month' });
    expect(shared.text).toMatch(/^For storage pbs-main as seen by pve[12]/);
    const grows = h.demo.world.storages.find((s) => s.storage === 'pbs-main')?.growthPerDay ?? 0;
    const { structured } = await h.call('get_metrics', { storage: 'pbs-main', timeframe: 'month' }, { form: 'structured' });
    const sizes = structured?.['sizes'];
    const perDay: unknown = Array.isArray(sizes) ? sizes[0]?.per_day_bytes : undefined;
    expect(perDay).toBeGreaterThan(grows * 0.8);
    expect(perDay).toBeLessThan(grows * 1.2);
    expect((await h.call('get_metrics', { storage: 'local' })).text).toContain('each node has its own metrics');
    expect((await h.call('get_metrics', { storage: 'local', node: 'pve3' })).text).toContain('Error (node-unreachable)');
    expect((await h.call('get_metrics', { storage: 'pbs-mian' })).text).toContain('Did you mean pbs-main?');
  });

  test('points=true lists at most 60 rows and reports the averaging interval', async () => {
    const { text } = await h.call('get_metrics', { node: 'pve1', points: true, series: 'cpu,memused' });
    expect(tableOf(text, 'points')).toHaveLength(60);
    expect(Object.keys(tableOf(text, 'points')[0] ?? {})).toEqual(['time', 'cpu', 'memused']);
    expect(text).toContain('Each row is an average over 24 min.');
  });

  test('gives a hint for invalid arguments', async () => {
    expect((await h.call('get_metrics')).text).toContain('Give node, vmid, name or storage');
    expect((await h.call('get_metrics', { vmid: 100, storage: 'local' })).text).toContain('Give only one guest, storage or node');
    expect((await h.call('get_metrics', { node: 'pvee1' })).text).toContain('Did you mean pve1?');
    expect((await h.call('get_metrics', { node: 'pve1', series: ['cpuu'] })).text).toContain('Did you mean cpu?');
    expect((await h.call('get_metrics', { vmid: 100, timeframe: 'decade' })).text).toContain('is only available for nodes');
    expect((await h.call('get_metrics', { vmid: 4242 })).text).toContain('There is no guest 4242');
    const before = h.demo.requests.length;
    expect((await h.call('get_metrics', { node: 'pve1/qemu/100' })).isError).toBe(true);
    expect(h.demo.requests.slice(before).every((r) => !r.path.includes('rrddata'))).toBe(true);
  });

  test('without privileges, the error states which privilege is needed', async () => {
    const blind = await openHarness({ demo: h.demo, role: 'noacl' });
    expect((await blind.call('get_metrics', { node: 'pve1' })).text).toContain('Sys.Audit on /nodes/pve1');
    expect((await blind.call('get_metrics', { vmid: 100 })).text).toContain('VM.Audit on /vms/100');
    expect((await blind.call('get_metrics', { storage: 'local' })).text).toContain('is visible to this token');
    await blind.close();
  });

  test('reports a timeout if a storage hangs', async () => {
    const slow = await openHarness({ demo: h.demo, cluster: { timeoutMs: 700 } });
    const off = h.demo.faults.add({ kind: 'hang', match: '/nodes/pve1/storage' });
    const { text, isError } = await slow.call('get_metrics', { storage: 'local', node: 'pve1' });
    off();
    expect(isError).toBe(true);
    expect(text).toContain('no answer within');
    await slow.close();
  });
});

test.each(['8.4', '7.4'] as const)('release %s: reads the old format and its sampling intervals', async (release) => {
  const h = await openHarness({ release, coarseHistory: false });
  const { text } = await h.call('get_metrics', { node: 'pve1', series: ['cpu', 'pressureiosome'] });
  expect(text).toContain('69 samples at 30 min intervals');
  expect(text).toContain('Note: Nothing was recorded for pressureiosome');
  const decade = await h.call('get_metrics', { node: 'pve1', timeframe: 'decade' });
  expect(decade.text).toContain('Error (unsupported-by-this-release)');
  await h.close();
});

test('release 9.0: shows old and new measurements together, and the interval of each', async () => {
  const h = await openHarness({ release: '9.0', coarseHistory: false });
  const { text } = await h.call('get_metrics', { node: 'pve1', timeframe: 'month', series: ['cpu'] });
  expect(text).toMatch(/\d+ samples at 12 h intervals, then \d+ samples at 30 min intervals/);
  await h.close();
});
