import { thousands } from '../answer/units.ts';
import type { Level } from './alarms.ts';
import { number, type Row } from './answers.ts';
import { bar } from './parts.ts';
import { type Child, type Element, h } from './tree.ts';

/** A column: its heading, a function that renders its cells, and CSS classes such as `n` for numbers. */
export type Column = readonly [heading: Child, cell: (row: Row) => Child, kind?: string];

/** Builds a plain table whose first column labels each row. Rows beyond `most` are collapsed. */
export function table(columns: readonly Column[], rows: readonly Row[], most = rows.length): Child {
  const cells = (tag: string, show: (column: Column) => Child): readonly Element[] =>
    columns.map((column, index) => h([index === 0 ? tag : 'td', column[2]].filter(Boolean).join('.'), show(column)));
  const more = rows.slice(most);
  return [
    rows.length > 0 &&
      h(
        'table.t',
        columns.some(([heading]) => heading !== '') &&
          h(
            'tr.m',
            cells('td', ([heading]) => heading),
          ),
        rows.slice(0, most).map((row) =>
          h(
            'tr',
            cells('th', ([, cell]) => cell(row)),
          ),
        ),
      ),
    more.length > 0 && h('details.mo', h('summary', `${thousands(more.length)} more`), table(columns, more)),
  ];
}

/** Counts the rows that are left out, if there are any. */
export function andMore(leftOut: number): Child {
  return leftOut > 0 && h('p.m.nt', `${thousands(leftOut)} more not shown.`);
}

export function percent(value: number | undefined): string {
  return value === undefined ? '?' : `${Math.round(value)}%`;
}

/** Two usage columns: a bar (hatched if unknown) and a percentage. Both are empty in rows where `on` returns false. */
export function used(
  heading: string,
  key: string,
  {
    on = () => true,
    level = () => undefined,
  }: { readonly on?: (row: Row) => boolean; readonly level?: (row: Row) => Level } = {},
): readonly [bar: Column, figure: Column] {
  return [
    [heading, (row) => on(row) && bar(number(row, key), level(row)), 'w'],
    ['', (row) => on(row) && h('span', { class: level(row) }, percent(number(row, key))), 'pc'],
  ];
}
