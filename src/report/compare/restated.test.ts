import { expect, test } from 'vitest';
import { CHECK } from '../../findings/check-ids.ts';
import { restatesKnownProblem } from './restated.ts';

test.each([
  ['1 down', 'warning', true],
  ['2 down', 'warning', false],
  ['1 down', 'critical', false],
])('with one OSD known to be down, "%s" as a %s is the same problem: %s', (fault, severity, isKnown) => {
  const known = { check: CHECK.osdsDown, on: 'Ceph', fault: 'osd.3', severity: 'warning' };
  expect(restatesKnownProblem({ ...known, fault, severity }, [known])).toBe(isKnown);
});
