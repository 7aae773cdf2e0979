/**
 * Changes which columns of `list_guests` an answer shows. With `where=bios=ovmf`, the text gains a column `bios`, and loses most of
 * the usual ones so that more rows fit. A column is hidden by one of two markers:
 *
 *     extra    shown only on request
 *     detail   left out of the text, but kept in JSON and CSV
 */

import { type Column, detail, text } from '../../answer/spec.ts';
import type { Fields } from '../common/fields.ts';

/** Makes these columns visible, even if they usually have to be asked for. A setting such as `bios` gets a text column. */
export function withShownColumns(fields: Fields, names: readonly string[]): Fields {
  const shownColumns = names.map((name): [string, Column] => [name, withoutMarkers(fields.table.columns[name] ?? text())]);
  return withReplacedColumns(fields, shownColumns);
}

function withoutMarkers({ isOnlyOnRequest: _isOnlyOnRequest, detail: _detail, ...column }: Column): Column {
  return column;
}

/** Takes all but these columns out of the text. JSON and CSV keep the usual ones. */
export function withTextLimitedTo(fields: Fields, names: readonly string[]): Fields {
  const usualColumns = Object.entries(fields.table.columns).filter(([, column]) => !column.isOnlyOnRequest);
  const columnsToHide = usualColumns.filter(([name]) => !names.includes(name));
  return withReplacedColumns(
    fields,
    columnsToHide.map(([name, column]) => [name, detail(column)]),
  );
}

function withReplacedColumns(fields: Fields, columns: readonly (readonly [string, Column])[]): Fields {
  return { ...fields, table: { ...fields.table, columns: { ...fields.table.columns, ...Object.fromEntries(columns) } } };
}
