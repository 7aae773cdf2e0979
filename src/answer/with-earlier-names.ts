import { EARLIER_NAMES, type EarlierNames } from './earlier-releases.ts';
import type { Column, Columns, OutputSpec, SectionSpec } from './spec.ts';
import { columnKey } from './structured-shape.ts';

/** Adds the names that earlier releases used to a tool's output, as deprecated aliases of the current sections and columns. */
export function withEarlierNames(tool: string, output: OutputSpec): OutputSpec {
  const earlier = EARLIER_NAMES[tool];
  if (earlier === undefined) return output;
  const current = Object.entries(output).map(([name, section]): [string, SectionSpec] => [
    name,
    'columns' in section ? { ...section, columns: withEarlierColumns(earlier, name, section.columns) } : section,
  ]);
  const aliases = Object.entries(earlier.sections ?? {}).flatMap(([oldName, currentName]) =>
    current.flatMap(([name, section]): [string, SectionSpec][] =>
      name === currentName ? [[oldName, { ...section, deprecated: true, from: currentName }]] : [],
    ),
  );
  return Object.fromEntries(firstOfEachName([...current, ...aliases]));
}

function withEarlierColumns(
  { keys: renamedKeys, kept: formerDefaultColumns }: EarlierNames,
  section: string,
  columns: Columns,
): Columns {
  // Structured output has every `deprecated` column. So that mark keeps a column there that is now hidden by default.
  const current = Object.entries(columns).map(([name, column]): [string, Column] => [
    name,
    column.isOnlyOnRequest === true && formerDefaultColumns?.[section]?.includes(name) ? { ...column, deprecated: true } : column,
  ]);
  // A key is a column's name plus its unit, such as `disk_bytes`. An alias takes its value `from` the current column.
  const aliases = Object.entries(renamedKeys?.[section] ?? {}).flatMap(([oldKey, currentKey]) =>
    current.flatMap(([currentName, { kind }]) =>
      columnKey(currentName, kind) === currentKey ? [aliasColumn(oldKey, currentName, kind)] : [],
    ),
  );
  return Object.fromEntries(firstOfEachName([...current, ...aliases]));
}

/**
 * Declares the column for an old key, such as `disk` for `disk_bytes`. A key without its unit's suffix becomes a plain
 * number.
 */
function aliasColumn(oldKey: string, currentName: string, kind: Column['kind']): [string, Column] {
  const unitSuffix = columnKey('', kind);
  if (!oldKey.endsWith(unitSuffix)) return [oldKey, { kind: 'number', deprecated: true, from: currentName }];
  return [oldKey.slice(0, oldKey.length - unitSuffix.length), { kind, deprecated: true, from: currentName }];
}

/** If an old name is now used for something else, the current meaning wins, because it comes first. */
function firstOfEachName<T>(entries: readonly [string, T][]): readonly [string, T][] {
  return entries.filter(([name], index) => entries.findIndex(([other]) => other === name) === index);
}
