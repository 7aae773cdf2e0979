/**
 * Turns each section of an answer into a *block*, a list of lines that can be cut after any line:
 *
 *     a table                                  a line per row, with tabs between the cells
 *     a record (one row), or entries           a line per key: `cpus: 48`
 *     prose, such as a log                     its own lines, between delimiters
 *
 * A line that is too long is shortened, and marked `isCut`, so that the answer can offer a cursor for what is missing.
 */

import { cleanText, fenceText, oneLine } from '../redact/plain-text.ts';
import { firstFitting, shorten, wholeWithin } from '../util/words/cut.ts';
import { buildUpTo, WEIGHT } from './budget.ts';
import type { BuiltUnit } from './rest.ts';
import {
  cellOf,
  type EntriesSection,
  type NamedColumn,
  type ProseSection,
  proseLines,
  type RecordSection,
  type Row,
  type Section,
  type TableSection,
} from './sections.ts';
import type { Kind } from './spec.ts';
import { type Block, type BlockContent, createBlock, type Limits, lineSize } from './text-blocks.ts';
import { beginsLikeOurs, quoteIfLikeOurs } from './text-lines.ts';
import { formatCell, formatForecast, isAbsent } from './units.ts';

/** Longer cells are truncated. */
export const MAX_CELL_CHARS = 200;
/** Length limits for the cells of a table, longest first. The first one that makes the row short enough is used. */
const CELL_CAPS = [MAX_CELL_CHARS, 100, 50, 25, 12, 6] as const;
/** Length limits for a single-column table, which is effectively a list of lines. */
const LINE_CAPS = [600, ...CELL_CAPS] as const;
/** The cells of a `long` column may be this many times as long as others. */
const LONG_CELL_FACTOR = 3;
/** Limits for the `key: value` lines of a section that isn't a table. */
const MAX_KEY_CHARS = 100;
const MAX_VALUE_CHARS = 1000;

/** A row, value or line of a section. */
interface UnitLine extends BuiltUnit {
  readonly line: string;
}

export interface SectionBlock extends Block {
  readonly section: Section;
  readonly built: readonly UnitLine[];
}

const truncationLine = (total: number) => (count: number) => `... ${count} of ${total} shown`;

/** Empty lists and strings count as blank too, so a column that contains nothing else is omitted. */
function isBlank(value: unknown): boolean {
  return isAbsent(value) || value === '' || (Array.isArray(value) && value.length === 0);
}

/**
 * Formats a cell in at most `cellMax` characters, unless its column is marked:
 * - `forecast`: a time until something is full, which may be shown as `over a year`
 * - `whole` or `verbatim`: text such as a command, which is shown whole or replaced with a placeholder
 * - `long`: evidence, which gets more room
 */
function cellText(row: Row, column: NamedColumn, cellMax: number, { now, row: rowMax }: Pick<Limits, 'now' | 'row'>): string {
  const [, { kind, long, whole, verbatim, forecast }] = column;
  const value = cellOf(row, column);
  if (forecast === true && typeof value === 'number' && !isAbsent(value)) return formatForecast(value);
  if (verbatim === true && typeof value === 'string') return wholeWithin(cleanText(value), rowMax);
  if (whole === true) {
    // This cell must never be cut. Format it with room to spare, so that one that is too long still exceeds `rowMax`, and
    // `wholeWithin` replaces it with a placeholder.
    const generousMax = 2 * rowMax;
    return wholeWithin(formatCell(kind, value, { now, max: generousMax }) ?? '', rowMax);
  }
  const max = long === true ? LONG_CELL_FACTOR * cellMax : cellMax;
  return formatCell(kind, value, { now, max }) ?? '';
}

/** Joins cells with tabs, and quotes the first if it could pass for one of the answer's own labels. */
function lineOfCells(cells: readonly string[]): string {
  // Empty cells are invisible, so the first one with text begins the line.
  const first = cells.findIndex((cell) => cell !== '');
  return cells.map((cell, at) => (at === first ? quoteIfLikeOurs(cell) : cell)).join('\t');
}

const UNLIMITED = Number.POSITIVE_INFINITY;

/** Takes the whole line if it has at most `max` characters, and otherwise the one that `cut` makes. */
function wholeOrCut(index: number, whole: string, max: number, cut: () => string): UnitLine {
  const line = whole.length <= max ? whole : cut();
  return { index, line, isCut: line !== whole };
}

function buildLines<T>(items: readonly T[], limits: Limits, build: (item: T, index: number) => UnitLine): readonly UnitLine[] {
  return buildUpTo(limits.total, items, build, ({ line }) => lineSize(line));
}

function unitsBlock(section: Section, built: readonly UnitLine[], content: Omit<BlockContent, 'lines'>): SectionBlock {
  return { ...createBlock({ ...content, lines: built.map(({ line }) => line) }), section, built };
}

function emptyBlock(section: Section, title: readonly string[]): SectionBlock {
  return unitsBlock(section, [], { weight: WEIGHT.section, head: [...title, '(empty)'] });
}

