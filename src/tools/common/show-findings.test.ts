import { expect, test } from 'vitest';
import { onPart } from '../../findings/finding.ts';
import { otherProblems } from './show-findings.ts';

const CHECK = { id: 'PVE-W05', area: 'network', what: 'Bond with a member missing' };
const subject = { isNode: true, directDependencies: { node: 'pve1' } };

function findingWith({ check = CHECK, part = 'bond0', headline = 'A bond has lost its connection' } = {}) {
  return { check, severity: 'critical', causes: [], finding: { on: onPart('pve1', part), evidence: 'eno7 is gone', headline } };
}

test.each([
  ['the same check, object and sentence', {}, false],
  ['another check', { check: { ...CHECK, id: 'PVE-W06' } }, true],
  ['another object', { part: 'bond1' }, true],
  ['another sentence', { headline: 'A bond has lost eno8' }, true],
])("the subline leaves out only what repeats the headline's finding: %s", (_, difference, isMentioned) => {
  const findings = [findingWith(), findingWith(difference)];
  expect(otherProblems({ findings, subject }, [findings[0]]) !== '').toBe(isMentioned);
});
