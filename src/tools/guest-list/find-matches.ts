/**
 * Finds the guests that meet the conditions of `list_guests where=`. A guest can end up in one of three ways. For `bios=ovmf`:
 *
 *     guest                      its bios   result
 *     101                        ovmf       a *match*
 *     100                        seabios    *ruled out*
 *     130, on an offline node    unknown    *undecided*
 *
 * *Gaps* say what couldn't be read.
 */

import { ApiError } from '../../api/errors.ts';
import { unreadGaps } from '../../api/make-gaps.ts';
import { type Outage, outagesBehind } from '../../api/outage.ts';
import { coverageOf, type Gaps, mergeGaps, NO_GAPS } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import { poolCoverage, staleInventoryGaps } from '../../pve/inventory/inventory-gaps.ts';
import { membershipOutages } from '../../pve/inventory/outage.ts';
import { oneLine } from '../../redact/plain-text.ts';
import { applyConditions, type Examined, isRuledOut, type Question, type Search, valuesIn } from './apply-conditions.ts';
import { compareColumn, costOf, isProxmoxSetting } from './compared-columns.ts';
import type { Condition } from './conditions.ts';
import type { Filters } from './guest-filters.ts';
import type { Listed, Sort } from './guest-order.ts';
import { findUndecided, type UnknownValue } from './unknown-values.ts';

/** The guests to choose from: those that pass the simple filters, such as `node=`. */
export interface Population {
  readonly inventory: Inventory;
  /** Whether the token sees all guests. */
  readonly coverage: Gaps;
  /** What is missing because a node is out of the cluster. */
  readonly membershipGaps: Gaps;
  readonly filters: Filters;
  /** True if a condition compares times, and the nodes' time zone couldn't be read. */
  readonly lacksZone?: boolean;
  sortedBy(sort: Sort): readonly Listed[];
}

export interface Outcome extends Search {
  /** The guests that are known to meet all conditions. */
  readonly matches: readonly Examined[];
  readonly undecided: readonly UnknownValue[];
  /** True if nothing matches, and every guest that could have matched is undecided. */
  readonly isAllUnknown: boolean;
  /** The nodes whose guests the question is about. */
  readonly nodes: ReadonlySet<string>;
}

/** These columns are known even for the guests of a node that is down. */
const COLUMNS_KNOWN_WHEN_OFFLINE: ReadonlySet<string> = new Set(['vmid', 'node', 'type', 'pool', 'tags']);

const EXAMPLE_CHARS = 40;

/**
 * Returns the conditions together with the columns to read, each column once.
 *
 * @param furtherNames the columns that are wanted of all matching guests, as for totals
 */
export function askFor(conditions: readonly Condition[], furtherNames: readonly string[]): Question {
  // An error about one of these names blames the argument `by=`.
  const furtherColumns = furtherNames.map((name) => compareColumn(name, 'by'));
  const columns = [...conditions.map(({ column }) => column), ...furtherColumns];
  // If two conditions need different data for one column, the more thorough read serves both.
  const costliestLast = columns.toSorted((a, b) => costOf(a) - costOf(b));
  const costliestByName = new Map(costliestLast.map((column) => [column.name, column]));
  return { conditions, columns: [...costliestByName.values()] };
}