function tableBlock(section: TableSection, title: readonly string[], limits: Limits): SectionBlock {
  const { rows, page } = section;
  // Blank columns are left out, unless the caller asked for them by name.
  const columns = section.hasChosenColumns
    ? section.columns
    : section.columns.filter(([key, { from }]) => rows.some((row) => !isBlank(row[from ?? key])));
  const wholeLine = (row: Row) =>
    lineOfCells(columns.map((column) => cellText(row, column, UNLIMITED, { now: limits.now, row: UNLIMITED })));
  const cutLine = (row: Row) =>
    firstFitting(columns.length === 1 ? LINE_CAPS : CELL_CAPS, limits.row, (max) =>
      lineOfCells(columns.map((column) => cellText(row, column, max, limits))),
    );
  // A table that is no longer than one row may be is shown whole: cutting it would save little, and cost a call.
  const isShort = buildUpTo(limits.row, rows, wholeLine, lineSize).join('\n').length < limits.row;
  const usualWholeMax = isShort ? limits.row : Math.min(limits.row, MAX_CELL_CHARS);
  const wholeMax = Math.max(limits.wholeUpTo(section), usualWholeMax);
  const built = buildLines(rows, limits, (row, index) => wholeOrCut(index, wholeLine(row), wholeMax, () => cutLine(row)));
  const header = rows.length === 0 ? [] : [columns.map(([key]) => key).join('\t')];
  const content = { head: [...title, ...header], units: rows.length };
  // A paged table needs no truncation notice, because the headline has the row counts. It always shows at least one row, so that
  // paging advances.
  if (page !== undefined) return unitsBlock(section, built, { ...content, weight: WEIGHT.pagedTable, minUnits: 1 });
  return unitsBlock(section, built, { ...content, weight: WEIGHT.section, more: truncationLine(rows.length) });
}

type KeyedValue = readonly [key: string, kind: Kind | undefined, value: unknown];

/** Builds a block of lines such as `cpus: 48`. A key without a value gets no line. */
function pairBlock(section: Section, pairs: readonly KeyedValue[], title: readonly string[], limits: Limits): SectionBlock {
  const { now } = limits;
  const built = pairs.flatMap(([key, kind, value], index) => {
    const whole = formatCell(kind, value, { now, max: UNLIMITED });
    if (whole === undefined) return [];
    const lineWith = (text = '') => `${key}: ${text}`.trimEnd();
    const cut = () => lineWith(formatCell(kind, value, { now, max: Math.min(limits.row, MAX_VALUE_CHARS) }));
    return [wholeOrCut(index, lineWith(whole), limits.wholeUpTo(section), cut)];
  });
  if (built.length === 0) return emptyBlock(section, title);
  return unitsBlock(section, built, { weight: WEIGHT.section, head: title, more: truncationLine(built.length) });
}

function recordBlock(section: RecordSection, title: readonly string[], limits: Limits): SectionBlock {
  const pairs = section.columns.map(([key, { kind, from }]): KeyedValue => [key, kind, section.row[from ?? key]]);
  return pairBlock(section, pairs, title, limits);
}

/** Quotes a key from the cluster if, with its colon, it would look like one of the answer's own labels, such as `Next:`. */
function safeEntryKey(key: string): string {
  const cleanKey = oneLine(key, MAX_KEY_CHARS);
  return beginsLikeOurs(`${cleanKey}:`) ? `"${cleanKey}"` : cleanKey;
}

function entriesBlock(section: EntriesSection, title: readonly string[], limits: Limits): SectionBlock {
  const pairs = section.entries.map(([key, value]): KeyedValue => [safeEntryKey(key), undefined, value]);
  return pairBlock(section, pairs, title, limits);
}

/** Builds the block for free text from the cluster, such as a log. `fenceText` puts it between delimiters. */
function proseBlock(section: ProseSection, title: readonly string[], limits: Limits): SectionBlock {
  const all = proseLines(section);
  if (all.every((line) => line.trim() === '')) return emptyBlock(section, title);
  const built = buildLines(all, limits, (line, index) => {
    const whole = quoteIfLikeOurs(line);
    return wholeOrCut(index, whole, limits.wholeUpTo(section), () => shorten(whole, limits.row));
  });
  return unitsBlock(section, built, {
    weight: WEIGHT.section,
    head: title,
    units: all.length,
    more: (count) => `... ${count} of ${all.length} lines shown`,
    wrap: (keptLines) => (keptLines.length === 0 ? [] : [fenceText(keptLines.join('\n'))]),
    // Measure the delimiters that `fenceText` puts around a text.
    wrapChars: fenceText('x').length - 'x'.length,
  });
}

/** Builds a section title: `## guests (12)`, or `## guests (0 visible)` if the list is empty but may be incomplete. */
export function titleOf(section: Section, isIncomplete: boolean): string {
  if (section.form === 'record' || section.form === 'prose') return `## ${section.name}`;
  const count = section.form === 'entries' ? section.entries.length : (section.page?.of ?? section.rows.length);
  return `## ${section.name} (${count === 0 && isIncomplete ? '0 visible' : count})`;
}

export function sectionBlock(section: Section, title: readonly string[], limits: Limits): SectionBlock {
  switch (section.form) {
    case 'table':
      return tableBlock(section, title, limits);
    case 'record':
      return recordBlock(section, title, limits);
    case 'entries':
      return entriesBlock(section, title, limits);
    case 'prose':
      return proseBlock(section, title, limits);
  }
}
