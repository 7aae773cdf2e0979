/** Draws any section of an answer from its keys alone, for those that have no drawing of their own. */

import { formatBytes, formatDuration, formatRate, shortList } from '../answer/units.ts';
import { type Answer, items, type Row, record, rows } from './answers.ts';
import { muted } from './elements.ts';
import { count, plainWords } from './format.ts';
import { timeText } from './local-time.ts';
import { part, type ViewContext } from './parts.ts';
import { andMore, percent } from './table.ts';
import { type Child, h } from './tree.ts';

const MAX_ROWS = 50;

/** The keys that describe an answer, or that the header draws. */
const SKIPPED_KEYS = [
  'headline',
  ...['as_of', 'summary', 'subject', 'asked', 'coverage', 'coverage_why', 'problems', 'hidden', 'notes', 'cursor', 'redacted'],
  ...['verdict', 'counts', 'incomplete_checks', 'troubles', 'details', 'accepted', 'unseen'],
  ...['datastores', 'server_jobs', 'server_hosts', 'server_groups', 'by_design'],
];

/** A key ends with its unit. */
const UNITS: readonly (readonly [suffix: string, format: (value: number) => string])[] = [
  ['_bytes_per_s', formatRate],
  ['_bytes', formatBytes],
  ['_pct', percent],
  ['_s', formatDuration],
];

const ISO_TIME = /^\d{4}-\d\d-\d\dT[\d:]+Z$/;

/** Returns a value's label, and the value with its unit. */
function formatField([key, value]: readonly [string, unknown]): readonly [string, string] {
  const [suffix = '', format] = UNITS.find(([suffix]) => key.endsWith(suffix)) ?? [];
  const label = key.slice(0, key.length - suffix.length).replaceAll('_', ' ');
  if (typeof value === 'number' && format !== undefined) return [label, format(value)];
  if (typeof value === 'boolean') return [label, value ? 'yes' : 'no'];
  const words = [value].flat().join(', ');
  return [label, ISO_TIME.test(words) ? timeText(Date.parse(words) / 1000, true) : words];
}

/** Draws a row as labelled values, which wrap where a table's columns wouldn't fit. */
export function labelledValues(row: Row): Child {
  return h(
    'p.labelled-values',
    Object.entries(row)
      .map(formatField)
      .map(([label, words]) => h('span', muted(label), ' ', words)),
  );
}

export function plainRows(tableRows: readonly Row[]): Child {
  return [tableRows.slice(0, MAX_ROWS).map(labelledValues), andMore(tableRows.length - MAX_ROWS)];
}

/** Draws all sections of an answer, apart from those that are drawn already. */
export function plainParts(context: ViewContext, answer: Answer, drawnSections: readonly string[]): Child {
  return Object.entries(answer).map(([key, section]) => {
    if (SKIPPED_KEYS.includes(key) || drawnSections.includes(key)) return undefined;
    const name = plainWords(key);
    if (typeof section === 'string') return part(context, name, count(section.split('\n').length, 'line'), h('pre', section));
    const entries = Object.entries(record(section));
    const [first] = entries;
    if (first === undefined) return undefined;
    const isTable = entries.every(([, values]) => Array.isArray(values));
    if (!isTable) return part(context, name, recordHeading(first), labelledValues(record(section)));
    // The heading names the first rows: findings by their title, and other rows by their first column.
    const [column, values] = entries.find(([column]) => column === 'what') ?? first;
    const rowNames = items(values).flatMap((value) => (value === null ? [] : formatField([column, value])[1]));
    return part(context, name, shortList([...new Set(rowNames)], 3), plainRows(rows(answer, key)));
  });
}

/** Makes a heading from a section's first field. A `state` needs no label, because the section's name says whose it is. */
function recordHeading(first: readonly [string, unknown]): string {
  const [label, words] = formatField(first);
  return label === 'state' ? words : `${label}: ${words}`;
}
