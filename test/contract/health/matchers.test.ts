import { expect, test } from 'vitest';
import { parseMatchers, parseTargets } from '../../../src/pve/tasks/read-notifications.ts';
import { gradesOf } from '../../support/findings-of.ts';
import { type GivenFacts, job } from '../../support/health-facts.ts';
import { expectUndecided, findingsOf, undecidedIn } from '../../support/undecided.ts';

const ONLY_INFO = { 'match-severity': 'info' };
const NEW = { 'match-tag': 'web' };

function given(rows: readonly object[], notifies = 'auto'): GivenFacts {
  const matchers = parseMatchers(rows.map((row, index) => ({ name: `m${index}`, target: ['chat'], ...row })));
  return {
    notifications: { targets: parseTargets([{ name: 'chat' }], new Map()), matchers },
    jobs: [job('nightly', { notifies })],
  };
}

test.each([
  [NEW, 'match-tag'],
  [{ mode: 'most' }, 'mode=most'],
  [{ expression: '{"none-of":[]}' }, 'none-of'],
  [{ expression: 'severity = error' }, 'expression'],
  [{ 'match-severity': 'critical' }, 'severity=critical'],
  [{ 'match-severity': undefined, 'match-field': 'glob:type=vz*' }, 'glob:type=vz*'],
  [{ expression: '{"match":{"type":"severity","severities":["critical"]}}' }, 'severity=critical'],
  [{ expression: '{"match":{"type":"field","field":"type"}}' }, 'exact:type='],
])('a matcher with %j leaves open who hears of a failure', (more, setting) => {
  expectUndecided('PVE-M06', given([ONLY_INFO]), given([{ ...ONLY_INFO, ...more }]), setting);
});

test('an unknown matcher changes nothing if it is disabled, or if another passes failures on', () => {
  expect(findingsOf('PVE-M06', given([ONLY_INFO, { ...NEW, disable: 1 }]))).toHaveLength(1);
  expect(undecidedIn('PVE-M06', given([{}, NEW]))).toEqual([]);
});

test('an unknown matcher may stand in for one whose target is gone', () => {
  expectUndecided('PVE-M02', given([{ target: 'gone' }, {}]), given([{ target: 'gone' }, NEW]), 'match-tag');
});

test('a job with notification-mode none tells nobody, whatever the matchers take', () => {
  expect(gradesOf('M06', given([{}], 'none'))).toEqual(['warning']);
});

test('a job with an unknown notification-mode is not judged', () => {
  expectUndecided('PVE-M06', given([ONLY_INFO]), given([ONLY_INFO], 'digest'), 'notification-mode=digest');
  expectUndecided('PVE-M07', given([{}], 'legacy-sendmail'), given([{}], 'digest'), 'notification-mode=digest');
});
