/** Splits a row that no page can hold into pieces, each of which is a row again. */

import { sum } from 'd3-array';
import { TOO_LONG } from '../util/words/cut.ts';
import { allocate } from './budget.ts';
import type { NamedColumn, Row } from './sections.ts';
import type { Cell } from './spec.ts';
import { isAbsent } from './units.ts';

/** The most that a formatted number or time takes. */
const NUMBER_CHARS = 32;
/** What a cell takes besides its key and value: a unit, punctuation, and the mark that it continues. */
const CELL_OVERHEAD = 20;
/** A piece of a value is at least this long, however little room there is. */
const MIN_PIECE_CHARS = 40;

/** Returns the row itself if it fits in `room` characters. Otherwise each piece has the short cells, and a part of each long one. */
export function splitRow(row: Row, columns: readonly NamedColumn[], room: number): readonly Row[] {
  const cells = columns
    .map(([name, { from, whole }]) => ({ key: from ?? name, isIndivisible: whole === true, value: row[from ?? name] }))
    .filter(({ value }) => !isAbsent(value));
  const overhead = sum(cells, ({ key }) => key.length + CELL_OVERHEAD);
  const grants = allocate(
    room - overhead,
    cells.map(({ value }) => ({ min: 0, full: sizeOf(value), weight: 1 })),
  );
  const longCells = cells.flatMap(({ key, value, isIndivisible }, index) => {
    const max = Math.max(grants[index] ?? 0, MIN_PIECE_CHARS);
    if (sizeOf(value) <= max) return [];
    return [{ key, parts: isIndivisible ? [keepWhole(value, room)] : splitValue(value, max) }];
  });
  const length = Math.max(1, ...longCells.map(({ parts }) => parts.length));
  return Array.from({ length }, (_, piece) => ({
    ...row,
    ...Object.fromEntries(longCells.map(({ key, parts }) => [key, parts[piece]])),
  }));
}

/** Measures a value as JSON, which is never shorter than its text. */
function sizeOf(value: Cell): number {
  return typeof value === 'number' ? NUMBER_CHARS : JSON.stringify(value).length;
}

function keepWhole(value: Cell, max: number): Cell {
  if (sizeOf(value) <= max) return value;
  return Array.isArray(value) ? [TOO_LONG] : TOO_LONG;
}

function splitValue(value: Cell, max: number): readonly Cell[] {
  if (typeof value === 'string') return splitText(value, max);
  return Array.isArray(value) ? splitList(value, max) : [value];
}

/** Each part but the last ends by counting the items that follow. */
function splitList(list: readonly string[], max: number): readonly (readonly string[])[] {
  const items = list.flatMap((item) => splitText(String(item), max));
  const parts: (readonly string[])[] = [];
  let start = 0;
  let size = 0;
  for (const [index, item] of items.entries()) {
    const itemSize = sizeOf(item) + ','.length;
    if (index > start && size + itemSize > max) {
      parts.push([...items.slice(start, index), `+${items.length - index} more`]);
      start = index;
      size = 0;
    }
    size += itemSize;
  }
  return [...parts, items.slice(start)];
}

/** Marks each break with `…` on both sides. */
function splitText(text: string, max: number): readonly string[] {
  const parts: string[] = [];
  for (let start = 0; start < text.length;) {
    const end = start + partLength(text.slice(start, start + max), max);
    parts.push(`${start > 0 ? '…' : ''}${text.slice(start, end)}${end < text.length ? '…' : ''}`);
    start = end;
  }
  return parts.length === 0 ? [text] : parts;
}

/** Breaks after a space or comma where there is one, so that the last search for secrets sees each word whole. */
function partLength(text: string, max: number): number {
  if (sizeOf(text) <= max) return text.length;
  let length = 0;
  let size = sizeOf('');
  for (const character of text) {
    size += sizeOf(character) - sizeOf('');
    if (size > max) break;
    length += character.length;
  }
  const lastBreak = Math.max(text.lastIndexOf(' ', length - 1), text.lastIndexOf(',', length - 1));
  return lastBreak > 0 ? lastBreak + 1 : length;
}
