/** Finds the guests that meet all conditions. Each guest is read step by step, cheapest first, until a condition rules it out. */

import { type Gaps, NO_GAPS, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Guest, Inventory } from '../../pve/inventory/inventory.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';
import { type ComparedColumn, costOf } from './compared-columns.ts';
import type { Condition } from './conditions.ts';
import { readColumnOf } from './guest-cells.ts';
import type { Listed } from './guest-order.ts';
import { type GuestFacts, type GuestValue, NO_VALUES, type Values } from './guest-value.ts';
import { type InventoryView, inventoryValueOf } from './inventory-values.ts';
import { factsReader } from './read-guest-facts.ts';
import { scanGuests, withoutProgress } from './scan-guests.ts';

export interface Examined extends Listed {
  /** A guest that a condition rules out lacks the values that would have cost more. */
  readonly values: Values;
}

export interface Question {
  readonly conditions: readonly Condition[];
  /** The columns of the conditions, and any others that are wanted of all matching guests. */
  readonly columns: readonly ComparedColumn[];
}

export interface Search {
  /** All guests with the values that were read. */
  readonly examined: readonly Examined[];
  /** The guests that no condition rules out, in their order. A condition may still be unknown for them. */
  readonly remaining: readonly Examined[];
  readonly gaps: Gaps;
  /** Set if time ran out. */
  readonly stop?: { readonly after: Listed; readonly unreadCount: number; readonly why: string };
}

export async function applyConditions(
  call: Call,
  view: InventoryView,
  listed: readonly Listed[],
  question: Question,
): Promise<Search> {
  const { conditions, columns } = question;
  const inventoryColumns = columns.filter(({ needs }) => needs.length === 0);
  const inventoryValuesOf = (entry: Listed): Values =>
    inventoryColumns.length === 0
      ? NO_VALUES
      : new Map(inventoryColumns.map(({ name }) => [name, inventoryValueOf(name, entry, view)]));
  // Every list of guests comes through here, and spreading thousands of entries is several times slower.
  const fromInventory = listed.map((entry): Examined => {
    const { guest, row, words } = entry;
    return { guest, row, words, values: inventoryValuesOf(entry) };
  });
  const candidates = fromInventory.filter(({ values }) => !isRuledOut(values, conditions));
  const columnsToRead = columns.filter(({ needs }) => needs.length > 0);
  if (columnsToRead.length === 0) return { examined: fromInventory, remaining: candidates, gaps: NO_GAPS };

  const { inventory } = view;
  const guests = candidates.map(({ guest }) => guest);
  const readValues = createValueReader(withoutProgress(call), inventory, { conditions, columns: columnsToRead });
  const scan = await scanGuests(call, inventory, guests, guests.length, readValues);
  const reached = candidates.slice(0, scan.reached.length).map(({ values, ...entry }): Examined => {
    const { guest } = entry;
    // Without any facts, as on a node that is offline, each column says why it is unknown.
    const valuesRead = scan.data.get(guest.vmid) ?? valuesOf(columnsToRead, { guest, inventory });
    return { ...entry, values: new Map([...values, ...valuesRead]) };
  });
  const reachedByGuest = new Map(reached.map((entry) => [entry.guest, entry]));
  const last = reached.at(-1);
  const why = scan.stopReason;
  return {
    examined: fromInventory.map((entry) => reachedByGuest.get(entry.guest) ?? entry),
    remaining: reached.filter(({ values }) => !isRuledOut(values, conditions)),
    gaps: scan.gaps,
    stop: why === undefined || last === undefined ? undefined : { after: last, unreadCount: guests.length - reached.length, why },
  };
}

function createValueReader(call: Call, inventory: Inventory, { conditions, columns }: Question) {
  const cheapestFirst = columns.toSorted((a, b) => costOf(a) - costOf(b));
  const steps = [...groupBy(cheapestFirst, costOf).values()].map((stepColumns) => ({
    stepColumns,
    readFacts: factsReader(call, inventory, unique(stepColumns.flatMap(({ needs }) => needs))),
  }));
  return async (guest: Guest): Promise<Reading<Values>> => {
    const values = new Map<string, GuestValue>();
    const gaps: Gaps[] = [];
    for (const { stepColumns, readFacts } of steps) {
      const facts = await readFacts(guest);
      for (const [name, value] of valuesOf(stepColumns, facts.data)) values.set(name, value);
      // What couldn't be read about a guest that is ruled out doesn't matter to the answer.
      if (isRuledOut(values, conditions)) return withGaps(values);
      gaps.push(facts);
    }
    return withGaps(values, ...gaps);
  };
}

function valuesOf(columns: readonly ComparedColumn[], facts: GuestFacts): Values {
  return new Map(columns.map(({ name }) => [name, readColumnOf(name).value(facts)]));
}

export function isRuledOut(values: Values, conditions: readonly Condition[]): boolean {
  return conditions.some(({ column, holds }) => {
    const value = values.get(column.name);
    return value !== undefined && holds(value) === false;
  });
}

export function valuesIn(examined: readonly Examined[], { column }: Condition): readonly GuestValue[] {
  return examined.flatMap(({ values }) => values.get(column.name) ?? []);
}
