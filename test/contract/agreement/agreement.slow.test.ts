/**
 * Runs several tools against the same random cluster, using tokens with different privileges. The tools must agree on what is
 * running, free, failed or backed up.
 */
import type { DemoRole } from 'fake-proxmox/types.ts';
import { createRandom, type Random } from 'fake-proxmox/world/random.ts';
import type { DemoBackup, DemoBackupJob, DemoTask, DemoWorld } from 'fake-proxmox/world/types.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { z } from 'zod';
import { worldOf } from '../../support/demo-world.ts';
import { type Harness, openHarness } from '../../support/harness.ts';

const NOW = Date.parse('2026-12-01T12:00:00Z');
const HOUR = 3_600;
const DAY = 24 * HOUR;

/** Replaces jobs, backups and tasks with random ones, and may take a node and a storage offline. */
function shuffle(world: DemoWorld, random: Random): void {
  const now = NOW / 1000;
  const targets: readonly [string, ...string[]] = ['local', 'nas-backup', 'pbs-main', 'pbs-offsite', 'gone'];
  const jobs = Array.from({ length: random.int(0, 4) }, (_, i): DemoBackupJob => {
    const kind = random.pick(['all', 'pool', 'guests']);
    const storage = random.chance(0.3) ? {} : { storage: random.pick(targets) };
    return {
      id: `job-${i}`,
      enabled: random.chance(0.8),
      schedule: random.pick(['02:00', '*/6:00', 'sat 03:30', '*-*-01 04:00']),
      all: kind === 'all',
      vmids: kind === 'guests' ? [...world.guests.keys()].filter(() => random.chance(0.4)) : [],
      exclude: [],
      ...(kind === 'pool' ? { pool: random.pick(['prod', 'lab']) } : {}),
      ...storage,
      options: {},
    };
  });
  const backups = world.storages.flatMap(({ storage, content, shared }) =>
    !content.includes('backup')
      ? []
      : [...world.guests.values()].flatMap((guest) =>
          Array.from({ length: random.int(0, 2) }, (): DemoBackup => {
            const ctime = Math.floor(now - random.next() ** 2 * 30 * DAY);
            return {
              volid: `${storage}:backup/vzdump-${guest.type}-${guest.vmid}-${ctime}.vma.zst`,
              storage,
              ...(shared ? {} : { node: guest.node }),
              vmid: guest.vmid,
              subtype: guest.type,
              ctime,
              size: random.chance(0.1) ? 161 : 5e9,
              format: 'vma.zst',
              ...(random.chance(0.1) ? { verification: { state: 'failed', upid: '' } } : {}),
            };
          }),
        ),
  );
  const tasks = new Map(
    world.nodes.map(({ node }) => {
      const ended = Array.from({ length: random.int(0, 70) }, (): DemoTask => {
        const starttime = Math.floor(now - random.next() * 2 * DAY);
        const type = random.pick(['vzdump', 'qmstart', 'vncproxy', 'aptupdate']);
        const pid = random.int(1, 2 ** 30);
        const upid = `UPID:${node}:${pid.toString(16).padStart(8, '0')}:00000001:${starttime.toString(16)}:${type}:100:root@pam:`;
        const status = random.pick(['OK', 'OK', 'WARNINGS: 1', 'job errors', 'unexpected status']);
        const endtime = starttime + random.int(1, 4 * HOUR);
        return { upid, node, pid, pstart: 1, starttime, endtime, type, id: '100', user: 'root@pam', status, log: () => [] };
      });
      return [node, ended.filter((t) => (t.endtime ?? 0) <= now).sort((a, b) => b.starttime - a.starttime)] as const;
    }),
  );
  const dead = random.pick(['pve2', 'pve3', 'none']);
  const lost = random.pick(['nas-backup', 'pbs-main', 'none']);
  world.nodes.splice(0, world.nodes.length, ...world.nodes.map((n) => ({ ...n, online: n.node !== dead })));
  Object.assign(world, {
    backupJobs: jobs,
    backups: (storage: string, node: string) =>
      backups.filter((b) => b.storage === storage && (b.node === undefined || b.node === node)),
    tasks,
    storages: world.storages.map((s) =>
      s.storage === lost ? { ...s, use: () => ({ active: false, total: 0, used: 0, avail: 0 }) } : s,
    ),
  });
}

