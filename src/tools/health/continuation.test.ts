import { expect, test } from 'vitest';
import { shortId } from '../../findings/check.ts';
import { healthChecks } from '../../health/all-checks.ts';
import { checkOf } from '../../health/run/select-checks.ts';
import { narrowerScopes } from './continuation.ts';

const CONFIG_COMPARISONS = ['S07', 'S11', 'G20', 'G31', 'G32'];
const FIREWALL_COMPARISONS = ['F01', 'F10'];
const comparisons = [...CONFIG_COMPARISONS, ...FIREWALL_COMPARISONS].map(checkOf);
const nodeChecks = healthChecks.filter(({ area }) => area === 'nodes');
const late = (checks: typeof healthChecks) => checks.map((check) => ({ check }));

test.each([
  ['all checks', healthChecks],
  ['only those checks', comparisons],
])('after a deep run of %s, each comparison of all guests gets a call of its own', (_, requested) => {
  expect(narrowerScopes(late(comparisons), requested, { deep: true })).toEqual([
    `check=${CONFIG_COMPARISONS}`,
    `check=${FIREWALL_COMPARISONS}`,
  ]);
});

test('many late checks are asked for by area only after a quick look, since a deep check has read their areas', () => {
  const some = nodeChecks.slice(0, 7);
  expect(narrowerScopes(late(some), healthChecks, { deep: false })).toEqual(['area=nodes deep=true']);
  expect(narrowerScopes(late(some), nodeChecks, { deep: true, host: 'pve1' })).toEqual([`check=${some.map(shortId)} node=pve1`]);
});

test('no call is suggested if none is smaller', () => {
  const requested = FIREWALL_COMPARISONS.map(checkOf);
  expect(narrowerScopes(late(requested), requested, { deep: true })).toEqual([]);
});