/** @param listed the guests to compare, in their order */
export async function findMatches(
  call: Call,
  { inventory, coverage, membershipGaps }: Population,
  listed: readonly Listed[],
  question: Question,
): Promise<Outcome> {
  const { conditions, columns } = question;
  // A guest that is listed without a pool may be in one that the token can't see.
  const needsPools = columns.some(({ name }) => name === 'pool');
  const poolGaps = needsPools ? await poolCoverage(call) : NO_GAPS;
  const seesAllPools = coverageOf(poolGaps) === 'complete';
  const search = await applyConditions(call, { inventory, seesAllPools }, listed, question);
  const { examined: allGuests, remaining: notRuledOut } = search;

  requireNumbers(conditions, allGuests);
  const nodes = findNodesInScope(allGuests, conditions);
  const undecided = notRuledOut.map((examined) => findUndecided(examined, conditions)).filter((value) => value !== undefined);
  const undecidedVmids = new Set(undecided.map(({ vmid }) => vmid));
  const matches = notRuledOut.filter(({ guest }) => !undecidedVmids.has(guest.vmid));
  const hasOnlyUndecided = matches.length === 0 && undecided.length > 0;
  return {
    ...search,
    matches,
    undecided,
    isAllUnknown: hasOnlyUndecided && !hasKnownMismatch(allGuests, undecided, conditions),
    nodes,
    gaps: mergeGaps(coverage, membershipGaps, poolGaps, staleInventoryGaps(inventory, nodes), search.gaps),
  };
}

/** Returns the nodes of the guests that the question may be about. With `where=node=pve1`, an offline pve3 doesn't matter. */
function findNodesInScope(examined: readonly Examined[], conditions: readonly Condition[]): ReadonlySet<string> {
  const decidableConditions = conditions.filter(({ column }) => COLUMNS_KNOWN_WHEN_OFFLINE.has(column.name));
  const guestsInScope = examined.filter(({ values }) => !isRuledOut(values, decidableConditions));
  return new Set(guestsInScope.map(({ guest }) => guest.node));
}

/**
 * Whether a condition that is unknown for some guests is known to fail for another. The answer can then say "0 of 35 guests
 * match" instead of "Can't tell which guests match".
 *
 * That other guest must have a value, and not be ruled out by the other conditions: a running guest says nothing about
 * `stopped_since`.
 */
function hasKnownMismatch(
  examined: readonly Examined[],
  undecided: readonly UnknownValue[],
  conditions: readonly Condition[],
): boolean {
  const unknownFields = new Set(undecided.map(({ field }) => field));
  const undecidedConditions = conditions.filter(({ column }) => unknownFields.has(column.name));
  const otherConditions = conditions.filter(({ column }) => !unknownFields.has(column.name));
  const candidates = examined.filter(({ values }) => !isRuledOut(values, otherConditions));
  return undecidedConditions.some((condition) => {
    const existingValues = valuesIn(candidates, condition).filter(({ items }) => items.length > 0);
    return existingValues.some((value) => condition.holds(value) === false);
  });
}

/** Returns the outages to mention in the headline, such as "pve3 is up, but not in the cluster". */
export function outagesOf({ inventory }: Population, { problems }: Gaps): readonly Outage[] {
  return [...membershipOutages(inventory), ...outagesBehind(problems)];
}

export function unknownValueGaps(unknownValues: readonly UnknownValue[]): Gaps {
  return unreadGaps(unknownValues.length > 0, 'the guests under "unknown" are missing from a count or a total');
}

/** Refuses `<` or `>` on a setting that turned out to hold text, such as `bios>1`, since no guest could ever match. */
function requireNumbers(conditions: readonly Condition[], examined: readonly Examined[]): void {
  for (const condition of conditions) {
    // `limit` is set for `<` and `>`, and its `measure` reads a value as a number.
    const { column, limit, text } = condition;
    if (limit === undefined || !isProxmoxSetting(column)) continue;
    const items = valuesIn(examined, condition).flatMap((value) => value.items);
    const nonNumber = items.find((item) => item !== undefined && limit.measure(item) === undefined);
    if (nonNumber === undefined) continue;
    const example = JSON.stringify(oneLine(String(nonNumber), EXAMPLE_CHARS));
    throw new ApiError(
      'bad-argument',
      `where: ${JSON.stringify(text)} can't be compared, because ${column.name} has values such as ${example}.`,
      {
        hint: `Use =, !=, ~ or !~. by=${column.name} lists its values.`,
      },
    );
  }
}
