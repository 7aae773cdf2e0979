import type { DemoRole } from 'fake-proxmox/types.ts';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { worldOf } from '../../../test/support/demo-world.ts';
import { callAs, type Harness, openHarness } from '../../../test/support/harness.ts';
import { cursorOf, headlineOf, tableOf } from '../../../test/support/read-answer.ts';
import { MAX_LOOKUPS } from '../../models/backups/read-creation-times.ts';

type Rows = Record<string, string>[];

/** The last simulated release on which the prune preview shows an auditor the backups. */
const release = '9.2.11';

describe('check_backup_coverage', () => {
  let h: Harness;
  beforeAll(async () => {
    h = await openHarness({ release });
  });
  afterAll(() => h.close());

  const as = async (role: DemoRole, args: Record<string, unknown> = {}) => {
    const outcome = await callAs(h.demo, role, 'check_backup_coverage', args);
    return { ...outcome, rows: guestsOf(outcome.text) };
  };
  /** In text output, tables have titles only if there is more than one. */
  const guestsOf = (text: string): Rows => tableOf(text, text.includes('## guests') ? 'guests' : undefined);
  const states = (rows: Rows) => Object.fromEntries(rows.map((r) => [r['vmid'], r['state']]));

  test.each(['auditor', 'full'] as const)('as %s: reports the correct state for every guest', async (role) => {
    const { rows, text } = await as(role);
    expect(rows).toHaveLength([...worldOf(h.demo).guests.values()].filter((g) => !g.template).length);
    expect(states(rows)).toMatchObject({
      100: 'incomplete',
      105: 'no-usable-backup-found',
      113: 'stale',
      116: 'stale',
      117: 'no-job',
      121: 'stale',
      122: 'stale',
      124: 'no-job',
      130: 'stale',
      205: 'no-job',
      220: 'stale',
      221: 'covered',
    });
    // The only job that selects guest 124 (through its pool) is disabled, so the guest isn't covered.
    expect((await as(role, { vmid: 124, fields: ['jobs', 'vmid'] })).rows).toEqual([{ jobs: '', vmid: '124' }]);
    expect(rows.find((r) => r['vmid'] === '100')?.['excluded']).toBe('scsi1');
    expect(text).toContain('102, 106, 117, 124 and 4 more are in no backup job');
    expect(text.length).toBeLessThan(6_000);
  });

  test('derives days and reasons from the task logs on request', async () => {
    const noon = await openHarness({ release, frozenClock: true });
    const rows = guestsOf((await noon.call('check_backup_coverage', { fields: ['vmid', 'days', 'reason'] })).text);
    await noon.close();
    const of = (vmid: number) => rows.find((row) => row['vmid'] === String(vmid));
    expect(of(100)).toMatchObject({ days: 'b'.repeat(14), reason: 'its backups lack scsi1 (500 GiB on nas-media)' });
    expect(of(122)?.['days']).toMatch(/^b+o+$/);
    expect(of(122)?.['reason']).toMatch(/^last \d+ runs failed: not running after/);
    // pbs-offsite can't be read.
    expect(of(124)).toMatchObject({ days: '?'.repeat(14), reason: 'not in any job' });
    expect(of(131)?.['days']).toBe('?'.repeat(14));
  });

  test('last_backup is correct even if only the prune dry run reveals it', async () => {
    const { rows } = await as('auditor');
    const world = worldOf(h.demo);
    const all = world.nodes
      .filter((n) => n.online)
      .flatMap((n) => world.storages.filter((s) => s.use(n.node).active).flatMap((s) => world.backups(s.storage, n.node)));
    for (const row of rows) {
      const times = all.filter((b) => b.vmid === Number(row['vmid'])).map((b) => b.ctime);
      const newest = times.length === 0 ? '' : new Date(Math.max(...times) * 1000).toISOString().slice(0, 16);
      expect(row['last_backup']?.slice(0, 16), `guest ${row['vmid']}`).toBe(newest);
    }
  });

  test('guests without a usable backup come first, covered ones last', async () => {
    const { rows } = await as('auditor');
    const order = rows.map((r) => r['state']);
    expect(order[0]).toBe('no-usable-backup-found');
    expect(order.at(-1)).toBe('covered');
    expect(order.lastIndexOf('stale')).toBeLessThan(order.indexOf('covered'));
  });

  test('ignores a broken backup if the token has backup privileges, and otherwise counts any backup as good', async () => {
    const full = await as('full');
    expect(full.rows.find((r) => r['vmid'] === '220')).toMatchObject({
      state: 'stale',
      backup_storage: 'local',
      issues: expect.stringMatching(/^newest backup is unusable: only 161 bytes \(backup-dir, \d{4}-\d\d-\d\dT\d\d:\d\dZ\)$/),
    });
    expect(full.rows.find((r) => r['vmid'] === '200')?.['issues']).toContain('failed verification');
    const auditor = await as('auditor');
    expect(auditor.rows.find((r) => r['vmid'] === '220')).toMatchObject({ backup_storage: 'backup-dir' });
    expect(auditor.text).toMatch(/^Not checked\b.*backup size.*verification/m);
  });

  test("tag= lists no orphans, because they don't have tags", async () => {
    expect((await as('full')).text).toContain('## orphans');
    expect((await as('full', { tag: 'prod' })).text).not.toContain('## orphans');
  });

  test('orphans on the backup server are only found with the backup privileges', async () => {
    const of = (text: string) => tableOf(text, 'orphans').map((r) => `${r['vmid']} ${r['guest']}`);
    // Container 204 was created a week ago, after its VMID's oldest backup.
    const reused = '204 VMID now belongs to another guest';
    expect(of((await as('full')).text)).toEqual([reused, '777 (no such guest)', '901 (no such guest)', '9001 (no such guest)']);
    const auditor = await as('auditor');
    expect(of(auditor.text)).toEqual([reused, '901 (no such guest)', '9001 (no such guest)']);
    expect(auditor.text).toContain('only the backups of visible guests, not those of deleted guests');
    expect(auditor.text).toContain('may belong to another cluster');
  });

  test("a hidden guest's backups are not attributed to a deleted guest", async () => {
    const { blindVmid } = worldOf(h.demo).areas.access.scenario;
    const { text, rows } = await as('blind-one');
    expect(rows.every((r) => r['vmid'] !== String(blindVmid))).toBe(true);
    expect(
      tableOf(text, 'orphans')
        .map((r) => r['vmid'])
        .sort(),
    ).toEqual(['204', '9001', '901']);
    expect(text).toContain(`Hidden: guests at /vms/${blindVmid}`);
  });

  test('as scoped: jobs are hidden, and so is every state; as noacl: guests are hidden, not missing', async () => {
    const scoped = await as('scoped');
    expect(scoped.rows.length).toBeGreaterThan(5);
    expect(new Set(scoped.rows.map((r) => r['state']))).toEqual(new Set(['hidden']));
    expect((await as('scoped', { fields: ['backups', 'vmid'] })).rows[0]?.['backups']).toBe('');
    expect(scoped.text).toContain('Hidden: backup jobs: needs Sys.Audit on /');
    expect(scoped.text).toContain('Hidden: storages: needs Datastore.Audit on /storage');
    const none = await as('noacl');
    expect(none.text).toMatch(/^There are no visible guests/);
    expect(none.text).toContain('Hidden: guests: needs VM.Audit on /vms');
  });

  test('an offline node and a dead backup server are reported, and do not count as missing backups', async () => {
    const { text, rows } = await as('auditor');
    expect(text).toContain('Problem: pve3/local (node-unreachable)');
    expect(text).toContain('pbs-offsite (unreachable)');
    expect((await as('auditor', { vmid: 131, fields: ['backups', 'vmid'] })).rows).toEqual([{ backups: '', vmid: '131' }]);
    expect(rows.find((r) => r['vmid'] === '130')?.['issues']).toMatchInlineSnapshot(
      `"no job can back it up while pve3 is offline"`,
    );
  });

  test("a guest is unreachable, not stale, if its job's target storage does not respond", async () => {
    const other = await openHarness({ release, authDelayMs: 1 });
    try {
      other.demo.faults.add({ kind: 'status-500', match: /\/storage\/pbs-main\/prunebackups/ });
      const { text } = await other.call('check_backup_coverage', { vmid: 122 });
      expect(guestsOf(text)[0]).toMatchObject({
        state: 'unreachable',
        issues: expect.stringMatching(/^backup storage pbs-main can't be read from pve2/),
      });
      expect(text).toContain('Problem:');
    } finally {
      await other.close();
    }
  });

  test('filters by state, node, pool and guest, and accepts max_age=', async () => {
    expect(new Set((await as('auditor', { state: 'stale' })).rows.map((r) => r['state']))).toEqual(new Set(['stale']));
    expect(new Set((await as('auditor', { node: 'pve2' })).rows.map((r) => r['node']))).toEqual(new Set(['pve2']));
    expect((await as('auditor', { pool: 'prod' })).rows.length).toBeGreaterThan(3);
    expect((await as('auditor', { vmid: 100, max_age: '1h' })).rows).toMatchObject([{ vmid: '100', state: 'stale' }]);
    const templates = (await as('auditor', { state: 'template' })).rows;
    expect(templates).toHaveLength(3);
  });

  test.each([
    [{ max_age: 'soon' }, 'is not an age'],
    [{ node: 'pvee1' }, 'Did you mean pve1?'],
    [{ vmid: 99_999 }, 'There is no guest 99999'],
    [{ state: 'bad' }, 'state'],
  ])('%j is rejected', async (args, said) => {
    const { text, isError } = await as('auditor', args);
    expect(isError).toBe(true);
    expect(text).toContain(said);
  });

  test('sends one request per job, per storage, and per guest on a backup server', async () => {
    const before = h.demo.requests.length;
    const fresh = await openHarness({ demo: h.demo });
    const { stats } = await fresh.call('check_backup_coverage');
    await fresh.close();
    const asked = h.demo.requests.slice(before).map((r) => r.path);
    const world = worldOf(h.demo);
    expect(asked.filter((p) => p.includes('/included_volumes'))).toHaveLength(world.backupJobs.filter((j) => j.enabled).length);
    expect(asked.filter((p) => p.includes('pbs-main') && !p.endsWith('/rrddata'))).toHaveLength(
      [...world.guests.values()].filter((g) => !g.template).length,
    );
    // 32 requests go to the backup server. The rest read the jobs and their volumes, the inventory, storage definitions, six backup
    // storages, privileges, each node's status and backup tasks and the last twelve task logs.
    // Up to 30 more find out when guests were created and how large their excluded volumes are.
    // Only the node of a container with mount points is asked for its defaults.
    expect(asked.filter((p) => p.includes('/vzdump/defaults'))).toHaveLength(1);
    // The targets' alarms take six more. Passed-through devices take six VMs' configurations, a PCI list, and two for mappings.
    // The nodes' time zone takes one.
    expect(stats.requests - 32).toBeLessThanOrEqual(40 + 30 + 1 + 6 + 9 + 1);
    expect(asked.every((p) => !p.startsWith('/nodes/pve3'))).toBe(true);
  });

  test('state=no-job agrees with the unfiltered answer, but reads only the jobs', async () => {
    const { rows } = await as('auditor');
    const before = h.demo.requests.length;
    const alone = await as('auditor', { state: 'no-job' });
    expect(alone.text.split('\n')[0]).toMatch(/^8 of \d+ guests are in no enabled backup job: 102, /);
    const inNone = rows.flatMap(({ vmid, state }) => (state === 'no-job' ? [vmid] : []));
    expect(alone.rows.map(({ vmid }) => vmid)).toEqual(inNone.sort());
    const asked = h.demo.requests.slice(before).map(({ path }) => path);
    expect(asked.filter((path) => !path.startsWith('/access/'))).toEqual(['/cluster/resources', '/cluster/backup']);
  });

  test('paginates many guests by vmid if backup servers must be queried per guest', async () => {
    const big = await openHarness({ release, nodes: 5, guests: 200 });
    try {
      const seen: string[] = [];
      const totals = new Set<string>();
      const states: (string | undefined)[] = [];
      let cursor: string | undefined;
      let pages = 0;
      do {
        const before = big.demo.requests.length;
        const { text } = await big.call(
          'check_backup_coverage',
          { ...(cursor === undefined ? {} : { cursor }) },
          { maxChars: 40_000 },
        );
        expect(
          big.demo.requests.slice(before).filter((r) => r.path.includes('/prunebackups') && r.query['vmid'] !== undefined).length,
        ).toBeLessThanOrEqual(120);
        seen.push(...guestsOf(text).map((r) => r['vmid'] ?? ''));
        cursor = cursorOf(text);
        const [, all, withoutJob] = /^On this page.* (\d+) guests in all, (\d+) in no enabled backup job/s.exec(text) ?? [];
        totals.add(`${all} ${withoutJob}`);
        states.push(...guestsOf(text).map((r) => r['state']));
        if (cursor !== undefined) expect(text).toContain('more to read');
        pages += 1;
      } while (cursor !== undefined && pages < 20);
      const real = [...worldOf(big.demo).guests.values()].filter((g) => !g.template).map((g) => String(g.vmid));
      expect(seen).toEqual(real);
      expect([...totals]).toEqual([`${real.length} ${states.filter((state) => state === 'no-job').length}`]);
      expect(pages).toBeGreaterThan(2);
    } finally {
      await big.close();
    }
  });

  test('with a slow backup server, returns what was read in time, and a cursor for the rest', async () => {
    const other = await openHarness({ release });
    try {
      other.demo.faults.add({ kind: 'slow', match: /\/storage\/pbs-main\/prunebackups/, delayMs: 400 });
      const seen: string[] = [];
      let cursor: string | undefined;
      let pages = 0;
      do {
        const args = cursor === undefined ? {} : { cursor };
        // Use structured output: on a page with no guests, the only text table would be the orphaned backups.
        const { text } = await other.call('check_backup_coverage', args, { budgetMs: 1_600, form: 'structured' });
        const page: { summary: string; guests?: { vmid: number }[]; cursor?: string } = JSON.parse(text);
        expect(page.summary).toContain('On this page');
        seen.push(...(page.guests ?? []).map((r) => String(r.vmid)));
        cursor = page.cursor;
        pages += 1;
      } while (cursor !== undefined && pages < 12);
      expect(pages).toBeGreaterThan(1);
      expect(seen).toEqual([...worldOf(other.demo).guests.values()].filter((g) => !g.template).map((g) => String(g.vmid)));
    } finally {
      await other.close();
    }
  });

  test('with the backup privileges, a large cluster needs only one page and few requests', async () => {
    const big = await openHarness({ nodes: 5, guests: 500, role: 'full' });
    try {
      const { stats, text } = await big.call('check_backup_coverage');
      const logs = big.demo.requests.filter(({ path }) => path.endsWith('/log')).length;
      // Each node has nine runs a night, and guests that last night's runs missed, whose older backups' logs are read too.
      expect(logs).toBeLessThanOrEqual(5 * 28);
      // Seventeen requests are for the targets' alarms, and three for the class of a passed-through device.
      expect(stats.requests - logs).toBeLessThanOrEqual(48 + 17 + 3 + MAX_LOOKUPS);
      expect(text.length).toBeLessThanOrEqual(10_000);
      expect(headlineOf(text)).toMatch(/^\d+ of \d+ guests/);
      for (const canary of big.demo.canaries) expect(text).not.toContain(canary);
    } finally {
      await big.close();
    }
  });

  test('the structured output has typed values', async () => {
    const { structured } = await h.call('check_backup_coverage', { vmid: 100 }, { form: 'structured' });
    expect(structured).toMatchObject({ guests: [{ vmid: 100, state: 'incomplete', max_age_s: 129_600, excluded: ['scsi1'] }] });
  });
});

test("a job without a storage is checked against its node's default storage", async () => {
  const h = await openHarness({ release });
  const serve = (match: RegExp, data: unknown) =>
    h.demo.faults.add({ kind: 'changed', match, change: () => ({ body: JSON.stringify({ data }) }) });
  serve(/\/cluster\/backup$/, [{ id: 'plain', vmid: '113', schedule: '02:00', enabled: 1 }]);
  serve(/\/vzdump\/defaults$/, { storage: 'nas-backup' });
  expect((await h.call('list_backup_jobs')).text).toContain('default (nas-backup)');
  expect((await h.call('check_backup_coverage', { vmid: 113 })).text).toContain('has only an old backup');
  expect((await h.call('check_health', { check: ['B09'] })).text).toMatch(/PVE-B09\t.*113/);
  await h.close();
});
