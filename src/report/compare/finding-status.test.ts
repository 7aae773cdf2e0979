import { expect, test } from 'vitest';
import { CASES } from '../../../test/contract/health/all-cases.ts';
import { changesAfter } from '../../../test/support/changes-after.ts';
import { DAY, NOW } from '../../../test/support/health-facts.ts';
import { healthChecks } from '../../health/all-checks.ts';

const checks = healthChecks.filter(({ id }) => ['PVE-D04', 'PVE-N11'].includes(id));

test.each([
  [-3, CASES['PVE-N11'].fires, 'unchecked'],
  [1, CASES['PVE-N11'].fires, 'resolved'],
  [-3, {}, 'resolved'],
])('only a clock that is in doubt and has gone back resolves nothing (%i days later, case %#)', (days, clocks, kind) => {
  const changes = changesAfter(checks, CASES['PVE-D04'].fires, NOW + days * DAY)({ ...CASES['PVE-D04'].near[0], ...clocks });
  expect(changes.filter(({ finding }) => finding.check === 'PVE-D04')).toMatchObject([{ kind }]);
});
