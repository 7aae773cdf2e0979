import { expect, test } from 'vitest';
import { healthChecks } from '../../../src/analysis/health/checks/catalog.ts';
import { checkContext } from '../../../src/findings/check.ts';
import { FINDS_SEVERAL_FAULTS } from '../../../src/findings/several-faults.ts';
import { factsOf, NOW } from '../../support/health-facts.ts';
import { CASES } from './all-cases.ts';

test('the list of checks that name faults agrees with their cases', () => {
  const naming = healthChecks.filter((check) => {
    const { fires, second } = CASES[check.id] ?? {};
    const given = [fires, second].filter((facts) => typeof facts === 'object');
    const findings = given.flatMap((facts) => check.judge(factsOf(facts), checkContext(NOW * 1000, {})) ?? []);
    return findings.some(({ fault }) => fault !== undefined);
  });
  expect([...FINDS_SEVERAL_FAULTS].sort()).toEqual(naming.map(({ id }) => id).sort());
});
