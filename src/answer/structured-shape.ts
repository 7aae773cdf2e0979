/** Defines the property names used in structured output. Shared by the renderer and the output schema. */
import type { Kind } from './spec.ts';

/** Suffixes that give a value's unit. */
const SUFFIXES: Partial<Record<Kind, string>> = {
  bytes: '_bytes',
  percent: '_pct',
  duration: '_s',
  rate: '_bytes_per_s',
};

/** Appends the unit to a column name unless it is already there. For example, `mem` becomes `mem_bytes`. */
export function columnKey(name: string, kind: Kind): string {
  const suffix = SUFFIXES[kind] ?? '';
  return name.endsWith(suffix) ? name : name + suffix;
}

const RESERVED: ReadonlySet<string> = new Set([
  'summary',
  'shown',
  'unexpected_gaps',
  'coverage',
  'coverage_why',
  'problems',
  'hidden',
  'redacted',
  'notes',
  'next',
  'cursor',
]);

/** Renames a section if its name clashes with a reserved answer key: `notes` → `notes_section`. */
export function sectionKey(name: string): string {
  return RESERVED.has(name) ? `${name}_section` : name;
}
