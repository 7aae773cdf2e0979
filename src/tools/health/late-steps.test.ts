import { expect, test } from 'vitest';
import { suggestedCalls } from '../../../test/support/follow-next.ts';
import { openHarness } from '../../../test/support/harness.ts';
import { shortId } from '../../findings/check.ts';
import { healthChecks } from '../../health/all-checks.ts';
import { checkOf } from '../../health/run/select-checks.ts';
import { narrowerScopes } from './late-steps.ts';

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
    { check: CONFIG_COMPARISONS },
    { check: FIREWALL_COMPARISONS },
  ]);
});

test('many late checks are asked for by area only after a quick look, since a deep check has read their areas', () => {
  const some = nodeChecks.slice(0, 7);
  expect(narrowerScopes(late(some), healthChecks, { deep: false })).toEqual([{ area: ['nodes'], deep: true }]);
  expect(narrowerScopes(late(some), nodeChecks, { deep: true, nodeToQuery: 'pve1' })).toEqual([
    { check: some.map(shortId), node: 'pve1' },
  ]);
});

test('no call is suggested if none is smaller', () => {
  const requested = FIREWALL_COMPARISONS.map(checkOf);
  expect(narrowerScopes(late(requested), requested, { deep: true })).toEqual([]);
});

test('after a quick look, the comparisons share a call with the other late checks', () => {
  const some = ['G20', 'F10'].map(checkOf);
  expect(narrowerScopes(late(some), healthChecks, { deep: false })).toEqual([{ check: ['G20', 'F10'] }]);
});

test('a deep check that runs out of time names the comparisons, and not their areas', async () => {
  const slow = await openHarness({ nodes: 2, guests: 30, coarseHistory: true });
  try {
    slow.demo.faults.add({ kind: 'slow', match: /\/(?:qemu|lxc)\/\d+\//, delayMs: 2_000 });
    const { text } = await slow.call('check_health', { deep: true, area: ['guests', 'firewall'] });
    expect(suggestedCalls(text).map(({ call }) => call)).toContainEqual(['check_health', { check: 'F01,F10' }]);
  } finally {
    await slow.close();
  }
});

test('if every requested check was late, the call is limited to a node, unless it was already', () => {
  const check = checkOf('D01');
  const gaps = [{ check, nodes: ['pve2'] }];
  expect(narrowerScopes(gaps, [check], { deep: true })).toEqual([{ check: ['D01'], node: 'pve2' }]);
  expect(narrowerScopes(gaps, [check], { deep: true, nodeToQuery: 'pve2' })).toEqual([]);
});
