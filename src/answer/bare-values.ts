/** The `values` of a row: its cells as bare data, for a script that gets JSON from the shell. No other form has them. */

import { cleanText } from '../redact/plain-text.ts';
import { isRow, type Row, type Section } from './sections.ts';
import { sectionKey } from './structured-shape.ts';

/** By field. A value that isn't set is an empty list, and an unknown one is absent. */
export type BareValues = Readonly<Record<string, readonly (string | number)[]>>;

/** Adds the values to the paged table of a rendered answer. They come after the fitting, so they cost a page no rows. */
export function withBareValues(structured: Record<string, unknown>, sections: readonly Section[]): Record<string, unknown> {
  const table = sections.filter((section) => section.form === 'table').find(({ page }) => page !== undefined);
  if (table?.rows[0]?.['values'] === undefined) return structured;
  const key = sectionKey(table.name);
  const shownRows = structured[key];
  if (!Array.isArray(shownRows)) return structured;
  return { ...structured, [key]: shownRows.map((row, index) => ({ ...row, values: cleanValues(table.rows[index]) })) };
}

function cleanValues(row: Row | undefined): Readonly<Record<string, unknown>> {
  const values: unknown = row?.['values'];
  const clean = (item: unknown): unknown => (typeof item === 'string' ? cleanText(item) : item);
  return Object.fromEntries(
    Object.entries(isRow(values) ? values : {}).map(([field, items]) => [field, [items].flat().map(clean)]),
  );
}
