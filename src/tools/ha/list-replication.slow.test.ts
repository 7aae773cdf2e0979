import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { callAs, type Harness, openHarness } from '../../../test/support/harness.ts';
import { tableOf } from '../../../test/support/read-answer.ts';
import { nextForJobs } from './list-replication.ts';

describe('list_replication', () => {
  let h: Harness;
  let text: string;
  let rows: Record<string, string>[];
  beforeAll(async () => {
    h = await openHarness();
    text = (await h.call('list_replication')).text;
    rows = tableOf(text);
  });
  afterAll(() => h.close());

  const job = (id: string) => rows.find((r) => r['job'] === id);

  test('lists every job in the cluster, even if its source is offline', () => {
    expect(rows.map((r) => r['job']).sort()).toEqual(h.demo.world.areas.replication.jobs.map((j) => j.id).sort());
  });

  test('sorts by severity: failing, unknown, late, never ran, then the others', () => {
    expect(rows.map((r) => r['state'])).toEqual(['failing', 'unknown', 'late', 'never ran', 'ok', 'ok', 'disabled']);
    expect(text).toMatch(
      /^Replication of guest 112 is failing.*\n.*7 jobs: 1 failing, 1 unknown, 1 late, 1 never ran, 2 ok, 1 disabled/,
    );
  });

  test('failing jobs show their error, and lateness depends on the schedule', () => {
    expect(job('112-0')).toMatchObject({
      state: 'failing',
      failures: '4',
      error: expect.stringContaining('zfs snapshot'),
      lag: '3 h',
    });
    // This job has no error and is due to run again within minutes, but its last sync was 26 hours ago.
    expect(job('203-0')).toMatchObject({ state: 'late', interval: '15 min', lag: '1.1 d', error: '' });
    // This job takes a minute, and is on time.
    expect(job('101-0')).toMatchObject({ state: 'ok', interval: '30 min', took: '1 min', comment: 'database – täglich geprüft' });
    expect(job('109-0')).toMatchObject({ state: 'disabled', next: '' });
    expect(job('205-0')).toMatchObject({ state: 'never ran', lag: '', last_sync: '' });
    expect(job('121-0')).toMatchObject({ schedule: '*/15' });
  });

  test('jobs with an offline source are unknown, and the node is reported as a problem', () => {
    expect(job('131-0')).toMatchObject({ source: 'pve3', state: 'unknown', last_sync: '' });
    expect(text).toContain('Problem: pve3 (node-unreachable)');
  });

  test('includes the log for a single job, in its own order', async () => {
    const { text: one } = await h.call('list_replication', { job: '112-0' });
    expect(tableOf(one).map((r) => r['job'])).toEqual(['112-0']);
    const { log = [] } = h.demo.world.areas.replication.jobs.find((j) => j.id === '112-0') ?? {};
    const at = log.map((line) => one.lastIndexOf(line));
    expect(at.length).toBeGreaterThan(2);
    expect(Math.min(...at)).toBeGreaterThan(0);
    expect(at).toEqual([...at].sort((a, b) => a - b));
    const noLog = 'The source node has no log for this job.';
    expect((await h.call('list_replication', { job: '205-0' })).text).toContain(noLog);
    const unknown = await h.call('list_replication', { job: '131-0' });
    expect(unknown.text).toContain('Problem: pve3 (node-unreachable)');
    expect(unknown.text).not.toContain(noLog);
  });

  test('lists the existing jobs for an unknown id, and rejects an invalid id', async () => {
    expect((await h.call('list_replication', { job: '112-9' })).text).toContain('Use one of these: 101-0');
    expect(await h.call('list_replication', { job: '../x' })).toMatchObject({ isError: true, errorKind: 'bad-argument' });
    const hidden = await callAs(h.demo, 'noacl', 'list_replication', { job: '112-0' });
    expect(hidden.text).toContain('No replication job with id 112-0 is visible');
  });

  test('takes one request per source, and none to the offline node', async () => {
    const fresh = await openHarness({ demo: h.demo });
    const before = h.demo.requests.length;
    await fresh.call('list_replication');
    const asked = h.demo.requests.slice(before).map((r) => r.path);
    expect(asked.filter((p) => p.endsWith('/replication')).sort()).toEqual([
      '/cluster/replication',
      '/nodes/pve1/replication',
      '/nodes/pve2/replication',
    ]);
    await fresh.close();
  });

  test('node= filters jobs by source node', async () => {
    const answer = await h.call('list_replication', { node: 'pve2' });
    expect(tableOf(answer.text).map((r) => r['job'])).toEqual(['121-0']);
    expect(answer.text).not.toContain('pve3');
  });

  test('if a node hangs, only its own jobs are unknown', async () => {
    const slow = await openHarness({ demo: h.demo, cluster: { timeoutMs: 700 } });
    const off = h.demo.faults.add({ kind: 'hang', match: '/nodes/pve2' });
    const answer = await slow.call('list_replication');
    off();
    const found = tableOf(answer.text);
    expect(found).toHaveLength(7);
    expect(found.find((r) => r['job'] === '121-0')?.['state']).toBe('unknown');
    expect(found.find((r) => r['job'] === '112-0')?.['state']).toBe('failing');
    expect(answer.text).toMatch(/^Problem: pve2 \(timeout\)/m);
    await slow.close();
  });

  test('T5 hidden jobs are reported as hidden, never as "none"', async () => {
    const answer = await callAs(h.demo, 'noacl', 'list_replication');
    expect(answer.text).toMatch(/^There are no visible replication jobs/);
    expect(answer.text).toContain('Hidden: guests: needs VM.Audit on /vms');
  });

  test("a configuration that can't be read is not an empty list", async () => {
    const off = h.demo.faults.add({ kind: 'status-500', match: /replication$/ });
    const answer = await h.call('list_replication');
    off();
    expect(answer.text).toMatch(/^Can't tell whether there are replication jobs/);
  });

  test('T3 a node name in the wrong case gets a suggestion', async () => {
    const answer = await h.call('list_replication', { node: 'pvee1' });
    expect(answer.isError).toBe(true);
    expect(answer.text).toContain('Did you mean pve1?');
  });

  test('shows no secrets, and the structured output has units in its keys', async () => {
    const { structured } = await h.call('list_replication', {}, { form: 'structured' });
    for (const canary of h.demo.canaries) expect(JSON.stringify(structured)).not.toContain(canary);
    expect(structured).toMatchObject({
      jobs: expect.arrayContaining([expect.objectContaining({ job: '112-0', failures: 4, interval_s: 900 })]),
    });
  });
});

test.each(['8.4', '7.4'] as const)('works on release %s', async (release) => {
  const h = await openHarness({ release });
  expect(tableOf((await h.call('list_replication')).text)).toHaveLength(7);
  await h.close();
});

test('says that there are no jobs if that is certain', async () => {
  const h = await openHarness({ standalone: true });
  expect((await h.call('list_replication')).text).toBe('There are no replication jobs.');
  await h.close();
});

test.each([
  [3, 20, 'late'],
  [200, 20, 'ok'],
  [200, 26, 'late'],
])('with a threshold of %i intervals, all tools report a job that ran %i h ago as %s', async (intervals, hours, state) => {
  const h = await openHarness({ settings: { health: { ignore: [], thresholds: { 'replication-intervals': intervals } } } });
  const ranAt = h.demo.world.now / 1000 - hours * 3600;
  const job = h.demo.world.areas.replication.jobs.find(({ id }) => id === '203-0');
  Object.assign(job, { lastSync: ranAt, lastTry: ranAt });
  const says = new RegExp(`^203-0\\t.*\\t${state}\\b`, 'm');
  expect((await h.call('list_replication')).text).toMatch(says);
  expect((await h.call('get_guest', { vmid: 203 })).text).toMatch(says);
  expect((await h.call('check_health', { check: ['R02'] })).text.includes('203-0')).toBe(state === 'late');
  await h.close();
});

test('a failing job leads to its log and from there to the advice, a late one to the timeline, and a good one nowhere', () => {
  const toolAfter = (state: 'failing' | 'late' | 'ok', showsLog: boolean) =>
    nextForJobs([{ job: '140-0', state, source: 'a' }], showsLog).map((step) => String(step).split(' ')[0]);
  expect(toolAfter('failing', false)).toEqual(['list_replication']);
  expect([...toolAfter('failing', true), ...toolAfter('late', false)]).toEqual([
    'check_health',
    'get_incident_timeline',
    'get_incident_timeline',
  ]);
  expect(toolAfter('ok', false)).toEqual([]);
});

describe('a run in progress', () => {
  const summaryOf = (text: string) => text.split(/^(?:## |job\t)/m)[0];

  /** Serves pve1's jobs, each as [seconds since its last sync, seconds that its run has lasted, schedule]. */
  async function answersWith(...jobs) {
    const h = await openHarness({ frozenClock: true, coarseHistory: true });
    onTestFinished(() => h.close());
    const now = Math.floor(h.demo.now() / 1000);
    const rows = jobs.map(([lag, running, schedule = '*/15'], at) => ({
      ...{ id: `100-${at}`, guest: 100, source: 'pve1', target: 'pve2', schedule },
      ...{ last_sync: lag && now - lag, last_try: now - (running ?? lag), pid: running && 4711 },
    }));
    const serve = (match, data) =>
      h.demo.faults.add({ kind: 'changed', match, change: () => ({ body: JSON.stringify({ data }) }) });
    serve(/\/(?:cluster|pve1)\/replication$/, rows);
    return { h, text: (await h.call('list_replication')).text };
  }

  test('that makes its job late is named', async () => {
    const { h, text } = await answersWith([3 * 3600, 2 * 3600]);
    expect(tableOf(text, 'jobs')).toMatchObject([{ state: 'late', running_for: '2 h' }]);
    expect(summaryOf(text)).toMatch(/100-0.*2 h/);
    expect((await h.call('check_health', { check: ['R02'] })).text).toContain('running for 2 h');
  });

  test('of a first copy is named only if another job of its node waits for it', async () => {
    const [alone, beside] = [await answersWith([0, 7200]), await answersWith([0, 7200], [7800])];
    expect([alone, beside].map(({ text }) => summaryOf(text).includes('100-0'))).toEqual([false, true]);
  });

  test('is measured against the schedule of the job that waits, not against its own', async () => {
    const daily = await answersWith([26 * 3600, 7200, '02:00'], [7800]);
    const brief = await answersWith([0, 1200], [9 * 86_400, undefined, '02:00']);
    expect([daily, brief].map(({ text }) => summaryOf(text).includes('100-0'))).toEqual([true, false]);
  });

  test('is not made up for a job that rests', async () => {
    const { h, text } = await answersWith([3 * 3600]);
    expect(summaryOf(text)).not.toContain('100-0');
    expect((await h.call('check_health', { check: ['R02'] })).text).toMatch(/100-0.*every 15 min\t/);
  });

  test("that has only just begun doesn't explain why its job is late", async () => {
    const { text } = await answersWith([3 * 3600, 60]);
    expect(summaryOf(text)).not.toContain('100-0');
  });
});

test.each([
  ['a', false, ['job=140-0', 'node=c']],
  ['a', true, ['node=c']],
  ['b', false, ['node=b']],
])('beside a long run on node a, a job that is late on node %s (log shown: %s) leads to %j', (source, showsLog, steps) => {
  const long = { job: '140-0', state: 'running', source: 'a', target: 'c', running_for: 7200 };
  const late = { job: '141-0', state: 'late', source, target: 'd', interval: 900 };
  expect(nextForJobs([late, long], showsLog).map((step) => String(step).split(' ')[1])).toEqual(steps);
});
