/**
 * Decides for how many guests an ordinary (not deep) health check reads each kind of data, so that it doesn't flood a large
 * cluster with requests.
 *
 * The *budget* is the number of requests that all checks would take for 100 guests (`FULLY_CHECKED`), so up to that size
 * everything is read. In a larger cluster, the data that the most severe checks need comes first. With 500 guests and all
 * checks, the budget of 700 requests goes to:
 *
 *     guest configurations            466 guests
 *     guest agents and file systems    78 guests, at 2 requests each
 *     live states                      52 guests
 *     snapshots                        17 guests
 *     guest firewalls                   4 guests, at 2 requests each
 *
 * Each kind is read for the guests with the most to lose: see `byRisk`.
 *
 * A *fact* is one such kind of data, and its *sources* are the facts that it depends on.
 */

import { sum } from 'd3-array';
import { byWorstFinding } from '../../findings/priority.ts';
import { isActive, isManaged } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { unique } from '../../util/collections/unique.ts';
import { healthChecks } from '../all-checks.ts';
import { factDefinitionOf } from '../all-facts.ts';
import type { Check } from './define-check.ts';
import { type Budget, type FactDefinition, FULLY_CHECKED, withSources } from './define-fact.ts';

/** If a cluster exceeds both this and `FULLY_CHECKED` guests, its nodes are asked only for what critical checks need. */
const MAX_FULLY_CHECKED_NODES = 16;
/** If the budget doesn't cover everything, one bundle of facts takes at most this share of the remaining requests. */
const MAX_SHARE_PER_BUNDLE = 2 / 3;

export { FULLY_CHECKED };
/** A budget that allows no guest to be read. */
export const NO_BUDGET: Budget = { guests: [], limits: new Map(), leftOut: new Set() };

/** Returns those of the checks' facts that cost requests for each guest. */
function perGuestFactsOf(checks: readonly Check[]): readonly FactDefinition<unknown>[] {
  return factsUsedBy(checks).filter((fact) => (fact.requestsPerGuest ?? 0) > 0);
}

/** Returns the facts that these checks require (`needs`) or can use (`also`, `uses`), and their sources. */
function factsUsedBy(checks: readonly Check[]): readonly FactDefinition<unknown>[] {
  const facts = checks.flatMap(({ needs, also, uses }) => [...needs, ...also, ...uses]).map(factDefinitionOf);
  return unique(facts.flatMap(withSources));
}

/** Returns the facts that cost requests on each node, but that no critical check needs. */
function nonCriticalNodeFacts(): readonly FactDefinition<unknown>[] {
  // A node's status is kept too, because it shows whether the node's figures in the inventory are current.
  const alwaysRead = new Set([
    factDefinitionOf('nodeStatus'),
    ...factsUsedBy(healthChecks.filter(({ severity }) => severity === 'critical')),
  ]);
  return factsUsedBy(healthChecks).filter((fact) => fact.requestsPerNode !== undefined && !alwaysRead.has(fact));
}

/** Returns how many requests these facts take for one guest. */
function costPerGuest(facts: readonly FactDefinition<unknown>[]): number {
  return sum(facts, (fact) => fact.requestsPerGuest);
}

/** Maximum number of requests per guest for these checks. */
export function requestsPerGuest(checks: readonly Check[]): number {
  return costPerGuest(perGuestFactsOf(checks));
}

/** Facts that are read for the same number of guests. */
type Bundle = readonly FactDefinition<unknown>[];

/** Decides for how many guests each fact is read, starting with the facts that the most severe checks need. */
export function budgetFor(checks: readonly Check[], guests: readonly Guest[], nodeCount: number): Budget {
  const bundles = bundleFacts(perGuestFactsOf([...checks].sort(byWorstFinding)));
  const guestCountByFact = shareOutRequests(bundles, guests.length);
  const isLarge = guests.length > FULLY_CHECKED && nodeCount > MAX_FULLY_CHECKED_NODES;
  // A caller who selects certain checks gets the node facts for them, however large the cluster is.
  const hasSelectedChecks = checks.length !== healthChecks.length;
  const unreadNodeFacts = isLarge && !hasSelectedChecks ? nonCriticalNodeFacts() : [];
  return { guests: [...guests].sort(byRisk), limits: guestCountByFact, leftOut: new Set(unreadNodeFacts) };
}

/**
 * Puts each fact in a bundle, keeping their order. Most are alone in theirs. The exception is a fact that disturbs the guest:
 * it isn't worth asking an agent only to learn that it answers, so "guest agents" is bundled with "file systems of running
 * VMs", which depends on it.
 */
function bundleFacts(facts: readonly FactDefinition<unknown>[]): readonly Bundle[] {
  const [first, ...others] = facts;
  if (first === undefined) return [];
  const disturbsGuest = first.disturbs !== undefined;
  const builtOnFirst = disturbsGuest ? others.filter((other) => withSources(other).includes(first)) : [];
  const remaining = others.filter((other) => !builtOnFirst.includes(other));
  return [[first, ...builtOnFirst], ...bundleFacts(remaining)];
}

/** Shares the requests out among the bundles, in order. Returns for how many guests each fact is read. */
function shareOutRequests(bundles: readonly Bundle[], guestCount: number): Budget['limits'] {
  const limits = new Map<FactDefinition<unknown>, number>();
  let requestsLeft = FULLY_CHECKED * requestsPerGuest(healthChecks);
  for (const [index, bundle] of bundles.entries()) {
    const isLast = index === bundles.length - 1;
    const requestsStillWanted = costPerGuest(bundles.slice(index).flat()) * guestCount;
    // The requests don't suffice for this bundle and the later ones, so this one must leave some to those.
    const mustLeaveSome = !isLast && requestsStillWanted > requestsLeft;
    const allowance = mustLeaveSome ? requestsLeft * MAX_SHARE_PER_BUNDLE : requestsLeft;
    const affordableGuests = Math.floor(allowance / costPerGuest(bundle));
    // A fact can't be read for more guests than its sources. Those in earlier bundles have their limits already.
    const sourceLimits = bundle.flatMap(withSources).flatMap((source) => limits.get(source) ?? []);
    const limit = Math.min(guestCount, affordableGuests, ...sourceLimits);
    for (const fact of bundle) limits.set(fact, limit);
    requestsLeft -= limit * costPerGuest(bundle);
  }
  return limits;
}

/** Returns the budget of a scheduled report, which reads every fact for every guest. */
export function wholeBudget(guests: readonly Guest[]): Budget {
  const limits = new Map(perGuestFactsOf(healthChecks).map((fact) => [fact, guests.length]));
  return { guests: guests.toSorted(byRisk), limits, leftOut: new Set() };
}

/**
 * Sorts guests: first VMs that didn't answer their node's status daemon, then guests in use, then those under
 * HA, then the largest.
 */
export function byRisk(a: Guest, b: Guest): number {
  return (
    Number(b.isQemuSilent ?? false) - Number(a.isQemuSilent ?? false) ||
    Number(isActive(b)) - Number(isActive(a)) ||
    Number(isManaged(b.haState)) - Number(isManaged(a.haState)) ||
    (b.maxDisk ?? 0) - (a.maxDisk ?? 0) ||
    (b.maxMem ?? 0) - (a.maxMem ?? 0) ||
    a.vmid - b.vmid
  );
}
