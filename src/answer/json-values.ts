/**
 * Converts an answer's cells to JSON values, by their column's `kind`. For example, a `percent` of 0.256 becomes 25.6, and a `time`
 * becomes an ISO string. Throughout, `cap` is the length limit of one string.
 */

import { cleanText, oneLine } from '../redact/plain-text.ts';
import { shorten, wholeWithin } from '../util/words/cut.ts';
import { cellOf, type NamedColumn, type Row } from './sections.ts';
import type { Kind } from './spec.ts';
import { columnKey } from './structured-shape.ts';
import { isAbsent, isoTime, textItems } from './units.ts';

/** A list keeps one item for every so many characters of its limit, but no fewer than `MIN_LIST_ITEMS`. */
const CHARS_PER_LIST_ITEM = 10;
const MIN_LIST_ITEMS = 3;

export type Value = string | number | boolean | readonly string[];

/** Rounds non-integers to six significant digits, since measurements are no more precise than that. */
function roundMeasurement(value: number): number {
  return Number.isInteger(value) ? value : Number(value.toPrecision(6));
}

function convertNumber(kind: Kind, value: number): number | string | undefined {
  switch (kind) {
    case 'percent':
      // Round to one decimal place or, if that gives 0, to one significant digit: a value above zero must never read as 0.
      return Number((value * 100).toFixed(1)) || Number((value * 100).toPrecision(1));
    case 'time':
      return isoTime(value);
    case 'bytes':
    case 'rate':
      return Math.round(value);
    case 'duration':
      return Number(value.toFixed(1));
    default:
      return roundMeasurement(value);
  }
}

/** Shortens a list and its items. A final `+N more` counts the others. */
function listValue(items: readonly string[], cap: number): string[] {
  const maxItems = Math.max(MIN_LIST_ITEMS, Math.floor(cap / CHARS_PER_LIST_ITEM));
  const keptItems = items.slice(0, maxItems).map((item) => oneLine(item, cap));
  return items.length > maxItems ? [...keptItems, `+${items.length - maxItems} more`] : keptItems;
}

/** Converts a cell to its column's type. A value of the wrong type is omitted, so that the data always matches its schema. */
export function typedValue(kind: Kind, value: unknown, cap: number): Value | undefined {
  if (isAbsent(value)) return undefined;
  if (kind === 'list') return Array.isArray(value) ? listValue(textItems(value), cap) : undefined;
  if (kind === 'text') return Array.isArray(value) ? undefined : oneLine(String(value), cap);
  if (kind === 'bool') return typeof value === 'boolean' ? value : undefined;
  return typeof value === 'number' ? convertNumber(kind, value) : undefined;
}

/** Converts a value with no declared type, such as a setting from the API. */
export function looseValue(value: unknown, cap: number): Value | undefined {
  if (isAbsent(value)) return undefined;
  if (typeof value === 'number') return roundMeasurement(value);
  if (typeof value === 'boolean') return value;
  return Array.isArray(value) ? listValue(textItems(value), cap) : shorten(cleanText(String(value), { multiline: true }), cap);
}

export type Pair = readonly [string, Value];

/**
 * Returns a row's keys and values, such as `['mem_bytes', 2048]`. Text in a `whole` or `verbatim` column, such as a command, is
 * never cut: if it is too long, a placeholder replaces it. `verbatim` text also keeps its runs of spaces.
 */
export function rowPairs(columns: readonly NamedColumn[], row: Row, cap: number): Pair[] {
  return columns.flatMap((column) => {
    const [name, { kind, whole, verbatim }] = column;
    const cell = cellOf(row, column);
    if (verbatim === true && typeof cell === 'string') return [[name, wholeWithin(cleanText(cell), cap)] as const];
    const value = typedValue(kind, whole === true && typeof cell === 'string' ? wholeWithin(cell, cap) : cell, cap);
    return value === undefined ? [] : [[columnKey(name, kind), value] as const];
  });
}
