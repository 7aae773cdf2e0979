import { expect, test } from 'vitest';
import { GIB, guest } from '../../../test/support/health-facts.ts';
import { healthChecks } from '../all-checks.ts';
import { factDefinitionOf } from '../all-facts.ts';
import { budgetFor, FULLY_CHECKED, requestsPerGuest } from './budget.ts';
import { withSources } from './define-fact.ts';

const many = (count: number) => Array.from({ length: count }, (_, i) => guest(100 + i));

test.each([1, 25, FULLY_CHECKED])('%i guests are read in full', (count) => {
  expect(new Set(budgetFor(healthChecks, many(count), 3).limits.values())).toEqual(new Set([count]));
});

test.each([FULLY_CHECKED + 1, 150, 5_000])('%i guests share the budget, and every kind of data gets some', (count) => {
  const { limits } = budgetFor(healthChecks, many(count), 3);
  const spent = [...limits].reduce((sum, [{ requestsPerGuest: guest = 0 }, limit]) => sum + guest * limit, 0);
  expect(spent).toBeLessThanOrEqual(FULLY_CHECKED * requestsPerGuest(healthChecks));
  expect(limits.get(factDefinitionOf('details'))).toBeGreaterThanOrEqual(Math.min(count, 200));
  for (const [fact, limit] of limits) {
    expect(limit, fact.what).toBeGreaterThan(0);
    const ofGuests = withSources(fact).filter(({ requestsPerGuest: guest }) => guest !== undefined);
    for (const source of ofGuests) expect(limits.get(source)).toBeGreaterThanOrEqual(limit);
  }
});

test('fewer checks reach more guests', () => {
  const snapshots = healthChecks.filter(({ id }) => id === 'PVE-G12');
  expect([...budgetFor(snapshots, many(300), 3).limits.values()]).toEqual([300]);
});

test('guests in use come first, then those under HA, then the largest', () => {
  const guests = [
    guest(100, { status: 'stopped', maxDisk: 900 * GIB }),
    guest(101, { maxDisk: GIB }),
    guest(102, { maxDisk: 500 * GIB }),
    guest(103, { maxDisk: GIB, haState: 'started' }),
  ];
  expect(budgetFor(healthChecks, guests, 3).guests.map(({ vmid }) => vmid)).toEqual([103, 102, 101, 100]);
});

test('only a cluster with many guests and many nodes goes without the lesser facts about nodes', () => {
  const leftOut = (guests: number, nodes: number, checks = healthChecks) => budgetFor(checks, many(guests), nodes).leftOut;
  const updates = healthChecks.filter(({ area }) => area === 'updates');
  expect([leftOut(FULLY_CHECKED, 32), leftOut(500, 5), leftOut(500, 32, updates)].map(({ size }) => size)).toEqual([0, 0, 0]);
  expect((['subscriptions', 'disks', 'zfsPools'] as const).map((name) => leftOut(500, 32).has(factDefinitionOf(name)))).toEqual([
    true,
    false,
    false,
  ]);
});
