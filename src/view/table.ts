import { thousands } from '../answer/units.ts';
import type { Level } from './alarms.ts';
import { number, type Row } from './answers.ts';
import { foldedUnder, footnote } from './elements.ts';
import { bar } from './parts.ts';
import { type Child, h, toText } from './tree.ts';

/**
 * A column: its heading, a function that draws its cells, and its CSS classes. `from-medium`, `from-wide` and `from-widest`
 * hide the column on narrower screens. A phone shows the words of a `from-medium` column below the row's first cell.
 */
export type Column = readonly [heading: Child, cell: (row: Row) => Child, classes?: string];

/**
 * Builds a plain table whose first column labels each row. If all headings are empty, it has no heading row.
 *
 * @param classOf returns a row's CSS class, if it has one
 */
export function table(
  columns: readonly Column[],
  rows: readonly Row[],
  maxUnfolded = rows.length,
  classOf?: (row: Row) => string | undefined,
): Child {
  const hasHeadings = columns.some(([heading]) => heading !== '');
  const headingCells = columns.map(([heading, , classes]) => h(withClasses('td', classes), heading));
  const bodyRows = rows.slice(0, maxUnfolded).map((row) => {
    const cells = columns.map(([, drawCell, classes], index) =>
      index === 0
        ? h(withClasses('th', classes), { 'data-more': wordsForPhone(columns, row) }, drawCell(row))
        : h(withClasses('td', classes), drawCell(row)),
    );
    return h(withClasses('tr', classOf?.(row)), cells);
  });
  const overflow = rows.slice(maxUnfolded);
  return [
    rows.length > 0 && h('table.table', hasHeadings && h('tr.muted', headingCells), bodyRows),
    overflow.length > 0 && foldedUnder(`${thousands(overflow.length)} more`, table(columns, overflow, overflow.length, classOf)),
  ];
}

function wordsForPhone(columns: readonly Column[], row: Row): string | undefined {
  const labelled = columns
    .filter(([, , classes]) => classes?.includes('from-medium'))
    .map(([heading, drawCell]) => [toText(heading), toText(drawCell(row))].filter(Boolean).join(': '));
  return labelled.join(' · ') || undefined;
}

function withClasses(tag: string, classes: string | undefined): string {
  return classes ? `${tag}.${classes}` : tag;
}

/** Counts the rows that are left out, if there are any. */
export function andMore(leftOut: number): Child {
  return leftOut > 0 && footnote(`${thousands(leftOut)} more not shown.`);
}

export function percent(value: number | undefined): string {
  return value === undefined ? '?' : `${Math.round(value)}%`;
}

interface UsageOptions {
  /** Whether a row has usage to show. Otherwise both cells are empty. */
  readonly on?: (row: Row) => boolean;
  readonly level?: (row: Row) => Level;
}

/** Returns two columns for the percentage under `key`: a bar, hatched if unknown, and the figure. */
export function usageBarColumns(
  heading: string,
  key: string,
  { on = () => true, level = () => undefined }: UsageOptions = {},
): readonly [bar: Column, figure: Column] {
  return [
    [heading, (row) => on(row) && bar(number(row, key), level(row)), 'bar-cell'],
    ['', (row) => on(row) && h('span', { class: level(row) }, percent(number(row, key))), 'percent'],
  ];
}

/** Formats the number under `key`, if there is one. */
export function formatted(row: Row, key: string, format: (value: number) => string): string | undefined {
  const value = number(row, key);
  return value === undefined ? undefined : format(value);
}
