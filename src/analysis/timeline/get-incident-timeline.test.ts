import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { worldOf } from '../../../test/support/demo-world.ts';
import { callAs, type Harness, openHarness } from '../../../test/support/harness.ts';
import { cursorOf, tableOf } from '../../../test/support/read-answer.ts';

let logs: Harness;
let auditor: Harness;
beforeAll(async () => {
  logs = await openHarness({ role: 'logs' });
  auditor = await openHarness({ demo: logs.demo });
});
afterAll(async () => {
  await auditor.close();
  await logs.close();
});

const WIDE = { maxChars: 40_000 };
const HOUR = 3_600_000;
const DAY = 24 * HOUR;

/**
 * Returns the timeline rows in a form that can be compared. Strips relative times, which change between calls, and empty cells,
 * because each page omits different empty columns.
 */
function eventsOf(text: string): string[] {
  return tableOf(text).map(({ time, ...row }) => [time?.slice(0, 17), ...Object.values(row).filter((v) => v !== '')].join(' '));
}

describe('get_incident_timeline', () => {
  test("lists a day's events from every source, oldest first, including every failed task", async () => {
    logs.session.clearCache();
    const { text, stats } = await logs.call('get_incident_timeline', { since: '24h' }, WIDE);
    const rows = tableOf(text);
    expect(new Set(rows.map((r) => r['source']))).toEqual(new Set(['task', 'log', 'boot', 'ha', 'replication', 'metrics']));
    const times = rows.map((r) => r['time']?.slice(0, 17) ?? '');
    expect(times).toEqual([...times].sort());
    const world = worldOf(logs.demo);
    const now = world.now / 1000;
    const failed = [...world.tasks.values()]
      .flat()
      .filter(
        (t) => t.endtime !== undefined && t.endtime > now - 86_000 && t.status !== undefined && !/^OK$|^WARN/.test(t.status),
      );
    expect(failed.length).toBeGreaterThan(0);
    const errors = rows.filter((r) => r['source'] === 'task' && r['severity'] === 'error').map((r) => r['what'] ?? '');
    for (const t of failed)
      expect(
        errors.some(
          (what) =>
            what.startsWith(t.type) && what.includes(t.status === 'job errors' ? '122 dc01: not running' : (t.status ?? '')),
        ),
        t.upid,
      ).toBe(true);
    expect(text).toContain('the HA LRM on pve2 stopped sending heartbeats');
    expect(text).toContain('replication 112-0 to pve2 failed');
    expect(text).toMatch(/authentication failure.*\(2 times in/);
    // Expected requests: two for tasks, three for metrics, two for replication status, the failed backup's log, and one for each
    // remaining source, and the log of a task that warned.
    // On two nodes, the journal, the privilege for it and the time zone take one each.
    expect(stats.requests).toBeLessThanOrEqual(24);
  });

  test('without Sys.Syslog, the log is reported as hidden and the other events are shown', async () => {
    const { text } = await auditor.call('get_incident_timeline', { since: '24h' }, WIDE);
    expect(text).toContain("Hidden: other users' cluster log entries: needs Sys.Syslog on /");
    expect(text).toMatch(/visible events from .*; some sources couldn't be read/);
    expect(text).toMatch(/pve3 \(node-unreachable\)/);
    expect(tableOf(text).map((r) => r['source'])).not.toContain('log');
  });

  test('for one guest, notes give its current HA state and say that the cluster log is left out', async () => {
    const { text } = await auditor.call('get_incident_timeline', { vmid: 220 }, WIDE);
    expect(text).toMatch(/^Note: HA keeps no history. Current states: ct:220 error\.$/m);
    expect(text).toMatch(/^Note: .*Omit vmid= to include the cluster log/m);
    expect((await auditor.call('get_incident_timeline', { vmid: 113 }, WIDE)).text).not.toContain('ct:220');
  });

  test('events can be filtered by guest, node and severity', async () => {
    const guest = tableOf((await auditor.call('get_incident_timeline', { vmid: 116, since: '3d' }, WIDE)).text);
    expect(guest.length).toBeGreaterThan(0);
    expect(new Set(guest.map((r) => r['vmid']))).toEqual(new Set(['116']));
    const here = tableOf((await auditor.call('get_incident_timeline', { node: 'pve2', since: '24h' }, WIDE)).text);
    expect(new Set(here.map((r) => r['node']))).toEqual(new Set(['pve2']));
    const errors = tableOf((await auditor.call('get_incident_timeline', { since: '24h', severity: 'error' }, WIDE)).text);
    expect(new Set(errors.map((r) => r['severity']))).toEqual(new Set(['error']));
  });

  test('only events between since and until are returned', async () => {
    const { text } = await auditor.call('get_incident_timeline', { since: '7d', until: '6d' }, { form: 'structured', ...WIDE });
    const { events }: { events: { time: string }[] } = JSON.parse(text);
    const now = auditor.demo.now();
    for (const { time } of events) {
      expect(Date.parse(time)).toBeGreaterThanOrEqual(now - 7 * 86_400_000 - 60_000);
      expect(Date.parse(time)).toBeLessThanOrEqual(now - 6 * 86_400_000 + 60_000);
    }
  });

  test('pages have no gaps or duplicates, however much time passes between them', async () => {
    // Freeze the clock. One task ended exactly at the start of the queried period, so a running clock would make this test flaky.
    const asked = logs.demo.now();
    let late = 0;
    const harness = await openHarness({ demo: logs.demo, clock: () => asked + late });
    const span = { since: new Date(asked - 2 * DAY).toISOString(), until: new Date(asked - 2 * HOUR).toISOString() };
    for (const args of [span, { since: '2d', until: '2h' }, { since: '2d' }]) {
      late = 0;
      const all = eventsOf((await harness.call('get_incident_timeline', args, WIDE)).text);
      const pages: string[][] = [];
      let cursor: string | undefined;
      do {
        const { text } = await harness.call('get_incident_timeline', { ...args, limit: 5, cursor }, WIDE);
        pages.push(eventsOf(text));
        expect(text).toContain(`of ${all.length} shown`);
        cursor = cursorOf(text);
        // Long enough for cached responses to expire.
        late += 10 * 60_000;
      } while (cursor !== undefined);
      expect(pages.slice(0, -1).map((page) => page.length)).toEqual(pages.slice(0, -1).map(() => 5));
      expect(pages.flat()).toEqual(all);
    }
    await harness.close();
  });

  test("without privileges, other users' tasks are reported as hidden", async () => {
    const { text, isError } = await callAs(logs.demo, 'noacl', 'get_incident_timeline', {}, WIDE);
    expect(isError).toBe(false);
    expect(text).toMatch(/^(?:.*\. )?Can't tell what happened .* can't see .*the kernel's errors/);
    expect(text).toContain("Hidden: other users' tasks: needs Sys.Audit on /nodes");
  });

  test('the answer contains no secrets', async () => {
    const { text } = await logs.call('get_incident_timeline', { since: '30d' }, WIDE);
    expect(logs.demo.canaries.filter((canary) => text.includes(canary))).toEqual([]);
  });

  test('if a node hangs, only its own events are missing', async () => {
    const off = logs.demo.faults.add({ kind: 'hang', match: '/nodes/pve2/tasks' });
    const harness = await openHarness({ demo: logs.demo, cluster: { timeoutMs: 500 } });
    const { text } = await harness.call('get_incident_timeline', { since: '24h' }, WIDE);
    off();
    await harness.close();
    expect(text).toMatch(/pve2 \(timeout\)/);
    expect(text).toContain('vzdump');
  });

  test.each([
    [{ since: '1h', until: '2h' }, /since must be before until/],
    [{ node: 'PVE1' }, /Did you mean pve1/],
    [{ vmid: 999 }, /no guest 999/],
    [{ since: 'yesterday' }, /is not a time/],
  ])('%j is rejected', async (args, words) => {
    const { isError, text } = await auditor.call('get_incident_timeline', args);
    expect(isError).toBe(true);
    expect(text).toMatch(words);
  });
});

test('reports when the cluster log does not go back far enough', async () => {
  const h = await openHarness({ role: 'full' });
  const now = Math.floor(h.demo.now() / 1000);
  const data = Array.from({ length: 1_000 }, (_, uid) => ({ uid, time: now - uid, node: 'pve1', pri: 6, msg: 'login' }));
  h.demo.faults.add({ kind: 'changed', match: '/cluster/log', change: () => ({ body: JSON.stringify({ data }) }) });
  const warning = 'cluster log only goes back to';
  expect((await h.call('get_incident_timeline', { since: '24h' })).text).toContain(warning);
  expect((await h.call('get_incident_timeline', { since: '10m' })).text).not.toContain(warning);
  await h.close();
});

test("a guest's timeline has the kill that its node's kernel logged", async () => {
  const h = await openHarness({ role: 'logs', frozenClock: true });
  // An hour ago, in the cluster's time zone.
  const data = [
    'oom-kill:constraint=CONSTRAINT_NONE,cpuset=qemu.slice,task_memcg=/qemu.slice/100.scope,task=kvm',
    'Out of memory: Killed process 4321 (kvm) total-vm:9437184kB',
    'oom-kill:constraint=CONSTRAINT_MEMCG,task_memcg=/lxc/201/ns,task=java',
    'Memory cgroup out of memory: Killed process 7 (java)',
    'ACPI Error: AE_NOT_FOUND',
  ].map((message) => `Nov 30 12:00:00 pve1 kernel: ${message}`);
  h.demo.faults.add({ kind: 'changed', match: /\/journal/, change: () => ({ body: JSON.stringify({ data }) }) });
  const { structured } = await h.call('get_incident_timeline', { vmid: 100, severity: 'error' }, { form: 'structured' });
  expect(structured?.['events']).toEqual([
    expect.objectContaining({ time: '2026-11-30T11:00:00Z', source: 'kernel', vmid: 100, what: expect.stringContaining('4321') }),
  ]);
  await h.close();
});

test("without excerpts, the kernel's and the cluster log's events stay, but none of their text", async () => {
  const h = await openHarness({ role: 'logs', frozenClock: true });
  const TEXT = 'wombat';
  const time = Math.floor(h.demo.now() / 1000) - 60;
  const journal = [`I/O error, dev ${TEXT}`, `ACPI Error: ${TEXT}`].map((message) => `Nov 30 12:00:00 pve1 kernel: ${message}`);
  const log = [{ time, node: 'pve1', tag: 'pvedaemon', user: 'root@pam', pri: 3, msg: `${TEXT} failed` }];
  h.demo.faults.add({ kind: 'changed', match: /pve1\/journal/, change: () => ({ body: JSON.stringify({ data: journal }) }) });
  h.demo.faults.add({ kind: 'changed', match: /cluster\/log/, change: () => ({ body: JSON.stringify({ data: log }) }) });
  const ask = async (logExcerpts: boolean) => (await h.call('get_incident_timeline', { node: 'pve1' }, { logExcerpts })).text;
  const logged = (text: string) =>
    tableOf(text).flatMap(({ source, severity }) => (source === 'kernel' || source === 'log' ? [`${source} ${severity}`] : []));
  const quoted = await ask(true);
  const unquoted = await ask(false);
  expect(quoted).toContain(TEXT);
  expect(unquoted).not.toContain(TEXT);
  expect(logged(unquoted).sort()).toEqual(['kernel error', 'kernel info', 'log error']);
  await h.close();
});
