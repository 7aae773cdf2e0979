import { type Column, detail } from '../../answer/spec.ts';

/** The same table, whose text leaves out some columns. Structured output, CSV and `fields=` keep them. */
export function withoutInText<T extends { readonly columns: Readonly<Record<string, Column>> }>(
  table: T,
  names: readonly (keyof T['columns'])[],
): T {
  const columns = Object.entries(table.columns).map(([name, column]) => [name, names.includes(name) ? detail(column) : column]);
  return { ...table, columns: Object.fromEntries(columns) };
}
