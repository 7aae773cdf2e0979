import { expect, test } from 'vitest';
import { checkContext } from '../../../src/findings/check.ts';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { factsOf, NOW } from '../../support/health-facts.ts';
import { CASES } from './all-cases.ts';

test('the checks that say hasSeveralFaults are those whose cases name a fault', () => {
  const naming = healthChecks.filter((check) => {
    const { fires, second } = CASES[check.id] ?? {};
    const given = [fires, second].filter((facts) => typeof facts === 'object');
    const findings = given.flatMap((facts) => check.judge(factsOf(facts), checkContext(NOW * 1000, {})) ?? []);
    return findings.some(({ fault }) => fault !== undefined);
  });
  expect(healthChecks.filter(({ hasSeveralFaults }) => hasSeveralFaults).map(({ id }) => id)).toEqual(naming.map(({ id }) => id));
});
