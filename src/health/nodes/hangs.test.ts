import { expect, test } from 'vitest';
import { factsOf } from '../../../test/support/health-facts.ts';
import { hangChecks } from './hangs.ts';

test.each([
  ['timed out', true, 'warning'],
  ['timed out', false, 'info'],
  ['interrupted', true, 'info'],
])('one lost request (%s; retried tomorrow: %s) is graded %s', (state, isRetriedTomorrow, severity) => {
  const requests = [{ resources: ['lvm'], what: 'LVM', since: 0, state }];
  const hangs = new Map([['n1', { requests, isRetriedTomorrow }]]);
  expect(hangChecks[0].judge(factsOf({ hangs }), { now: 60 })).toMatchObject([{ severity }]);
});
