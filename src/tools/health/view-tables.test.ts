import { expect, test } from 'vitest';
import { finds, verdictOn } from '../../../test/support/findings.ts';
import { capGaps } from '../../api/make-gaps.ts';
import { NO_GAPS } from '../../api/reading.ts';
import { onNode } from '../../findings/finding.ts';
import { problemGroups } from '../../findings/groups.ts';
import { healthChecks } from '../../health/all-checks.ts';
import { serverFactGaps } from '../../health/backups/server-facts.ts';
import type { CheckGap, FactGap } from '../../health/engine/missing-data.ts';
import { rowContext } from './finding-rows.ts';
import { checkGapRows } from './unseen-rows.ts';
import { viewSections } from './view-tables.ts';

function gapsOf(factGap: Partial<FactGap>, whole = false): readonly CheckGap[] {
  return healthChecks.slice(0, 2).map((check) => ({
    cause: 'incomplete',
    why: 'a reason',
    what: 'data',
    check,
    preventsCheck: whole,
    isWhollyMissing: whole,
    ...factGap,
  }));
}

test.each<[Partial<FactGap>, boolean, readonly boolean[]]>([
  [{ cause: 'denied', missingPrivilege: { privilege: 'VM.Backup', path: '/vms' } }, true, [true]],
  [{ cause: 'denied', missingPrivilege: { privilege: 'Sys.Syslog', path: '/' } }, true, [true]],
  [{ cause: 'denied', missingPrivilege: { privilege: 'VM.Audit', and: ['VM.Backup'], path: '/vms' } }, true, [true]],
  [{ cause: 'denied', missingPrivilege: { privilege: 'VM.Backup', or: ['VM.Audit'], path: '/vms' } }, true, [false]],
  [{ cause: 'denied', missingPrivilege: { privilege: 'Sys.Audit', path: '/' } }, true, [false]],
  [{ cause: 'unobtainable' }, false, [true]],
  [{ cause: 'no-budget' }, false, [false]],
  [{ cause: 'failed', kind: 'timeout' }, false, [false]],
  [{ cause: 'late', nodes: ['pve1'] }, false, [false]],
  [{ cause: 'late-journal' }, false, [false]],
  [{}, false, [false]],
  [{ cause: 'limit' }, false, [true]],
  [{ cause: 'limit' }, true, [false]],
  [{ cause: 'failed', kind: 'timeout', nodes: ['pve1'] }, false, []],
])('the gap %j of two checks (not run: %s) is by design: %j', (factGap, whole, rows) => {
  expect(checkGapRows({ checkGaps: gapsOf(factGap, whole) }).map(({ by_design }) => by_design)).toEqual(rows);
});

test('a privilege has one row for all its paths and data', () => {
  const checkGaps = ['a', 'b'].flatMap((what) =>
    gapsOf({ what, why: what, cause: 'denied', missingPrivilege: { privilege: 'Sys.Audit', path: `/${what}` } }),
  );
  expect(checkGapRows({ checkGaps })).toMatchObject([{ what: ['a', 'b'], privilege: 'Sys.Audit', paths: ['/a', '/b'] }]);
});

test("a privilege that a backup server's token lacks is news, and a limit of the program is not", () => {
  const hidden = [{ what: 'datastores', privilege: 'Datastore.Audit', path: '/datastore' }];
  const factGaps = [{ ...NO_GAPS, hidden }, capGaps(true, 'older entries', 'a limit')].flatMap(serverFactGaps);
  const rows = checkGapRows({ checkGaps: factGaps.flatMap((factGap) => gapsOf(factGap)) });
  expect(rows.map(({ by_design }) => by_design)).toEqual([false, true]);
});

test.each([
  ['N01', 'memory'],
  ['N02', undefined],
  ['N03', 'cpu'],
])("%s colours this one of a node's bars: %s", (id, gauge) => {
  const { findings } = verdictOn([finds(id, 'nodes', 'warning', { on: onNode('n1'), evidence: 'e' })]);
  expect(viewSections(problemGroups(findings), [], rowContext([])).details.map((row) => row.gauge)).toEqual([gauge]);
});
