/** What a failed or late side read must not change, in cases that no sweep reaches or can judge. */
import { expect, test } from 'vitest';
import { ApiError } from '../../../src/api/errors.ts';
import { CHECK } from '../../../src/findings/check-ids.ts';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { failedOptionalGaps } from '../../../src/health/run/check-gaps.ts';
import { askCeph, TIMEOUT } from '../../support/ceph-cluster.ts';
import { findingsOf } from '../../support/findings-of.ts';
import { DAY, factsOf, HOUR, NOW, replication } from '../../support/health-facts.ts';
import { ReportWorld } from '../../support/report-world.ts';
import { company, recorded, simulated } from './scenes.ts';
import { ask } from './sweeps.ts';

const [everything, demo] = [await simulated(), await company()];

async function answerWhileFailing(endpoint: string, scene, tool: string, args: object) {
  return (await ask(scene, tool, args, { kind: 'fails', endpoint })).result.structured;
}

test("a harmless flag of Ceph stays an info if the list of flags can't be read", async () => {
  const args = { check: [CHECK.cephUnhealthy], severity: 'info' };
  const { findings } = await answerWhileFailing('/cluster/ceph/flags', everything, 'check_health', args);
  expect(findings.filter(({ evidence }) => evidence.includes('noscrub'))).toMatchObject([{ severity: 'info' }]);
});

test("HA isn't said to pick an unfit node if its rules can't be read", async () => {
  const answer = await answerWhileFailing('/cluster/ha/rules', demo, 'check_health', { check: [CHECK.haMayPickUnfitNode] });
  expect(answer).toMatchObject({ counts: { warning_findings: 0 }, coverage: 'partial' });
});

test("a guest's backups have a gap if the jobs, which choose the logs to read, can't be read", async () => {
  const { problems } = await answerWhileFailing('/cluster/backup', demo, 'get_guest', { vmid: 100, sections: ['backups'] });
  expect(problems).toMatchObject([{ kind: 'upstream' }]);
});

test("a replica's age is taken when its job was read, however long the other reads take", () => {
  const jobs = [replication('100-0', {}, { lastSync: NOW - HOUR })];
  const readAt = (time: number) =>
    findingsOf(CHECK.replicationBehind, { replication: { jobs, clockOffset: 0, readAtMs: time * 1000 } });
  expect(readAt(NOW)).toHaveLength(1);
  expect(readAt(NOW - HOUR / 2)).toEqual([]);
});

test.each(['late', 'late-guests', 'late-journal', 'no-budget'])(
  "a report keeps the gap in a check's optional data that is %s",
  (cause) => {
    const check = { ...healthChecks.find(({ id }) => id === CHECK.replicationFailing), uses: ['replicationLogs'] };
    const facts = { ...factsOf({}), replicationLogs: { data: undefined, factGaps: [{ cause, why: 'time ran out' }] } };
    expect(failedOptionalGaps([check], facts)).toMatchObject([{ cause }]);
  },
);

test('a report keeps no gap in optional data for the guests that a large cluster was spared', () => {
  const check = { ...healthChecks.find(({ id }) => id === CHECK.replicationFailing), uses: ['details'] };
  const facts = {
    ...factsOf({}),
    details: { data: new Map(), factGaps: [{ cause: 'spared', why: 'read for 60 of 90 guests' }] },
  };
  expect(failedOptionalGaps([check], facts)).toEqual([]);
});

test("a disabled job doesn't end the alarm about an old backup while the newest logs can't be read", async () => {
  const world = new ReportWorld();
  world.guest(100).fails = true;
  world.nights(3);
  world.jobs[1].enabled = false;
  await world.morning();
  const usual = world.override;
  const isNew = (upid: string) => world.tasks.find((task) => task.upid === upid).starttime > world.now - DAY;
  world.override = (path, params, query) =>
    path.endsWith('/log') && isNew(params.upid) ? new ApiError('upstream', 'it broke') : usual(path, params, query);
  const { changes } = (await world.morning()).comparison;
  expect(changes.filter(({ finding }) => finding.check === CHECK.backupTooOld && finding.on === '100')).toMatchObject([
    { kind: 'unchecked' },
  ]);
});

test.each(['/storage', '/cluster/ceph/status', '/nodes/{node}/ceph/osd'])(
  "an ailing Ceph's storages show no free space if %s fails",
  async (endpoint) => {
    const barn = await recorded('barn');
    const freeOf = ({ storages }, isRbd: boolean) =>
      storages.filter(({ type }) => (type === 'rbd') === isRbd && type !== 'cephfs').map(({ free_bytes }) => free_bytes ?? 0);
    const usual = (await ask(barn, 'list_storage', {})).result.structured;
    const answer = await answerWhileFailing(endpoint, barn, 'list_storage', {});
    expect(Math.max(...freeOf(usual, true))).toBeGreaterThan(0);
    expect(Math.max(...freeOf(answer, true))).toBe(0);
    expect(freeOf(answer, false)).toEqual(freeOf(usual, false));
  },
);

test.each([
  ['a healthy Ceph', 'vm', '/nodes/{node}/ceph/pool'],
  ['an external Ceph', 'far', '/cluster/ceph/status'],
])('a storage on %s, %s, keeps its free space if %s fails', async (_, storage, endpoint) => {
  const { rows } = await askCeph({ responses: { [endpoint]: TIMEOUT } }, 'list_storage');
  expect(rows('storages').find((row) => row.storage === storage).free_bytes).toBeGreaterThan(0);
});
