/**
 * Takes a *slice* of an answer's section, for a page that shows what an earlier page had to cut.
 *
 * A section consists of *units*: a table's rows, a record's values, entries, or lines of prose. A unit that is too long for a page
 * is split into *pieces*. If row 22 is such a unit, the slice that starts at `{ from: 20, piece: 0 }` has rows 20 and 21, and the
 * first piece of row 22.
 */

import type { Remainder, RestSlice } from './remainder.ts';
import { proseLines, type Row, type Section } from './sections.ts';
import { type Cell, type Column, text } from './spec.ts';
import { splitRow } from './split-row.ts';

/** Returns the part of a section that begins at `start`. A unit of more than `room` characters is split into pieces. */
export function sliceOf(section: Section, start: Remainder, room: number): Section {
  const splitCell = (key: string, value: Cell, column: Column = text()): readonly Cell[] =>
    splitRow({ [key]: value }, [[key, column]], room).map((piece) => piece[key]);
  switch (section.form) {
    case 'table': {
      const { units, slice } = takeUnits(section.rows, start, (row) => splitRow(row, section.columns, room));
      // A slice has its own cursor, so it drops the table's paging.
      const { page: _page, earlierRowCount: _count, ...table } = section;
      return { ...table, rows: units, slice };
    }
    case 'record': {
      const { units, slice } = takeUnits(section.columns, start, ([name, column]) =>
        splitCell(name, section.row[name], column).map((value) => ({ name, column, value })),
      );
      const row: Row = Object.fromEntries(units.map(({ name, value }) => [name, value]));
      return { ...section, columns: units.map(({ name, column }) => [name, column] as const), row, slice };
    }
    case 'entries': {
      const { units, slice } = takeUnits(section.entries, start, ([key, value]) =>
        splitCell(key, value).map((part) => [key, part] as const),
      );
      return { ...section, entries: units, slice };
    }
    case 'prose': {
      const { units, slice } = takeUnits(proseLines(section), start, (line) => splitCell('', line));
      return { ...section, text: units.join('\n'), slice };
    }
  }
}

/** Takes a remainder's units, and stops after a piece that isn't its unit's last. So no page has two pieces of one unit. */
function takeUnits<T, U>(
  all: readonly T[],
  start: Remainder,
  split: (unit: T) => readonly U[],
): { readonly units: readonly U[]; readonly slice: RestSlice } {
  const units: U[] = [];
  for (const [index, unit] of all.slice(start.from, start.to).entries()) {
    const pieces = split(unit);
    // A value that has shrunk since the previous page has fewer pieces.
    const piece = index === 0 ? Math.min(start.piece, pieces.length - 1) : 0;
    units.push(...pieces.slice(piece, piece + 1));
    const hasMorePieces = piece < pieces.length - 1;
    if (hasMorePieces) return { units, slice: { start, endsMidUnit: true } };
  }
  return { units, slice: { start, endsMidUnit: false } };
}
