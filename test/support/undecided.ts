import { expect } from 'vitest';
import { checkContext } from '../../src/findings/check.ts';
import type { Finding } from '../../src/findings/finding.ts';
import { healthChecks } from '../../src/health/all-checks.ts';
import type { Check, Undecided } from '../../src/health/engine/define-check.ts';
import { changesAfter } from './changes-after.ts';
import { factsOf, type GivenFacts, NOW } from './health-facts.ts';

export function checkOf(id: string): Check {
  return healthChecks.find((check) => check.id === id) ?? expect.unreachable();
}

export function findingsOf(id: string, given: GivenFacts): readonly Finding[] | undefined {
  return checkOf(id).judge(factsOf(given), checkContext(NOW * 1000, {}));
}

export function undecidedIn(id: string, given: GivenFacts): readonly Undecided[] {
  return checkOf(id).undecided(factsOf(given));
}

/** With the unknown setting, the finding is neither made nor resolved, and the setting is named. */
export function expectUndecided(id: string, before: GivenFacts, after: GivenFacts, setting: string): void {
  expect(findingsOf(id, before)?.length).toBeGreaterThan(0);
  expect(findingsOf(id, after)).toEqual([]);
  expect(undecidedIn(id, after)[0]?.why).toContain(setting);
  expect(changesAfter([checkOf(id)], before)(after).filter(({ kind }) => kind === 'resolved')).toEqual([]);
}
