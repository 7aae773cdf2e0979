/**
 * Turns the parts of an answer into *blocks*, which the JSON renderer can cut to fit. A block knows the size of each of its *units*,
 * which are its rows, values or lines. For a table `guests`, `value(2)` returns the first two rows as objects.
 *
 * A unit of up to `wholeMax` characters is kept whole. In a longer one, each string is shortened to a `cap`.
 */

import { oneLine } from '../redact/plain-text.ts';
import { shorten } from '../util/words/cut.ts';
import type { RenderOptions } from './answer.ts';
import { buildUpTo, type Part, WEIGHT } from './budget.ts';
import { looseValue, type Pair, rowPairs, type Value } from './json-values.ts';
import { type BuiltUnit, wholeUpTo } from './rest.ts';
import { type NamedColumn, type ProseSection, proseLines, type Row, type Section, type TableSection } from './sections.ts';
import { sectionKey } from './structured-shape.ts';

/** Length limits for the strings in a row, longest first. The first one that makes the row short enough is used. */
const TEXT_CAPS = [1000, 300, 100, 40, 16, 6] as const;
/** Limits for the keys and values of a section that isn't a table. */
const MAX_KEY_CHARS = 100;
const MAX_VALUE_CHARS = 1000;
/** The room, apart from its key, that a truncated block's entry takes in the answer's `shown` field. */
const SHOWN_ENTRY_CHARS = 30;

/** Converts a row to an object, truncating its cells as needed to fit in `rowMax`. */
function rowObject(columns: readonly NamedColumn[], row: Row, rowMax: number): Record<string, Value> {
  let object: Record<string, Value> = {};
  for (const cap of TEXT_CAPS) {
    object = Object.fromEntries(rowPairs(columns, row, cap));
    if (jsonSize(object) <= rowMax) break;
  }
  return object;
}

function jsonSize(value: unknown): number {
  return JSON.stringify(value).length;
}

/** One top-level property of the answer. `value(count)` returns its content, truncated to `count` rows or lines. */
export interface Block extends Part {
  readonly key: string;
  value(count: number): unknown;
  /** The section that the block shows, and its units. The footer's blocks, such as `notes`, have none. */
  readonly source?: { readonly section: Section; readonly built: readonly BuiltUnit[] };
}

/** A row, value or line of a section. */
interface Unit<T> extends BuiltUnit {
  readonly value: T;
  /** Its length as JSON. */
  readonly size: number;
}

const UNLIMITED = Number.POSITIVE_INFINITY;

/** Takes the whole value if its JSON has at most `max` characters, and otherwise the one that `cut` makes. */
function wholeOrCut<T>(index: number, whole: T, max: number, cut: () => T): Unit<T> {
  const wholeJson = JSON.stringify(whole);
  if (wholeJson.length <= max) return { index, value: whole, size: wholeJson.length, isCut: false };
  const value = cut();
  const json = JSON.stringify(value);
  return { index, value, size: json.length, isCut: json !== wholeJson };
}

/** @param sizes JSON length of each row, line or entry, including separators; those that could never fit are omitted */
function createBlock(
  key: string,
  weight: number,
  sizes: readonly number[],
  value: (count: number) => unknown,
  { units = sizes.length, minUnits = 0 }: { readonly units?: number; readonly minUnits?: number } = {},
): Block {
  const fixedChars = `"${key}":[],`.length;
  return { key, weight, fixedChars, sizes, units, minUnits, noticeChars: () => key.length + SHOWN_ENTRY_CHARS, value };
}

/** Builds a block of the footer, with one unit per item. */
export function listBlock<T>(
  key: string,
  weight: number,
  items: readonly T[],
  maxChars: number,
  build: (item: T) => unknown,
): Block {
  const size = (value: unknown): number => jsonSize(value) + ','.length;
  const values = buildUpTo(maxChars, items, build, size);
  return createBlock(key, weight, values.map(size), (count) => values.slice(0, count), { units: items.length });
}

function tableBlock(section: TableSection, options: RenderOptions, rowMax: number): Block {
  const { columns, rows } = section;
  // A row of up to this length is shown whole. `wholeUpTo` allows more if the caller asked for this very data.
  const wholeMax = Math.max(wholeUpTo(section, options), Math.min(rowMax, TEXT_CAPS[0]));
  const build = (row: Row, index: number) =>
    wholeOrCut(index, Object.fromEntries(rowPairs(columns, row, UNLIMITED)), wholeMax, () => rowObject(columns, row, rowMax));
  const sizeOf = ({ size }: Unit<unknown>): number => size + ','.length;
  const built = buildUpTo(options.maxChars, rows, build, sizeOf);
  const isPaged = section.page !== undefined;
  const isContinued = section.earlierRowCount !== undefined;
  // A table that spans pages shows at least one row, so that paging advances.
  const minUnits = isPaged || isContinued ? 1 : 0;
  const weight = isPaged ? WEIGHT.pagedTable : WEIGHT.section;
  const value = (count: number) => built.slice(0, count).map((unit) => unit.value);
  const block = createBlock(sectionKey(section.name), weight, built.map(sizeOf), value, { units: rows.length, minUnits });
  return { ...block, source: { section, built } };
}

/**
 * Builds the block of a section that is one object: a record, whose keys are declared, or entries, whose keys aren't.
 *
 * @param pairsOf converts an item with its value limited to `cap`; it returns nothing if the value is absent
 */
function pairBlock<T>(
  section: Section,
  items: readonly T[],
  pairsOf: (item: T, cap: number) => readonly Pair[],
  { wholeMax, cap }: { readonly wholeMax: number; readonly cap: number },
): Block {
  const built = items.flatMap((item, index) =>
    pairsOf(item, UNLIMITED).map((whole) => wholeOrCut(index, whole, wholeMax, () => pairsOf(item, cap)[0] ?? whole)),
  );
  // `["a",1]` is one character longer than `"a":1,`.
  const sizes = built.map(({ size }) => size - 1);
  const value = (count: number) => Object.fromEntries(built.slice(0, count).map((unit) => unit.value));
  return { ...createBlock(sectionKey(section.name), WEIGHT.section, sizes, value), source: { section, built } };
}

function entryPairs([name, value]: readonly [string, unknown], cap: number): readonly Pair[] {
  const loose = looseValue(value, cap);
  return loose === undefined ? [] : [[oneLine(name, MAX_KEY_CHARS), loose]];
}

export function sectionBlock(section: Section, options: RenderOptions, rowMax: number): Block {
  const wholeMax = wholeUpTo(section, options);
  const limits = { wholeMax, cap: Math.min(rowMax, MAX_VALUE_CHARS) };
  switch (section.form) {
    case 'table':
      return tableBlock(section, options, rowMax);
    case 'record':
      return pairBlock(section, section.columns, (column, cap) => rowPairs([column], section.row, cap), limits);
    case 'entries':
      return pairBlock(section, section.entries, entryPairs, limits);
    case 'prose':
      return proseBlock(section, wholeMax, rowMax);
  }
}

function proseBlock(section: ProseSection, wholeMax: number, lineMax: number): Block {
  const built = proseLines(section).map((line, index) => wholeOrCut(index, line, wholeMax, () => shorten(line, lineMax)));
  const lines = built.map(({ value }) => value);
  // A size counts two quotes per line. Lines are actually joined with an escaped `\n`, which happens to be the same length.
  const sizes = built.map(({ size }) => size);
  const block = createBlock(sectionKey(section.name), WEIGHT.section, sizes, (count) => lines.slice(0, count).join('\n'));
  return { ...block, source: { section, built } };
}
