import { describe, expect, test } from 'vitest';
import { backup, D, type Given, guest, H, job, judge, NOW, place } from '../../../test/support/backup-facts.ts';
import { task } from '../../../test/support/health-facts.ts';
import type { Backup } from '../../pve/storage/read-backups.ts';
import { allowedAge } from '../../util/time/schedule.ts';
import { whyUnusable } from './backup-flaws.ts';
import { coverageRank } from './coverage-issues.ts';
import type { GuestResult } from './history/history.ts';
import type { LeftOut } from './left-out.ts';
import { NO_SERVER_BACKUPS } from './read-coverage.ts';

const lacking = (loss: LeftOut['loss']) => {
  const volumes = [{ key: 'scsi1' }];
  return { backups: [backup(H)], leftOut: new Map([[100, { volumes, data: loss === 'nothing' ? [] : volumes, loss }]]) };
};

/** A backup run for the guest, `ago` seconds ago. */
const run = (ago: number, more: Partial<GuestResult> = {}): GuestResult => ({
  task: task('vzdump'),
  time: NOW - ago,
  ok: true,
  why: undefined,
  storage: 'nas',
  ...more,
});

test.each<[string, readonly GuestResult[], readonly Backup[], readonly RegExp[]]>([
  ['the last backup exists', [run(5 * H)], [backup(4 * H)], []],
  ['the last backup was deleted', [run(5 * H)], [backup(30 * H)], [/^the successful backup from 2033-.*Z has been deleted$/]],
  [
    "the last backup's storage is unreachable",
    [run(5 * H, { storage: 'usb' })],
    [],
    [/^there may be a backup on a storage that couldn't/],
  ],
  [
    "the last backup's storage is unknown",
    [run(5 * H, { storage: undefined })],
    [],
    [/^there may be a backup on a storage that couldn't/],
  ],
  ['the last run failed', [run(H, { ok: false, why: 'full' }), run(30 * H)], [backup(30 * H)], [/^last run failed: full$/]],
])('reports the expected issues if %s', (_, runs, backups, issues) => {
  const reported = judge({ backups, runs: new Map([[100, runs]]) }).issues;
  expect(reported).toHaveLength(issues.length);
  for (const [index, issue] of issues.entries()) expect(reported[index]).toMatch(issue);
});

test("a new guest whose storage is away has its runs, and isn't said to wait for its first backup", () => {
  const given = { jobs: [job({ storage: 'usb' })], creationTimes: new Map([[100, NOW - 2 * H]]) };
  const failed = [60, 600].map((ago) => run(ago, { ok: false, why: 'away' }));
  const runs = new Map([[100, [...failed, run(H, { storage: 'usb' })]]]);
  expect(judge({ ...given, runs }).issues.slice(1)).toEqual([
    'last 2 runs failed: away',
    expect.stringMatching(/backed it up .* usb$/),
  ]);
  expect(judge(given).issues.slice(1)).toEqual([expect.stringContaining("isn't overdue")]);
});

const weekly = { schedule: 'sun 01:00' };
const monthly = { id: 'monthly', schedule: '*-01 01:00' };

describe('state', () => {
  test.each<[string, Given, number | undefined, string]>([
    ['recent enough for a daily job', { backups: [backup(35 * H)] }, undefined, 'covered'],
    ['too old for a daily job', { backups: [backup(37 * H)] }, undefined, 'stale'],
    ['recent enough for a weekly job', { jobs: [job(weekly)], backups: [backup(7.5 * D)] }, undefined, 'covered'],
    ['too old for a weekly job', { jobs: [job(weekly)], backups: [backup(8.5 * D)] }, undefined, 'stale'],
    ['the most frequent job sets the age limit', { jobs: [job(weekly), job()], backups: [backup(3 * D)] }, undefined, 'stale'],
    [
      'recent enough for an unknown schedule',
      { jobs: [job({ schedule: 'now and then' })], backups: [backup(7 * D)] },
      undefined,
      'covered',
    ],
    ['within the requested maximum age', { backups: [backup(37 * H)] }, 2 * D, 'covered'],
    ['older than the requested maximum age', { backups: [backup(3 * H)] }, 2 * H, 'stale'],
    ['no backup', {}, undefined, 'no-usable-backup-found'],
    ['no job', { jobs: [], backups: [backup(H)] }, undefined, 'no-job'],
    ['a disabled job does not count', { jobs: [job({ enabled: false })], backups: [backup(H)] }, undefined, 'no-job'],
    ['hidden jobs', { jobs: undefined, backups: [backup(H)] }, undefined, 'hidden'],
    ['hidden jobs, recent enough for max_age', { jobs: undefined, backups: [backup(H)] }, 2 * H, 'covered'],
    ['hidden jobs, too old for max_age', { jobs: undefined, backups: [backup(95 * D)] }, 2 * H, 'stale'],
    ['hidden jobs and no visible backup', { jobs: undefined }, 2 * H, 'hidden'],
    ['a hidden target', { jobs: [job({ storage: 'far' })] }, undefined, 'hidden'],
    ['a target that is not responding', { jobs: [job({ storage: 'usb' })], backups: [backup(9 * D)] }, undefined, 'unreachable'],
    [
      'a hidden target, but a fresh backup elsewhere',
      { jobs: [job({ storage: 'far' })], backups: [backup(H)] },
      undefined,
      'covered',
    ],
    ['a target that does not exist', { jobs: [job({ storage: 'gone' })] }, undefined, 'no-usable-backup-found'],
    ['a disabled target', { jobs: [job({ storage: 'off' })], backups: [backup(9 * D)] }, undefined, 'stale'],
    ['a target that may be hidden', { jobs: [job({ storage: 'gone' })], allStorages: false }, undefined, 'hidden'],
    [
      'a backup server that was not queried for the guest',
      { jobs: [job({ storage: 'pbs' })], places: [place('pbs', 'guests')], server: NO_SERVER_BACKUPS },
      undefined,
      'hidden',
    ],
    [
      'a backup server that was queried for the guest',
      { jobs: [job({ storage: 'pbs' })], places: [place('pbs', 'guests')] },
      undefined,
      'no-usable-backup-found',
    ],
    [
      'a backup that failed verification does not count',
      { backups: [backup(H, { verification: 'failed' }), backup(9 * D)] },
      undefined,
      'stale',
    ],
    ['an empty archive does not count', { backups: [backup(H, { size: 161 })] }, undefined, 'no-usable-backup-found'],
    [
      'a backup whose size is hidden counts as good',
      { backups: [backup(H, { size: undefined, source: 'dry-run' })] },
      undefined,
      'covered',
    ],
    ['a template', { of: guest({ template: true }), jobs: [] }, undefined, 'template'],
  ])('%s', (_what, facts, maxAge, state) => {
    expect(judge(facts, maxAge).state).toBe(state);
  });

  test("one job's unplugged disk does not mask another job's failure", () => {
    const jobs = [job(), job({ ...monthly, storage: 'usb' })];
    expect(judge({ jobs, backups: [backup(9 * D)] })).toMatchObject({ state: 'stale', allowed: 36 * H });
    expect(judge({ jobs })).toMatchObject({ state: 'no-usable-backup-found' });
    // A storage that the token can't see affects the result only if a backup to that storage is due.
    expect(judge({ jobs: [job(), job({ ...monthly, storage: 'far' })], backups: [backup(9 * D)] }).state).toBe('stale');
    expect(judge({ jobs: [job(monthly), job({ storage: 'far' })], backups: [backup(40 * D)] }).state).toBe('hidden');
    // The result is `unreachable`, not `stale`: the nightly job's storage can't be checked, and the monthly job isn't overdue.
    const away = [job({ storage: 'usb' }), job(monthly)];
    expect(judge({ jobs: away, backups: [backup(9 * D)] })).toMatchObject({ state: 'unreachable', allowed: 36 * H });
  });

  test('a manual backup does not make up for stale scheduled backups, but counts if there are none', () => {
    const jobs = [job({ storage: 'nas' })];
    const byHand = backup(H, { storage: 'local' });
    expect(judge({ jobs, backups: [byHand, backup(9 * D)] })).toMatchObject({
      state: 'stale',
      usableCopies: [byHand, { storage: 'nas' }],
      issues: ['the last scheduled backup is 9 d old'],
    });
    expect(judge({ jobs, backups: [byHand] }).state).toBe('covered');
    expect(judge({ jobs, backups: [byHand, backup(9 * D)] }, 2 * H).state).toBe('covered');
  });

  test('a backup is not reported as missing if it may be on a server that was not queried', () => {
    const blind = { places: [place('pbs', 'guests')], server: NO_SERVER_BACKUPS };
    expect(judge(blind).state).toBe('hidden');
    expect(judge({ ...blind, backups: [backup(9 * D)] }).state).toBe('stale');
  });

  test("a job without a storage writes to the node's default storage", () => {
    const bare = job({ storage: undefined, defaults: new Map([['pve1', 'nas']]) });
    expect(judge({ jobs: [bare], backups: [backup(9 * D)] }).state).toBe('stale');
    expect(judge({ jobs: [bare] }).state).toBe('no-usable-backup-found');
    const unknownDefault = judge({ jobs: [{ ...bare, defaults: new Map() }] });
    expect(unknownDefault).toMatchObject({ state: 'hidden', issues: ['backups on the default storage of pve1 not visible'] });
  });

  test('a guest whose pool is hidden may be covered by a pool-based job', () => {
    const jobs = [job({ selection: { kind: 'pool', pool: 'prod', hidden: true } })];
    expect(judge({ jobs }).state).toBe('hidden');
    expect(judge({ jobs, of: guest({ pool: 'prod' }) }).state).toBe('no-usable-backup-found');
    expect(judge({ jobs, of: guest({ pool: 'dev' }) }).state).toBe('no-job');
  });
});

describe('details', () => {
  test('reports every bad backup, and uses the last good one', () => {
    const bad = { verification: 'failed' };
    const c = judge({
      backups: [
        backup(H, { size: 161, storage: 'dir' }),
        backup(2 * H, { ...bad, storage: 'pbs' }),
        backup(5 * H),
        backup(D, { ...bad, storage: 'pbs' }),
      ],
    });
    expect(c.issues).toMatchInlineSnapshot(`
      [
        "newest backup is unusable: only 161 bytes (dir, 2033-05-18T02:33Z)",
        "2 older backups are unusable: failed verification (pbs, 2033-05-18T01:33Z)",
      ]
    `);
    expect(c).toMatchObject({ state: 'covered', copies: { length: 4 }, usableCopies: [{ time: NOW - 5 * H }] });
  });

  test('knows whether every storage that may hold a backup was read', () => {
    expect(judge({}).isAllRead).toBe(false);
    const read = { everywhere: { backups: [], places: [place('nas'), place('usb', 'unreachable', 'pve2')] } };
    expect(judge(read).isAllRead).toBe(true);
    expect(judge({ ...read, allStorages: false }).isAllRead).toBe(false);
    expect(judge({ ...read, server: { ...NO_SERVER_BACKUPS, failed: new Map([[100, ['pbs']]]) } }).isAllRead).toBe(false);
  });

  test('missing, disabled and hidden job targets are reported once each, and so is an offline node', () => {
    const jobs = ['off', 'gone', 'gone', 'far'].map((storage, i) => job({ id: String(i), storage }));
    expect(judge({ jobs, nodes: [] }).issues).toMatchInlineSnapshot(`
      [
        "backup storage off is disabled",
        "backup storage gone does not exist",
        "backups on far not visible: needs Datastore.Audit on /storage/far",
        "no job can back it up while pve1 is offline",
      ]
    `);
  });

  test.each([
    ['nothing', 'covered', 'fresh'],
    ['some', 'incomplete', 'fresh'],
    // Only a log would show that the disks were excluded already when the backup was made.
    ['all', 'incomplete', 'unseen'],
  ] as const)('a fresh backup that lacks %s of the data is %s', (loss, state, restorable) => {
    const c = judge(lacking(loss));
    expect([c.state, c.restorable, c.issues.length]).toEqual([state, restorable, loss === 'nothing' ? 0 : 1]);
  });

  test("last night's backup doesn't cover a guest that was created since", () => {
    const c = judge({
      backups: [backup(10 * H)],
      creationTimes: new Map([[100, NOW - 2 * H]]),
      runs: new Map([[100, [run(10 * H)]]]),
    });
    expect(c).toMatchObject({ state: 'no-usable-backup-found', others: [{}], newFor: 2 * H, vanished: undefined });
    expect(judge({ creationTimes: new Map([[100, NOW - 2 * D]]) }).newFor).toBeUndefined();
  });

  test("if a guest's creation time timed out, only a backup since its start covers it", () => {
    const of = guest({ uptime: 5 * H });
    const undated = new Map([[100, NOW - of.uptime]]);
    expect([H, 10 * H].map((age) => judge({ of, undated, backups: [backup(age)] }).state)).toEqual(['covered', 'hidden']);
  });

  test('a guest in no job is not called restorable from a backup that names another guest', () => {
    const noted = (notes: string) => judge({ of: guest({ name: 'dns' }), jobs: [], backups: [backup(H, { notes })] }).restorable;
    expect([noted('wiki'), noted('dns')]).toEqual(['unseen', 'fresh']);
  });

  test("one job's backups don't hide that another job makes none", () => {
    const two = { jobs: [job(), job({ ...weekly, id: 'away', storage: 'away' })], places: [place('away')] };
    const late = (age: number) => judge({ ...two, backups: [backup(H), backup(age, { storage: 'away' })] });
    expect(late(40 * D)).toMatchObject({ state: 'covered', lateJobs: [{ storage: 'away', age: 40 * D }] });
    expect(late(6 * D).lateJobs).toEqual([]);
  });

  test('an older backup that the cluster lists as verified is in doubt after a later failure', () => {
    const task = (age: number) => `UPID:pbs:00000001:00000001:00000001:${(NOW - age).toString(16)}:verify:main:root@pam:`;
    const withOlder = (verifiedAgo: number) =>
      judge({
        backups: [
          backup(3 * H, { verification: 'failed', verifyTask: task(2 * H) }),
          backup(D, { verification: 'ok', verifyTask: task(verifiedAgo) }),
        ],
      }).state;
    expect([withOlder(20 * H), withOlder(H)]).toEqual(['doubtful', 'covered']);
  });

  test('a backup dated in the future does not keep a guest covered', () => {
    expect(judge({ backups: [backup(-200 * D), backup(20 * D)] }).state).toBe('stale');
    expect(judge({ backups: [backup(-2 * H)] }).state).toBe('covered');
  });

  test('an unfinished backup is a flaw unless it is being written', () => {
    const backups = [backup(300, { unfinished: true, size: 1 }), backup(D)];
    expect(judge({ backups })).toMatchObject({ flaws: { length: 1 }, age: D });
    expect(judge({ backups, of: guest({ lock: 'backup' }) })).toMatchObject({ flaws: [], age: D });
  });

  test('a backup that is a fraction of the one before is reported, but still counts', () => {
    const sized = (size: number) => judge({ backups: [backup(H, { size }), backup(D, { size: 4e10 })] });
    expect(sized(3e8)).toMatchObject({ flaws: { length: 1 }, age: H });
    expect(sized(2e10).flaws).toEqual([]);
  });

  test("names the paths that all of a container's jobs skip, other than scratch space", () => {
    const of = guest({ type: 'lxc' });
    const skipping = job({ excludedPaths: ['/srv', '/var/cache/*', '*.log'] });
    expect(judge({ of, jobs: [skipping] }).skippedPaths).toEqual(['/srv']);
    expect(judge({ of, jobs: [skipping, job()] }).skippedPaths).toEqual([]);
    expect(judge({ jobs: [skipping] }).skippedPaths).toEqual([]);
  });

  test('guests are ranked from worst to best', () => {
    const order = [
      judge({ jobs: [] }),
      judge({}),
      judge({ jobs: [], backups: [backup(H)] }),
      judge({ backups: [backup(9 * D)] }),
      judge(lacking('some')),
      judge({ jobs: [job({ storage: 'usb' })] }),
      judge({ jobs: undefined }),
      judge(lacking('nothing')),
      judge({ backups: [backup(H)] }),
      judge({ of: guest({ template: true }) }),
    ].map(coverageRank);
    expect(order.slice(2)).toEqual([...order.slice(2)].sort((a, b) => a - b));
    expect(Math.max(order[0] ?? 0, order[1] ?? 0)).toBeLessThan(order[2] ?? 0);
  });
});

test("allows a backup to be late by half its job's interval, clamped to between 2 h and a day", () => {
  expect(allowedAge({ schedule: '02:00' })).toBe(36 * H);
  expect(allowedAge({ schedule: 'hourly' })).toBe(3 * H);
  expect(allowedAge({ schedule: 'sat 03:30' })).toBe(8 * D);
  expect(allowedAge({ schedule: undefined })).toBe(8 * D);
});

test('a backup is bad if it failed verification or is too small', () => {
  expect(whyUnusable(backup(1), NOW)).toBeUndefined();
  expect(whyUnusable(backup(1, { verification: 'none' }), NOW)).toBeUndefined();
  expect(whyUnusable(backup(1, { verification: 'failed' }), NOW)).toBe('failed verification');
  expect(whyUnusable(backup(1, { type: 'qemu', size: 2_000 }), NOW)).toBeUndefined();
  expect(whyUnusable(backup(1, { type: 'lxc', size: 2_000 }), NOW)).toBe('only 2000 bytes');
});
