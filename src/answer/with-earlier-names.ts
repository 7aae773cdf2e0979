import { EARLIER_NAMES, type EarlierNames } from './earlier-releases.ts';
import type { Column, Columns, OutputSpec, SectionSpec } from './spec.ts';
import { columnKey } from './structured-shape.ts';

/** Adds a tool's earlier names to its declaration, as deprecated twins of today's sections and columns. */
export function withEarlierNames(tool: string, output: OutputSpec): OutputSpec {
  const earlier = EARLIER_NAMES[tool];
  if (earlier === undefined) return output;
  const current = Object.entries(output).map(([name, section]): [string, SectionSpec] => [
    name,
    'columns' in section ? { ...section, columns: withEarlierColumns(earlier, name, section.columns) } : section,
  ]);
  const aliases = Object.entries(earlier.sections ?? {}).flatMap(([oldName, from]) =>
    current.flatMap(([name, section]): [string, SectionSpec][] =>
      name === from ? [[oldName, { ...section, deprecated: true, from }]] : [],
    ),
  );
  return Object.fromEntries(firstOfEachName([...current, ...aliases]));
}

function withEarlierColumns({ keys, kept }: EarlierNames, section: string, columns: Columns): Columns {
  const current = Object.entries(columns).map(([name, column]): [string, Column] => [
    name,
    column.extra === true && kept?.[section]?.includes(name) ? { ...column, deprecated: true } : column,
  ]);
  const aliases = Object.entries(keys?.[section] ?? {}).flatMap(([oldName, key]) =>
    current.flatMap(([from, { kind }]) => (columnKey(from, kind) === key ? [aliasColumn(oldName, from, kind)] : [])),
  );
  return Object.fromEntries(firstOfEachName([...current, ...aliases]));
}

/** A column's name is its key without the unit. An old key that had no unit is a plain number. */
function aliasColumn(oldKey: string, from: string, kind: Column['kind']): [string, Column] {
  const unit = columnKey('', kind);
  if (!oldKey.endsWith(unit)) return [oldKey, { kind: 'number', deprecated: true, from }];
  return [oldKey.slice(0, oldKey.length - unit.length), { kind, deprecated: true, from }];
}

/** Where one name can't have both meanings, the first entry, which is today's, stays. */
function firstOfEachName<T>(entries: readonly [string, T][]): readonly [string, T][] {
  return entries.filter(([name], index) => entries.findIndex(([other]) => other === name) === index);
}
