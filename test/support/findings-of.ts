import { adviceFor } from '../../src/findings/advice.ts';
import { checkContext } from '../../src/findings/check.ts';
import { healthChecks } from '../../src/health/all-checks.ts';
import { factsOf, type GivenFacts, NOW } from './health-facts.ts';

/** What a check such as `G01` finds in the given facts, with each finding's severity and advice filled in. */
export function findingsOf(id: string, given: GivenFacts) {
  const check = healthChecks.find((each) => each.id === id || each.id === `PVE-${id}`);
  const findings = check?.judge(factsOf(given), checkContext(NOW * 1000, {}));
  if (check === undefined || findings === undefined) throw new Error(`${id} didn't run`);
  return findings.map((finding) => ({ ...finding, ...adviceFor(check, finding), severity: finding.severity ?? check.severity }));
}

export function gradesOf(id: string, given: GivenFacts): readonly string[] {
  return findingsOf(id, given).map(({ severity }) => severity);
}
