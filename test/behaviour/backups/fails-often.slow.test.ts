/** When a backup job counts as failing often. A diary has a sign for each night: `.` good, `F` one guest fails, `S` the storage. */

import { expect, test } from 'vitest';
import { readHealthBase } from '../../../src/health/engine/read-base.ts';
import { examine } from '../../../src/health/run/examine.ts';
import { checkOf } from '../../../src/health/run/select-checks.ts';
import { createCall } from '../../../src/pve/api/call.ts';
import { DAY, HOUR } from '../../../src/util/time/durations.ts';
import { BackupWorld } from '../../support/backup-world.ts';
import { ReportWorld } from '../../support/report-world.ts';

function play(world, diary: string, storage = world.nas) {
  for (const sign of diary) {
    world.guest(100).fails = sign === 'F';
    storage.state = sign === 'S' ? 'dead' : 'on';
    world.nights();
  }
  return world;
}

function withJob() {
  const world = new BackupWorld();
  world.addJob('nightly', world.nas, { vmids: [100, 101] });
  return world;
}

async function findingsIn(world, check = ['B17']) {
  return (await world.ask('check_health', { check })).findings ?? [];
}

test.each([
  ['.F.F.F.', true],
  ['.S.FF.S.......', true],
  [`.F.F.${'F'.repeat(15)}`, true],
  ['.F.F.', false],
  ['.FFFFFFFF.', false],
  ['.F.F.F........', false],
  ['.F..........F.F.', false],
])('%s: %s', async (diary, failsOften) => {
  expect(await findingsIn(play(withJob(), diary))).toHaveLength(failsOften ? 1 : 0);
});

test('a job whose last run failed still fails often after eight days without a run', async () => {
  const world = play(withJob(), '.F.F.F');
  world.offline.add('n1');
  world.nights(9);
  expect(await findingsIn(world)).toHaveLength(1);
});

test('a job that is run only by hand can fail often', async () => {
  const world = withJob();
  for (const sign of 'F.F.F.') {
    world.now += DAY;
    world.guest(100).fails = sign === 'F';
    world.runNow(world.jobs[0]);
  }
  expect(await findingsIn(world)).toHaveLength(1);
});

test("disabling a job doesn't resolve its frequent failures", async () => {
  const world = new ReportWorld();
  world.jobs.pop();
  await play(world, 'F.F.F.').morning();
  world.jobs[0].enabled = false;
  expect((await world.morning()).changes).toContain('no_longer_listed PVE-B17 all');
});

test('the finding and the list of jobs give the count, and the finding the last reason', async () => {
  const world = play(withJob(), '..F.SS.S.');
  expect(await findingsIn(world)).toMatchObject([
    { on: ['nightly'], evidence: expect.stringMatching(/^4 of the last 9 .*not online/) },
  ]);
  const { jobs, summary } = await world.ask('list_backup_jobs');
  expect(jobs).toMatchObject([{ last_result: 'ok', recent_failures: ['4 of the last 9 runs failed on n1'] }]);
  expect(summary).toContain('fails often');
});

test('while the job is failing, the two findings are one problem', async () => {
  expect(await findingsIn(play(withJob(), '.F.F.F'), ['B14', 'B17'])).toMatchObject([
    { id: 'PVE-B14' },
    { id: 'PVE-B17', related: ['PVE-B14'] },
  ]);
});

test('a disabled job has no count of failures', async () => {
  const world = play(withJob(), '.F.F.F');
  world.jobs[0].enabled = false;
  world.addJob('other', world.pbs);
  expect((await world.ask('list_backup_jobs')).jobs.flatMap(({ recent_failures = [] }) => recent_failures)).toEqual([]);
});

test("an entry that accepts only this finding today isn't called unmatched", async () => {
  const world = new ReportWorld();
  world.jobs.shift();
  world.health.ignore.push({ id: 'PVE-B14', on: 'some', exact: true, fault: '100', reason: 'known' });
  const call = createCall(play(world, '.F.F.F.').connect());
  const { verdict } = await examine(call, await readHealthBase(call), { checks: ['B14', 'B17'].map(checkOf), isAboutAll: true });
  expect(verdict).toMatchObject({ accepted: [{ check: { id: 'PVE-B17' } }], lapsed: [] });
});

test('of two jobs in the same minute, only the one that fails is named', async () => {
  const world = withJob();
  world.addJob('other', world.pbs, { vmids: [100, 101] });
  expect(await findingsIn(play(world, '..S.S.S..'))).toMatchObject([
    { on: ['nightly'], evidence: expect.stringContaining('not online') },
  ]);
});

test("a job's good runs count although another job runs an hour later", async () => {
  const world = withJob();
  const laterJob = { storage: world.pbs, vmids: [100, 101], keep: 3 };
  for (const sign of '..F..F.F..') {
    play(world, sign);
    const morning = world.now;
    world.guest(100).fails = false;
    world.now -= 6 * HOUR;
    world.runJob(laterJob, () => '--quiet 1', { start: world.now });
    world.now = morning;
  }
  world.addJob('later', world.pbs, { ...laterJob, row: { schedule: '03:00', 'next-run': world.now + 18 * HOUR } });
  expect(await findingsIn(world)).toMatchObject([{ on: ['nightly'], evidence: expect.stringMatching(/^3 of the last 10 /) }]);
});

test("the failures of a job that has been removed aren't blamed on the one that is left", async () => {
  const world = new BackupWorld();
  world.addJob('good', world.nas, { vmids: [101, 102] });
  world.guest(100).fails = true;
  for (let day = 0; day < 4; day += 1) {
    world.nights();
    world.runJob({ storage: world.pbs, vmids: [100, 101] }, () => '--quiet 1', { start: world.now });
  }
  expect(await findingsIn(play(world, '..'))).toEqual([]);
});

test.each([
  ['F', {}, 0],
  ['F', { until: '2026-06-06' }, 1],
  ['S', {}, 1],
])("a guest's accepted failure, after nights of %s with %o, leaves %i findings", async (sign, terms, count) => {
  const world = new ReportWorld();
  world.jobs.shift();
  world.health.ignore.push({
    id: 'PVE-B14',
    on: 'some',
    exact: true,
    fault: '100',
    severity: 'warning',
    reason: 'known',
    ...terms,
  });
  expect(await findingsIn(play(world, `.${sign}.${sign}.${sign}.`))).toHaveLength(count);
});

test('a recurring warning says what follows, and the page and the heartbeat show it while it is away', async () => {
  const world = new ReportWorld();
  world.jobs.pop();
  const reports = [];
  for (const sign of 'F.F.') {
    world.guest(100).fails = sign === 'F';
    reports.push(await world.morning({ isHeartbeatDue: true }));
  }
  const [, , second, heartbeat] = reports;
  expect(second.json.changes.new).toContainEqual(expect.objectContaining({ id: 'PVE-B14', recurring: true }));
  expect(second.briefText(() => true)).toContain('eight days');
  expect(heartbeat.json.troubles).toContainEqual(expect.objectContaining({ id: 'PVE-B14' }));
  expect(heartbeat.text).toContain('last seen 7 June 2026');
  expect(heartbeat.occasion).toBe('heartbeat');
  for (const text of [heartbeat.text, heartbeat.html]) expect(text).toMatch(/Recurring.*Backup job failing \(all\), last seen/);
});
