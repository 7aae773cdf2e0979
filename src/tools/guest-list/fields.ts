/** Finds the columns that `fields` means, before anything is read for them. */

import { type Column, type Columns, extra, type TableSpec, text } from '../../answer/spec.ts';
import { inSentence } from '../../answer/units.ts';
import { ApiError } from '../../api/errors.ts';
import { nearest } from '../../config/suggest.ts';

export interface FieldRules {
  readonly table: TableSpec;
  /** For each column, the other names that people try, separated by spaces. */
  readonly aliases: Readonly<Record<string, string>>;
  /** Settings that become a column under their Proxmox name. */
  readonly settings?: { readonly names: readonly string[]; has(name: string): boolean };
}

export interface Fields {
  /** The table, with a column for each alias and setting that was asked for. */
  readonly table: TableSpec;
  /** The columns and settings that were meant, by their own names. */
  readonly names: readonly string[];
}

export function resolveFields(rules: FieldRules, fields: readonly string[] = []): Fields {
  const { columns } = rules.table;
  // The answer about several clusters adds `cluster`.
  const meant = fields.filter((field) => field !== 'cluster').map((field) => ({ field, name: nameMeant(rules, field) }));
  const added = meant
    .filter(({ field }) => !Object.hasOwn(columns, field))
    .map(({ field, name }): [string, Column] => [field, extra({ from: name, ...(columns[name] ?? text()) })]);
  return {
    table: { ...rules.table, columns: { ...columns, ...Object.fromEntries(added) } },
    names: meant.map(({ name }) => name),
  };
}

function nameMeant(rules: FieldRules, field: string): string {
  const plain = field.trim().toLowerCase();
  const joined = plain.replace(/[-\s]+/g, '_');
  const spellings = [plain, joined, joined.replace(/_(?:bytes|pct|s)$/, ''), joined.replace(/s$/, ''), joined.replace(/es$/, '')];
  const name = spellings.map((spelling) => lookUp(rules, spelling)).find((found) => found !== undefined);
  if (name === undefined) throw unknownField(rules, field);
  return name;
}

function lookUp({ table, aliases, settings }: FieldRules, name: string): string | undefined {
  if (Object.hasOwn(table.columns, name)) return name;
  const aliased = Object.keys(aliases).find((column) => aliases[column]?.split(' ').includes(name));
  return aliased ?? (settings?.has(name) ? name : undefined);
}

function unknownField({ table, aliases, settings }: FieldRules, field: string): ApiError {
  const columns = currentNames(table.columns);
  const known = [...columns, ...(settings?.names ?? []), ...Object.values(aliases).flatMap((names) => names.split(' '))];
  const near = nearest(field, known);
  const guess = near.length === 0 ? '' : `Did you mean ${inSentence(near, 'or')}? `;
  return new ApiError('bad-argument', `fields: unknown field ${JSON.stringify(field.slice(0, 60))}`, {
    hint: `${guess}Allowed: ${columns.join(', ')}${settings === undefined ? '' : ', and settings by their Proxmox names'}.`,
  });
}

function currentNames(columns: Columns): readonly string[] {
  return Object.entries(columns).flatMap(([name, { deprecated }]) => (deprecated ? [] : [name]));
}
