import { serverTask } from 'fake-proxmox/pbs/tasks.ts';
import type { ServerDatastore, ServerGroup, ServerOptions, ServerSnapshot, ServerWorld } from 'fake-proxmox/pbs/types.ts';
import { createLocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { assert, describe, expect, test } from 'vitest';
import { dataOf, findingsIn, groupIn, WHOLE } from '../../../test/recorded/pbs/answers.ts';
import { openHarness } from '../../../test/support/harness.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';

/** A Monday, at noon. */
const NOW = Date.UTC(2026, 10, 30, 12) / 1000;
const demo = await createLocalCluster({ guests: 2, now: NOW * 1000, frozenClock: true });
const OWNER = 'pve@pbs!bulk';

const snapshot = (age: number, more: Partial<ServerSnapshot> = {}): ServerSnapshot => ({
  time: NOW - age,
  size: 1e9,
  archives: ['drive-scsi0.img.fidx'],
  cryptMode: 'none',
  verification: { state: 'ok', upid: serverTask('verificationjob', 'bulk:daily', NOW - age + HOUR).upid },
  ...more,
});
const nightly = (...days: number[]) => days.map((day) => snapshot(day * DAY + 10 * HOUR));
const group = (snapshots: ServerSnapshot[], owner = OWNER): ServerGroup => ({ type: 'vm', id: '100', owner, snapshots });

/** Asks a server that is in order, apart from what `change` does. Its one group is vm/100 in the datastore `bulk`. */
async function askWith(change: (world: ServerWorld, own: ServerGroup) => unknown, options: ServerOptions = {}) {
  const harness = await openHarness({ demo, backupServer: { ...options, timeoutMs: 300 } });
  const { world } = harness.backupServer();
  const own = group(nightly(0, 1, 2, 3));
  for (const store of world.datastores) store.namespaces = new Map([['', [own]]]);
  change(world, own);
  const briefing = dataOf(await harness.call('get_backup_server', {}, WHOLE));
  const list = dataOf(await harness.call('list_backup_snapshots', {}, WHOLE));
  await harness.close();
  const graded = briefing.findings.map(({ severity, id, on }) => `${severity} ${id} ${on}`);
  return { briefing, graded, found: [...findingsIn(briefing).keys()], own: groupIn(list, 'bulk vm/100'), list };
}

/** Adds the datastore `copy` with these groups, and a nightly job that syncs to it. */
function withCopy(world: ServerWorld, groups: ServerGroup[], config: object = {}, lastRun = 8 * HOUR): void {
  const gc = { schedule: 'daily', last: serverTask('garbage_collection', 'copy', NOW - HOUR) };
  world.datastores.push({ name: 'copy', namespaces: new Map([['', groups]]), total: 1e12, used: 1e9, growthPerDay: 0, gc });
  world.jobs.push(
    { kind: 'verify', config: { id: 'check', store: 'copy' }, schedule: 'daily' },
    {
      kind: 'sync',
      config: { id: 'copy', store: 'copy', 'remote-store': 'bulk', 'max-depth': 0, ...config },
      schedule: '04:00',
      last: serverTask('syncjob', '-:bulk:copy::copy', NOW - lastRun),
      nextRun: NOW - lastRun + DAY,
    },
  );
}

test.each(['3.1', '3.4', '4.2'] as const)(
  'a server of release %s that is in order has no findings and no gaps',
  async (release) => {
    const { briefing, own } = await askWith(() => undefined, { release });
    expect(briefing).toMatchObject({ findings: [], coverage: 'complete', datastores: [{ gc: 'ok', dedup: expect.any(Number) }] });
    expect(own).toMatchObject({ state: 'ok', usable_verified: 'ok', second_copy: 'none' });
  },
);

test.each<[string, number[], string]>([
  ['nightly, one night missed', [1, 2, 3, 4], 'ok'],
  ['nightly, two nights missed', [2, 3, 4, 5], 'stale'],
  ['on weekdays, after a weekend', [3, 4, 5, 6, 7, 10, 11], 'ok'],
  ['weekly, with one more made by hand', [6, 6.1, 13, 20], 'ok'],
  ['weekly, one week missed', [13, 20, 27], 'stale'],
  ['by hand, three in one afternoon', [4, 4.1, 4.2], 'ok'],
  ['monthly', [31, 62, 92], 'ok'],
  ['from Wednesday to Friday, after a weekend', [3, 4, 5], 'ok'],
  ['nightly until Friday, also last weekend', [3, 4, 5, 6, 7, 8, 9], 'stale'],
  ['nightly until Thursday', [4, 5, 6], 'stale'],
  ['nightly until six weeks ago', [42, 43, 44], 'dormant'],
])('backups that came %s: %j days ago is %s', async (_, days, state) => {
  const { own } = await askWith((__, one) => Object.assign(one, { snapshots: nightly(...days) }));
  expect(own.state).toBe(state);
});

describe('an unfinished snapshot', () => {
  const unfinished = () => snapshot(HOUR, { size: undefined, verification: undefined });

  test.each(['3.4', '4.2'] as const)('is not the last backup, although the groups of release %s may say so', async (release) => {
    const { found, own } = await askWith((_, one) => one.snapshots.push(unfinished()), { release });
    expect([found, own.state, own.last_usable]).toEqual([['PBS-B01 bulk vm/100'], 'unfinished', '2026-11-30T02:00:00Z']);
  });

  test('is no trouble while its task runs', async () => {
    const { found, own } = await askWith((world, one) => {
      one.snapshots.push(unfinished());
      world.tasks.push(serverTask('backup', 'bulk:vm/100', NOW - HOUR + 2, { status: null, user: OWNER }));
    });
    expect([found, own.state]).toEqual([[], 'ok']);
  });
});

test('a failed backup that left no snapshot is found until one succeeds', async () => {
  const failed = (age: number) => (world: ServerWorld) =>
    world.tasks.push(serverTask('backup', 'bulk:vm/100', NOW - age, { status: 'No space left on device', user: OWNER }));
  expect((await askWith(failed(HOUR))).found).toEqual(['PBS-B01 bulk vm/100']);
  expect((await askWith(failed(DAY))).found).toEqual([]);
});

test('a backup that broke off right after a good one has its own reason', async () => {
  const { briefing } = await askWith((world, one) => {
    const time = NOW - 10 * HOUR + 60;
    one.snapshots.push(snapshot(NOW - time, { size: undefined, verification: undefined }));
    world.tasks.push(serverTask('backup', 'bulk:vm/100', time, { status: 'Connection refused', user: OWNER }));
  });
  expect(briefing.findings[0].evidence).toContain('Connection refused');
});

test.each([
  [2, 'info'],
  [9, 'warning'],
])('a first backup that has been running for %i days is a %s', async (days, severity) => {
  const { graded } = await askWith((world, one) => {
    one.snapshots = [snapshot(days * DAY, { size: undefined, verification: undefined })];
    world.tasks.push(serverTask('backup', 'bulk:vm/100', NOW - days * DAY, { status: null, user: OWNER }));
  });
  expect(graded).toEqual([`${severity} PBS-B01 bulk vm/100`]);
});

test.each([
  [2, 'warning'],
  [9, 'info'],
])('two old backups, where a prune job keeps %i, are a %s', async (keep, severity) => {
  const { graded } = await askWith((world, one) => {
    one.snapshots = nightly(10, 11);
    world.jobs.push({ kind: 'prune', config: { id: 'daily', store: 'bulk', 'keep-last': keep }, schedule: 'daily' });
  });
  expect(graded).toEqual([`${severity} PBS-B02 bulk vm/100`]);
});

describe('a second copy', () => {
  const copy = (...days: number[]) => group(nightly(...days), 'root@pam');
  function byHand(world: ServerWorld, daysAgo: number): void {
    withCopy(world, [copy(daysAgo)], {}, daysAgo * DAY);
    Object.assign(world.jobs.at(-1) ?? {}, { schedule: undefined });
  }

  test.each<[string, (world: ServerWorld) => void, string, string[]]>([
    ['that lacks only last night is current', (world) => withCopy(world, [copy(1, 2)]), 'yes', []],
    ['that a green job leaves behind is found', (world) => withCopy(world, [copy(3)]), 'behind', ['PBS-S04 sync job copy']],
    [
      'is behind if its job stopped starting',
      (world) => withCopy(world, [copy(3)], {}, 3 * DAY),
      'behind',
      ['PBS-S02 sync job copy'],
    ],
    ['that was made by hand last week is current', (world) => byHand(world, 5), 'yes', []],
    ['that was made by hand two weeks ago is found', (world) => byHand(world, 14), 'behind', ['PBS-S04 sync job copy']],
    [
      'is skipped, not overdue, if the job takes only encrypted backups',
      (world) => withCopy(world, [], { 'encrypted-only': true }),
      'none',
      ['PBS-S03 sync job copy'],
    ],
    [
      'is not a namesake that a client backs up there',
      (world) => withCopy(world, [group(nightly(0, 1), 'lab@pbs')]),
      'unseen',
      [],
    ],
    [
      'is not a namesake that another job brings there',
      (world) => {
        withCopy(world, [copy(0, 1)]);
        world.remotes.push({ name: 'lab', host: 'lab.example' });
        world.jobs.push({ kind: 'sync', config: { id: 'lab', store: 'copy', remote: 'lab', 'remote-store': 'lab' } });
      },
      'unseen',
      [],
    ],
  ])('%s', async (_, change, verdict, findings) => {
    const { found, own } = await askWith(change);
    expect([own.second_copy, found]).toEqual([verdict, findings]);
  });
});

test('a job that fell due while the server was off is not stuck right after the start', async () => {
  const overdue = (age: number) => (world: ServerWorld) =>
    world.jobs.push({
      kind: 'prune',
      config: { id: 'daily', store: 'bulk', 'keep-last': 9 },
      schedule: 'daily',
      nextRun: NOW - age,
    });
  const after = (uptime: number) => (world: ServerWorld) => {
    overdue(12 * HOUR)(world);
    world.uptime = uptime;
  };
  expect((await askWith(after(40))).found).toEqual([]);
  expect((await askWith(after(HOUR))).found).toEqual(['PBS-S02 prune job daily']);
});

test('a garbage collection that has never succeeded is found through its task', async () => {
  const { found, briefing } = await askWith((world) => {
    for (const store of world.datastores) store.gc.last = undefined;
    world.tasks.push(
      serverTask('garbage_collection', 'bulk', NOW - HOUR, { status: 'unexpected error on datastore traversal: EIO' }),
    );
  });
  expect([found, briefing.datastores[0].gc]).toEqual([['PBS-S01 garbage collection of bulk'], 'failed']);
});

test.each([
  ['hangs', 'unknown', 1],
  ['gone', 'error', 1],
  ['unplugged', 'unplugged', 0],
] as const)('a datastore that is in trouble (%s) costs only its own part', async (trouble, state, problems) => {
  const { briefing, own } = await askWith((world) => {
    withCopy(world, []);
    Object.assign(world.datastores[1] ?? {}, { trouble });
  });
  expect(briefing.datastores).toMatchObject([{ state: 'available', used_pct: expect.any(Number), gc: 'ok' }, { state }]);
  expect(briefing.problems.map(({ where }) => where)).toEqual(Array(problems).fill([{ server: 'pbs', datastore: 'copy' }]));
  expect(own).toMatchObject({ state: 'ok', second_copy: 'unseen' });
});

function firstStore({ datastores: [store] }: ServerWorld): ServerDatastore {
  assert(store);
  return store;
}

describe('after a failed verification', () => {
  const failedAt = (age: number) =>
    ({ state: 'failed', upid: serverTask('verificationjob', 'bulk:daily', NOW - age).upid }) as const;

  test('an earlier ok in the group is in doubt', async () => {
    const { own, graded } = await askWith((_, one) => Object.assign(one.snapshots[0] ?? {}, { verification: failedAt(HOUR) }));
    expect([own.state, own.usable_verified, graded]).toEqual(['failed', 'doubtful', ['critical PBS-V01 bulk vm/100']]);
  });

  test.each([
    [2, 'warning'],
    [40, 'info'],
  ])('%i days ago, a later ok counts, and the finding is a %s', async (days, severity) => {
    const { own, graded } = await askWith((_, one) =>
      one.snapshots.push(snapshot(days * DAY + HOUR, { verification: failedAt(days * DAY) })),
    );
    expect([own.usable_verified, graded]).toEqual(['ok', [`${severity} PBS-V01 bulk vm/100`]]);
  });
});

describe("a datastore with the dialog's defaults", () => {
  /** Its first backups filled it to 12% on its first night. */
  const installed = (days: number) => (world: ServerWorld, own: ServerGroup) => {
    const store = firstStore(world);
    const history = [0, 0.02, 0.06, 0.1, ...Array(days * 48).fill(0.12)];
    Object.assign(store, { used: store.total * 0.12, growthPerDay: store.total * 0.5, history });
    own.snapshots = [0, 1, 2].map((day) => snapshot(day * DAY + 10 * HOUR, { verification: undefined }));
    world.jobs.push({ kind: 'prune', config: { id: 'default', store: 'bulk' }, schedule: 'daily', nextRun: NOW - 2 * DAY });
  };

  test.each([0, 4])('raises no alarm after %i days', async (days) => {
    const { graded, briefing } = await askWith(installed(days));
    expect(graded).toEqual(['info PBS-V03 bulk']);
    expect([briefing.jobs[0].state, briefing.datastores[0].full_in_s]).toEqual(['idle', undefined]);
  });

  test('is warned after a week that nothing verifies it', async () => {
    expect((await askWith(installed(8))).graded).toEqual(['warning PBS-V03 bulk']);
  });
});

describe('a datastore that keeps growing', () => {
  const filling = (world: ServerWorld) => {
    const store = firstStore(world);
    return Object.assign(store, { used: store.total * 0.88, growthPerDay: store.total * 0.025 });
  };

  test('shares its row with its missing garbage collection', async () => {
    const { graded, briefing } = await askWith((world) => Object.assign(filling(world), { gc: {} }));
    expect(graded).toEqual(['critical PBS-D03 bulk']);
    expect(briefing.findings[0].caused_by).toContain('garbage collection');
  });

  test('shares its row with the backup that found no space, and with the root file system that holds it', async () => {
    const { graded, briefing } = await askWith((world) => {
      const { total } = firstStore(world);
      for (const part of [world.root, firstStore(world)]) Object.assign(part, { total, used: total * 0.99 });
      world.tasks.push(serverTask('backup', 'bulk:vm/100', NOW - HOUR, { status: 'No space left on device', user: OWNER }));
    });
    expect([graded, briefing.findings[0].leads_to.length]).toEqual([['critical PBS-D03 bulk'], 2]);
  });

  test('gets no forecast and no note on pruning if it is the cache of an S3 bucket, whatever the release lists', async () => {
    const askAbout = async (backend?: string) => {
      const { graded, briefing } = await askWith((world) => Object.assign(filling(world), { backend }), { release: '3.4' });
      return [...graded, /Pruning frees/.test(String(briefing.notes))];
    };
    expect(await askAbout('bucket=b,client=c,type=s3')).toEqual(['warning PBS-D03 bulk', false]);
    expect(await askAbout()).toEqual(['critical PBS-D03 bulk', true]);
  });
});

test.each([
  ['by hand, before it got its schedule', 17 * 60, []],
  ['by its schedule', 0, ['PBS-S02 garbage collection of bulk']],
])('a garbage collection that is overdue and was last started %s', async (_, offset, findings) => {
  const { found } = await askWith((world) => {
    const last = serverTask('garbage_collection', 'bulk', NOW - 40 * DAY + offset);
    firstStore(world).gc = { schedule: '12:00', last, nextRun: NOW - 39 * DAY };
  });
  expect(found).toEqual(findings);
});

test('a datastore that hangs is a warning', async () => {
  const { graded } = await askWith((world) => {
    withCopy(world, []);
    Object.assign(world.datastores[1] ?? {}, { trouble: 'hangs' });
  });
  expect(graded).toEqual(['warning PBS-D01 copy']);
});

test('of many alike, a finding with another reason keeps its row', async () => {
  const { briefing } = await askWith((world) => {
    for (let index = 1; index <= 9; index += 1) {
      const last = serverTask('prunejob', 'bulk', NOW - HOUR, {
        status: index === 9 ? 'permission denied' : 'unable to acquire lock',
      });
      world.jobs.push({ kind: 'prune', config: { id: `p${index}`, store: 'bulk', 'keep-last': 9 }, schedule: 'daily', last });
    }
  });
  expect(briefing.findings.slice(5).map(({ on }) => on)).toEqual(['prune job p9', '3 more']);
});

test('a namespace of more than a few hundred snapshots is asked for group by group', async () => {
  const harness = await openHarness({ demo, backupServer: { fill: { namespaces: 2, snapshots: 400 } } });
  await harness.call('get_backup_server');
  const { requests } = harness.backupServer();
  await harness.close();
  const lists = requests.filter(({ target }) => target.includes('/snapshots') && target.includes('ns=site1'));
  expect(lists.map(({ target }) => target.includes('backup-id'))).toEqual(Array(20).fill(true));
});

test.each([
  ['4.2', ['PBS-B02 bulk vm/100', 'PBS-D01 bulk']],
  ['3.4', ['PBS-D01 bulk']],
] as const)('of release %s, a group that looks old, and whose snapshots take too long, gives %j', async (release, findings) => {
  const makeOld = (world: ServerWorld, one: ServerGroup): void => {
    one.snapshots = nightly(20, 21);
    // The groups of a small datastore aren't listed before its snapshots have been.
    firstStore(world).collectedFiles = 20_000;
  };
  const { found } = await askWith(makeOld, { release, snapshotMs: 1_000 });
  expect(found.sort()).toEqual(findings);
});