type Row = Readonly<Record<string, unknown>>;
const Answer = z.looseObject({ summary: z.string() });
const Rows = z.array(z.record(z.string(), z.unknown()));

describe.each<[seed: number, role: DemoRole]>([
  [1, 'full'],
  [2, 'auditor'],
  [3, 'scoped'],
  [4, 'backup-one'],
  [5, 'full'],
  [6, 'auditor'],
])('world %i, as %s', (seed, role) => {
  let token: Harness;
  beforeAll(async () => {
    token = await openHarness({ now: NOW, frozenClock: true, coarseHistory: true, role });
    shuffle(worldOf(token.demo), createRandom(seed));
  });
  afterAll(() => token.close());

  const answers = new Map<string, ReturnType<typeof answerOf>>();
  function ask(tool: string, args: Row = {}) {
    const question = `${tool} ${JSON.stringify(args)}`;
    const answer = answers.get(question) ?? answerOf(tool, args);
    answers.set(question, answer);
    return answer;
  }
  async function answerOf(tool: string, args: Row) {
    const { structured, text } = await token.call(tool, args, { form: 'structured', maxChars: 1_000_000 });
    const answer = Answer.safeParse(structured);
    if (!answer.success) throw new Error(`${tool}: ${text}`);
    return answer.data;
  }
  const rows = (answer: Row, section: string): readonly Row[] => Rows.parse(answer[section] ?? []);
  const column = (list: readonly Row[], key: string, name: string) => new Map(list.map((r) => [r[key], r[name]]));

  test('all tools agree on running guests and load', async () => {
    const nodes = rows(await ask('list_nodes'), 'nodes');
    const running = rows(await ask('list_guests', { status: 'running' }), 'guests');
    const others = {
      get_cluster_overview: rows(await ask('get_cluster_overview'), 'nodes'),
      check_capacity: rows(await ask('check_capacity'), 'nodes'),
    };
    for (const [tool, list] of Object.entries(others))
      for (const name of ['status', 'cpu_pct', 'mem_pct'])
        expect(column(list, 'node', name), `${name} by ${tool}`).toEqual(column(nodes, 'node', name));
    expect(column(others.get_cluster_overview, 'node', 'running')).toEqual(column(nodes, 'node', 'running'));
    for (const node of nodes) {
      const here = running.filter((g) => g['node'] === node['node']).length;
      expect(node['running'] ?? 0, `running on ${node['node']}`).toBe(here);
      const { status } = await ask('get_node_status', { node: node['node'], sections: ['status'] });
      // The `status` section is omitted if the token can't see the node's metrics.
      if (status === undefined || node['status'] !== 'online') continue;
      const { running: own, cpu_pct } = z.looseObject({}).parse(status);
      expect({ own: own ?? 0, cpu_pct }, `${node['node']}`).toEqual({ own: here, cpu_pct: node['cpu_pct'] });
    }
  });

  test('all tools agree on used and free storage', async () => {
    const storages = rows(await ask('list_storage'), 'storages').filter((s) => typeof s['total_bytes'] === 'number');
    const forecast = rows(await ask('check_capacity'), 'storages');
    const figures = (list: readonly Row[]) =>
      list
        .map((s) => [s['storage'], s['state'] ?? 'available', s['used_pct'], s['free_bytes'], s['total_bytes']].join(' '))
        .sort();
    expect(figures(forecast)).toEqual(figures(storages));
  });

  test('all tools agree on the tasks that failed in the last 24 hours', async () => {
    const overview = await ask('get_cluster_overview');
    const counted = /(\d+) tasks? failed in the last 24 h/.exec([overview.summary, ...(overview.notes ?? [])].join())?.[1];
    // The overview omits the count unless the token can see all users' tasks.
    if (counted === undefined) return expect(role).not.toMatch(/full|auditor/);
    const listed = await ask('list_recent_tasks', { state: 'failed', since: '24h', limit: 500 });
    const failed = rows(listed, 'tasks');
    expect(listed.summary).toMatch(counted === '0' ? /Found no failed task/ : new RegExp(`\\b${counted} tasks? failed`));
    expect(failed.reduce((sum, { times = 1 }) => sum + times, 0)).toBe(Number(counted));
    const nodes = [...new Set(failed.map((t) => t['node']))].sort();
    const asked = { check: ['T01'], severity: 'info', fields: ['names', 'faults', 'evidence'] };
    const findings = rows(await ask('check_health', asked), 'findings');
    expect([...new Set(findings.flatMap((f) => f['names']))].sort()).toEqual(nodes);
    let total = 0;
    for (const node of nodes) {
      const found = rows(await ask('check_health', { ...asked, node }), 'findings');
      // A job's run has no id, and its fault names the job.
      const named = failed.filter((t) => t['node'] === node).map((t) => `${t['type']} ${t['id'] ?? 'backup-nightly'}`);
      const faults = found.flatMap((f) => f['faults']);
      expect(faults.sort()).toEqual([...new Set(named)].sort());
      const repeats = found.flatMap((f) => [...String(f['evidence']).matchAll(/\((\d+) times/g)]);
      total += repeats.reduce((sum, [, times]) => sum + Number(times) - 1, faults.length);
    }
    expect(total).toBe(Number(counted));
  });

  test('all tools agree on which guests are backed up', async () => {
    const coverage = rows(await ask('check_backup_coverage'), 'guests');
    const inState = (...states: string[]) =>
      coverage.filter((g) => states.includes(String(g['state']))).map((g) => String(g['vmid']));
    const asked = { check: ['B01', 'B09', 'B10'], severity: 'info', fields: ['id', 'names'] };
    const findings = rows(await ask('check_health', asked), 'findings');
    const found = (id: string) => [findings.find((f) => f['id'] === id)?.['names'] ?? []].flat().map(String);
    // If backups must be listed one guest at a time, the health check looks at only a few guests, so it may not report all those
    // affected.
    const whole = role === 'full';
    for (const [id, state] of [
      ['PVE-B09', 'stale'],
      ['PVE-B10', 'no-usable-backup-found'],
    ] as const) {
      expect(inState(state), id).toEqual(expect.arrayContaining(found(id)));
      if (whole) expect(found(id).sort(), id).toEqual(inState(state).sort());
    }
    expect(inState('no-job')).toEqual(expect.arrayContaining(found('PVE-B01')));
    if (role !== 'scoped') {
      const uncovered = z
        .object({ count: z.number() })
        .optional()
        .parse((await ask('list_backup_jobs'))['uncovered']);
      expect(uncovered?.count ?? 0).toBe(inState('no-job').length);
    }
    for (const guest of coverage.slice(0, 6)) {
      const { backups } = await ask('get_guest', { vmid: guest['vmid'], sections: ['backups'] });
      const newest = Rows.parse(backups ?? [])
        .map((b) => b['newest'])
        .filter((time) => time !== undefined);
      expect(newest.sort().at(-1), `newest of ${guest['vmid']}`).toBe(guest['last_backup']);
    }
  });

  test('all tools agree on the HA state of guests', async () => {
    const guests = rows(await ask('list_guests'), 'guests').filter((g) => g['ha'] !== undefined && g['status'] !== 'unknown');
    for (const guest of guests) {
      const { status } = await ask('get_guest_status', { vmid: guest['vmid'] });
      expect(status, String(guest['vmid'])).toMatchObject({ ha: guest['ha'], status: guest['status'] });
    }
  });
});
