/** Counts the guests for which a question can't be answered. Each is counted once, under its first unknown value. */

import { int, list, listingGaps, type RowOf, table, text } from '../../answer/spec.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import type { Examined } from './apply-conditions.ts';
import type { Condition } from './conditions.ts';
import { isWhollyUnknown } from './guest-value.ts';

const unknownColumns = { field: text(), reason: text(), guests: int(), vmids: list() };

export const unknownTable = listingGaps(
  table(unknownColumns, 'the guests whose value in a filter, a condition or by= is unknown, each in one row'),
);

export interface UnknownValue {
  readonly vmid: number;
  readonly field: string;
  readonly reason: string;
}

/** Returns the value that leaves a condition open, if there is one. */
export function findUndecided({ guest, values }: Examined, conditions: readonly Condition[]): UnknownValue | undefined {
  for (const { column, holds } of conditions) {
    const value = values.get(column.name);
    if (value === undefined || holds(value) !== undefined) continue;
    return { vmid: guest.vmid, field: column.name, reason: value.whyUnknown ?? 'a secret in it is hidden' };
  }
  return undefined;
}

/** Returns the first of these columns of which nothing is known, if there is one. */
export function findMissing({ guest, values }: Examined, names: readonly string[]): UnknownValue | undefined {
  for (const field of names) {
    const value = values.get(field);
    if (value !== undefined && isWhollyUnknown(value)) return { vmid: guest.vmid, field, reason: value.whyUnknown };
  }
  return undefined;
}

/** Gives a row for each field and reason, the most frequent first. */
export function unknownRows(unknownValues: readonly UnknownValue[]): readonly RowOf<typeof unknownColumns>[] {
  const groups = [...groupBy(unknownValues, ({ field, reason }) => `${field} ${reason}`).values()];
  return groups
    .toSorted((a, b) => b.length - a.length)
    .map((group) => ({
      field: group[0].field,
      reason: group[0].reason,
      guests: group.length,
      vmids: group.map(({ vmid }) => String(vmid)),
    }));
}
