/** What a report says while Ceph keeps raising a health check, and its details change. */

import { expect, test } from 'vitest';
import { checkContext } from '../../../src/findings/check.ts';
import { runChecks } from '../../../src/findings/judge.ts';
import { cephChecks } from '../../../src/health/ceph/checks.ts';
import { parseCephPools } from '../../../src/pve/ceph-map/parse-ceph.ts';
import { groupLines } from '../../support/ceph-cluster.ts';
import { newsOver } from '../../support/changes-after.ts';
import { ceph, factsOf, type GivenFacts, NOW } from '../../support/health-facts.ts';

const cephPools = parseCephPools([1, 2].map((pool) => ({ pool, pool_name: `p${pool}`, size: 3, min_size: 2 })));
const healthy = { ceph: ceph(), cephPools };

function raising(check: string, details: string[], muted = false, osdsUp = 6): GivenFacts {
  const checks = [{ check, severity: 'HEALTH_WARN', summary: 'something is wrong', details, muted }];
  return { ceph: ceph({ health: muted ? 'HEALTH_OK' : 'HEALTH_WARN', checks, osdsUp }), cephPools };
}

const osdLines = (ids: number[]) => ids.map((id) => `osd.${id} is affected`);
const onOsds = (code: string, ...ids: number[]) => raising(code, osdLines(ids));
const onPools = (code: string, first: number, second = 0) =>
  raising(code, [...groupLines(1, first, 'affected'), ...groupLines(2, second, 'affected')]);
const news = (...days: GivenFacts[]) => newsOver(cephChecks, days);

test.each(['PG_NOT_DEEP_SCRUBBED', 'PG_DEGRADED', 'PG_BACKFILL_FULL', 'NEW_CODE'])('the PGs of %s change quietly', (code) => {
  const days = [onPools(code, 48), onPools(code, 51), onPools(code, 47), onPools(code, 3, 1), onPools(code, 0, 1)];
  expect(news(...days, healthy)).toEqual([[], [], [], [], expect.arrayContaining(['resolved PVE-E01 Ceph pool p2'])]);
});

test.each(['BLUESTORE_SLOW_OP_ALERT', 'DB_DEVICE_STALLED_READ_ALERT', 'BLUEFS_SPILLOVER'])('so do the OSDs of %s', (code) => {
  expect(news(healthy, onOsds(code, 0, 3), onOsds(code, 3), onOsds(code, 3, 4), onOsds(code, 5))).toEqual([
    ['new PVE-E01 Ceph osd.0', 'new PVE-E01 Ceph osd.3'],
    [],
    [],
    [],
  ]);
});

test.each(['PG_AVAILABILITY', 'PG_DAMAGED'])("%s is news in a second pool, and isn't resolved by a shorter list", (code) => {
  const days = [onPools(code, 51), onPools(code, 47), onPools(code, 3, 1), onPools(code, 3)];
  expect(news(...days)).toEqual([[], ['new PVE-E01 Ceph pool p2'], []]);
});

test('an OSD that hovers around a limit is news once', () => {
  const days = [[1], [1, 2], [1], [1, 2]].map((ids) => onOsds('OSD_NEARFULL', ...ids));
  expect(news(...days)).toEqual([['new PVE-E01 Ceph osd.2'], [], []]);
});

test('a second OSD is news whenever it goes down or comes back', () => {
  const days = [[1], [1, 2], [1], [1, 2]].map((ids) => raising('OSD_DOWN', osdLines(ids), false, 6 - ids.length));
  const down = expect.arrayContaining(['new PVE-E02 Ceph osd.2']);
  expect(news(...days)).toEqual([down, ['resolved PVE-E02 Ceph osd.2'], down]);
});

test('muting a check resolves nothing', () => {
  expect(news(onOsds('OSD_NEARFULL', 1), raising('OSD_NEARFULL', osdLines([1]), true))).toEqual([[]]);
});

test.each([
  ['Ceph osd.0', 'BLUESTORE_SLOW_OP_ALERT osd.0', onOsds('BLUESTORE_SLOW_OP_ALERT', 3, 4), 0],
  ['Ceph pool p1', 'PG_NOT_SCRUBBED', onPools('PG_NOT_SCRUBBED', 51), 0],
  ['Ceph pool p1', 'PG_NOT_SCRUBBED', onPools('PG_DEGRADED', 1), 1],
  ['Ceph pool p1', 'PG_AVAILABILITY', onPools('PG_AVAILABILITY', 51), 1],
  ['Ceph osd.0', 'OSD_NEARFULL osd.0', onOsds('OSD_NEARFULL', 0, 1), 1],
])('what stays open after accepting %s: %s', (on, fault, facts, open) => {
  const acceptances = [{ id: 'PVE-E01', on, exact: true, fault }];
  expect(runChecks(cephChecks, factsOf(facts), { context: checkContext(NOW * 1000, {}), acceptances }).findings).toHaveLength(
    open,
  );
});
