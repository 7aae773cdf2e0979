/**
 * Limits the requests of an ordinary (not deep) health check. Up to `FULLY_CHECKED` guests, it reads everything. In a larger
 * cluster, it reads the facts that the most severe checks need, for the guests with the most to lose.
 */

import { bySeverity } from '../../findings/priority.ts';
import { isActive, isManaged } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/read-inventory.ts';
import { healthChecks } from '../all-checks.ts';
import { factDefinitionOf } from '../all-facts.ts';
import type { Check } from './define-check.ts';
import { type Budget, type FactDefinition, FULLY_CHECKED, withSources } from './define-fact.ts';

/** If a cluster exceeds both this and `FULLY_CHECKED` guests, its nodes are asked only for what critical checks need. */
const MAX_FULLY_CHECKED_NODES = 16;
/** If the budget doesn't cover everything, one fact takes at most this share of the remaining requests. */
const MAX_SHARE_PER_BUNDLE = 2 / 3;

export { FULLY_CHECKED };
export const NO_BUDGET: Budget = { guests: [], limits: new Map(), leftOut: new Set() };

/** Returns the facts of these checks that cost requests for each guest, with their sources. */
function guestFactsOf(checks: readonly Check[]): readonly FactDefinition<unknown>[] {
  return factsUsedBy(checks).filter((fact) => (fact.requestsPerGuest ?? 0) > 0);
}

/** Returns the definitions of all facts that these checks use, and of the facts that those depend on. */
function factsUsedBy(checks: readonly Check[]): readonly FactDefinition<unknown>[] {
  const facts = checks.flatMap(({ needs, also, uses }) => [...needs, ...also, ...uses]).map(factDefinitionOf);
  return [...new Set(facts.flatMap(withSources))];
}

/** Returns the facts that cost requests on each node, but that no critical check needs. */
function nonCriticalNodeFacts(): readonly FactDefinition<unknown>[] {
  // A node's status also shows whether its figures in the inventory are current.
  const vital = new Set([
    factDefinitionOf('nodeStatus'),
    ...factsUsedBy(healthChecks.filter(({ severity }) => severity === 'critical')),
  ]);
  return factsUsedBy(healthChecks).filter((fact) => fact.requestsPerNode !== undefined && !vital.has(fact));
}

function costOf(facts: readonly FactDefinition<unknown>[]): number {
  return facts.reduce((sum, fact) => sum + (fact.requestsPerGuest ?? 0), 0);
}

/** Maximum number of requests per guest for these checks. */
export function requestsPerGuest(checks: readonly Check[]): number {
  return costOf(guestFactsOf(checks));
}

/** Decides for how many guests each fact is read, starting with the facts that the most severe checks need. */
export function budgetFor(checks: readonly Check[], guests: readonly Guest[], nodeCount: number): Budget {
  const unbudgeted = new Set(guestFactsOf([...checks].sort(bySeverity)));
  const limits = new Map<FactDefinition<unknown>, number>();
  let requestsLeft = FULLY_CHECKED * requestsPerGuest(healthChecks);
  for (const fact of unbudgeted) {
    // A fact that `disturbs` guests, such as whether the agent answers, is useless alone. It is funded with those that
    // depend on it.
    const bundle = [...unbudgeted].filter((other) => other === fact || (fact.disturbs && withSources(other).includes(fact)));
    const isLast = bundle.length === unbudgeted.size;
    const coversEverything = costOf([...unbudgeted]) * guests.length <= requestsLeft;
    const share = isLast || coversEverything ? requestsLeft : requestsLeft * MAX_SHARE_PER_BUNDLE;
    // A fact can't be read for more guests than the facts that it depends on.
    const sourceLimits = bundle.flatMap(withSources).flatMap((source) => limits.get(source) ?? []);
    const limit = Math.min(guests.length, Math.floor(share / costOf(bundle)), ...sourceLimits);
    requestsLeft -= limit * costOf(bundle);
    for (const funded of bundle) {
      limits.set(funded, limit);
      unbudgeted.delete(funded);
    }
  }
  const isLarge = guests.length > FULLY_CHECKED && nodeCount > MAX_FULLY_CHECKED_NODES;
  const runsAllChecks = checks.length === healthChecks.length;
  return { guests: [...guests].sort(byRisk), limits, leftOut: new Set(isLarge && runsAllChecks ? nonCriticalNodeFacts() : []) };
}

/** Returns the budget of a scheduled report, which reads every fact for every guest. */
export function wholeBudget(guests: readonly Guest[]): Budget {
  const limits = new Map(guestFactsOf(healthChecks).map((fact) => [fact, guests.length]));
  return { guests: guests.toSorted(byRisk), limits, leftOut: new Set() };
}

/** Sorts guests: first VMs that didn't answer pvestatd, then guests in use, then those under HA, then the largest. */
export function byRisk(a: Guest, b: Guest): number {
  return (
    Number(b.isGuessed ?? false) - Number(a.isGuessed ?? false) ||
    Number(isActive(b)) - Number(isActive(a)) ||
    Number(isManaged(b.haState)) - Number(isManaged(a.haState)) ||
    (b.maxDisk ?? 0) - (a.maxDisk ?? 0) ||
    (b.maxMem ?? 0) - (a.maxMem ?? 0) ||
    a.vmid - b.vmid
  );
}
