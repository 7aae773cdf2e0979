import { expect, test } from 'vitest';
import { askCeph } from '../../../test/support/ceph-cluster.ts';
import { findingsOf } from '../../../test/support/findings-of.ts';
import { ceph } from '../../../test/support/health-facts.ts';
import { parseCephPools } from '../../pve/ceph-map/parse-ceph.ts';

function found(check: string, details: string[] = [], size = 3) {
  const checks = [{ check, severity: 'HEALTH_WARN', summary: 'something is wrong', details, muted: false }];
  const cephPools = parseCephPools([{ pool: 1, pool_name: 'vm', size, min_size: 1 }]);
  return findingsOf('E01', { ceph: ceph({ health: 'HEALTH_ERR', checks }), cephPools })[0];
}

test.each([
  ['active+clean+inconsistent', 3, ['ceph pg repair 1.1f'], /then repair/],
  ['active+clean+inconsistent', 1, undefined, /if no copy is good/],
  ['active+clean+inconsistent+failed_repair', 3, undefined, /if no copy is good/],
  ['active+clean+scrubbing+deep+inconsistent+repair', 3, undefined, /^let the repair/],
  ['active+undersized+degraded+inconsistent', 3, undefined, /^let the PG recover/],
  ['active+recovery_unfound+degraded', 3, undefined, /^bring back every OSD/],
])('a PG that is %s, with size %i, is repaired by %j', (state, size, steps, remark) => {
  const finding = found('PG_DAMAGED', [`pg 1.1f is ${state}, acting [5,3,0]`], size);
  expect(finding?.change?.steps).toEqual(steps);
  expect(finding?.remark).toMatch(remark);
});

test("a higher full ratio isn't offered for a pool at its quota", () => {
  const stepsFor = (why: string) => found('POOL_FULL', [`pool 'vm' is full (${why})`])?.change?.steps;
  expect([stepsFor('no space'), stepsFor('running out of quota')]).toEqual([['ceph osd set-full-ratio 0.96'], undefined]);
});

test("a code without a row keeps Ceph's text, and a warning its own label", () => {
  expect(found('NEW_CODE')).toMatchObject({ happened: 'Ceph reports NEW_CODE', evidence: 'HEALTH_WARN: something is wrong' });
});

test('only what stops or slows I/O now is marked so', () => {
  const hindering = ['PG_AVAILABILITY', 'OBJECT_UNFOUND', 'OSD_FULL', 'SLOW_OPS', 'OSD_SLOW_PING_TIME_BACK'];
  const others = ['PG_DAMAGED', 'RECENT_CRASH', 'MON_CLOCK_SKEW', 'OSD_NEARFULL', 'BLUESTORE_SLOW_OP_ALERT'];
  expect([...hindering, ...others].filter((code) => found(code)?.hindersIo)).toEqual(hindering);
});

test("a monitor's clock skew follows from its node's stopped time service", () => {
  expect(found('MON_CLOCK_SKEW', ['mon.n2 clock skew 0.8s > max 0.05s'])?.causedBy?.[0]).toEqual({
    check: 'PVE-N10',
    node: 'n2',
  });
});

test('a past crash names no guests, and both tools say how to end its warning', async () => {
  const cluster = { checks: { RECENT_CRASH: ['1 daemons have recently crashed', 'osd.4 crashed on host n3 at noon'] } };
  const change = expect.stringContaining('`ssh n1 ceph crash archive-all`');
  expect((await askCeph(cluster, 'check_health', { check: 'E01' })).findings).toMatchObject([
    { evidence: 'HEALTH_WARN: osd.4 crashed on host n3 at noon, and is up again', change },
  ]);
  expect((await askCeph(cluster, 'get_ceph_status')).rows('advice')).toMatchObject([{ about: ['RECENT_CRASH'], change }]);
});

const STALLED = {
  osds: { 1: { in: 0, pgs: 24 } },
  groups: { 'active+remapped+backfill_wait': 24 },
  responses: { '/cluster/ceph/flags': ['nobackfill', 'noscrub'].map((name) => ({ name, value: 1 })) },
};

test.each(['get_ceph_status', 'list_ceph_osds'])('%s says that an OSD that is out still holds data', async (tool) => {
  expect((await askCeph(STALLED, tool)).answer['summary']).toContain('osd.1 on n1 is out, but still holds 24 PGs.');
});

test('only the flag that holds up a recovery is blamed, and it shares a problem with the OSD that is out', async () => {
  expect((await askCeph(STALLED, 'get_ceph_status')).answer['summary']).toMatch(
    /^Ceph's status is \w+\. Flags hold up Ceph's recovery \(nobackfill\)/,
  );
  const { findings } = await askCeph(STALLED, 'check_health', { area: 'ceph' });
  expect(findingsOf('E03', { ceph: { ...ceph(), flags: ['noup'] } })[0]?.remark).toContain('ceph osd unset');
  expect(findings.find(({ id }) => id === 'PVE-E08')).toMatchObject({ related: ['PVE-E03'] });
});

test("an inconsistent PG leads to the journal of its primary's node", async () => {
  const checks = { PG_DAMAGED: ['1 pg inconsistent', 'pg 1.2 is active+clean+inconsistent, acting [5,3,0]'] };
  expect(JSON.stringify((await askCeph({ checks }, 'get_ceph_status')).answer['next'])).toContain('node=n3 grep=shard');
});

test("an error in trimming snapshots doesn't get the advice for a bad copy", () => {
  expect(found('PG_DAMAGED', ['pg 1.1f is active+clean+snaptrim_error, acting [5,3,0]'])?.happened).toBe(
    'Ceph reports PG_DAMAGED',
  );
});

test('a dead OSD is named before the lack of space that follows from it', async () => {
  const cluster = {
    checks: { OSD_NEARFULL: ['1 nearfull osd(s)', 'osd.0 is near full'] },
    osds: { 1: { status: 'down', in: 0 } },
  };
  expect((await askCeph(cluster, 'get_ceph_status')).answer['summary']).toMatch(
    /^Ceph's status is \w+\. osd\.1 on n1 is down and out\./,
  );
});

test.each([
  ['RECENT_CRASH', [], 'ceph crash archive'],
  ['PG_DAMAGED', ['pg 1.1f is active+clean+inconsistent, acting [5,3,0]'], 'ceph pg repair'],
  ['POOL_APP_NOT_ENABLED', [], 'ceph osd pool application enable'],
])('the sentence that is mailed for %s names the command that ends it', (code, details, command) => {
  expect(found(code, details)?.remark).toContain(command);
});

test('a first line names the pool that has reached its quota', async () => {
  const checks = { POOL_FULL: ['1 pool(s) full', "pool 'vm' is full (running out of quota)"] };
  const { answer } = await askCeph({ checks }, 'check_health', { check: 'E01' });
  expect(answer['summary']).toMatch(/^Ceph pool vm has reached its quota/);
});
