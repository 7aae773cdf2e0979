/** Renders an answer as text: a headline, sections, and notes about missing data. */

import type { Gaps } from '../api/reading.ts';
import { cleanText, fenceText, oneLine } from '../redact/plain-text.ts';
import { firstFitting, portion, shorten, wholeWithin } from '../util/words/cut.ts';
import type { Answer, RenderOptions } from './answer.ts';
import { buildUpTo, fitToBudget, type Part, WEIGHT } from './budget.ts';
import { countKinds, coverageReason, groupProblems, hiddenLines, manyClusters, problemLine } from './gap-groups.ts';
import { redactionNotice, redactionsIn, truncationNotice, unfinishedNotice } from './notices.ts';
import { describeProgress, type Page, type Progress, progressOf } from './page.ts';
import {
  cellOf,
  type EntriesSection,
  type NamedColumn,
  type ProseSection,
  pagedTable,
  type RecordSection,
  type Row,
  type Section,
  type TableSection,
} from './sections.ts';
import { withProgress } from './summary.ts';
import { beginsLikeOurs, cursorLine, LABELS, quoteIfLikeOurs } from './text-lines.ts';
import { formatCell, formatForecast, isAbsent } from './units.ts';
import { type AnswerGaps, weighGaps } from './weigh-gaps.ts';

/** Longer cells are truncated. */
export const MAX_CELL_CHARS = 200;
/** Length limits for the cells of a table, longest first. The first one that makes the row short enough is used. */
const CELL_CAPS = [MAX_CELL_CHARS, 100, 50, 25, 12, 6] as const;
/** Length limits for a single-column table, which is effectively a list of lines. */
const LINE_CAPS = [600, ...CELL_CAPS] as const;

/** Maximum lengths in characters, calculated from the budget. */
type Limits = Readonly<ReturnType<typeof limitsOf>>;

function limitsOf(options: RenderOptions) {
  const { maxChars, now } = options;
  return {
    /** The current time, used to format ages. */
    now,
    total: maxChars,
    headline: portion(maxChars, 0.15, 60, 450),
    /** Maximum length of a table row, a record value or a line of prose. */
    row: portion(maxChars, 0.2, 60, 2000),
    /** Maximum length of a note or a line about missing data. */
    footer: portion(maxChars, 0.12, 60, 400),
  };
}

/** A section of text that can be truncated. `lines(n)` renders it with only its first n rows or lines. */
interface Block extends Part {
  lines(count: number): readonly string[];
}

interface BlockContent {
  readonly weight: number;
  readonly head?: readonly string[];
  /** The lines of the list. The caller may leave out trailing lines that could never fit in the character budget. */
  readonly lines: readonly string[];
  /** Total number of lines, including any that are omitted. */
  readonly units?: number;
  /** Number of lines that are always shown. */
  readonly minUnits?: number;
  /** Returns the truncation notice that follows the first `shown` lines. */
  readonly more?: (count: number) => string;
  /** Wraps the lines in a header and footer, whose combined length is `wrapping`. */
  readonly wrap?: (lines: readonly string[]) => readonly string[];
  readonly wrapping?: number;
}

/** Length of a line, including its newline. */
function lineSize(line: string): number {
  return line.length + 1;
}

function block(content: BlockContent): Block {
  const { weight, head = [], lines, units = lines.length, minUnits = 0, more, wrap = (all) => all, wrapping = 0 } = content;
  return {
    weight,
    fixedChars: head.reduce((sum, line) => sum + lineSize(line), wrapping),
    sizes: lines.map(lineSize),
    units,
    minUnits,
    noticeChars: (count) => (more === undefined ? 0 : lineSize(more(count))),
    lines: (count) => [...head, ...wrap(lines.slice(0, count)), ...(more === undefined || count === units ? [] : [more(count)])],
  };
}

const truncationLine = (units: number) => (shown: number) => `... ${shown} of ${units} shown`;

/** Empty lists and strings count as blank too, so a column that contains nothing else is omitted. */
function isBlank(value: unknown): boolean {
  return isAbsent(value) || value === '' || (Array.isArray(value) && value.length === 0);
}

function cellText(row: Row, column: NamedColumn, max: number, { now, row: rowMax }: Limits): string {
  const [, { kind, long, whole, forecast }] = column;
  const value = cellOf(row, column);
  if (forecast === true && typeof value === 'number' && !isAbsent(value)) return formatForecast(value);
  if (whole !== true) return formatCell(kind, value, { now, max: long === true ? 3 * max : max }) ?? '';
  return wholeWithin(formatCell(kind, value, { now, max: 2 * rowMax }) ?? '', rowMax);
}

/** Joins cells with tabs, and quotes the first if it could pass for one of the answer's own labels. */
function lineOfCells(cells: readonly string[]): string {
  // Empty cells are invisible, so the first one with text begins the line.
  const first = cells.findIndex((cell) => cell !== '');
  return cells.map((cell, at) => (at === first ? quoteIfLikeOurs(cell) : cell)).join('\t');
}

function tableBlock(section: TableSection, title: readonly string[], limits: Limits): Block {
  const { rows, page } = section;
  const columns = section.asked ? section.columns : section.columns.filter(([key]) => rows.some((row) => !isBlank(row[key])));
  const rowLine = (row: Row) =>
    firstFitting(columns.length === 1 ? LINE_CAPS : CELL_CAPS, limits.row, (max) =>
      lineOfCells(columns.map((column) => cellText(row, column, max, limits))),
    );
  const header = rows.length === 0 ? [] : [columns.map(([key]) => key).join('\t')];
  const lines = buildUpTo(limits.total, rows, rowLine, lineSize);
  const content = { head: [...title, ...header], lines, units: rows.length };
  // A paged table needs no truncation notice, because the headline has the row counts. It always shows at least one row, so that
  // paging advances.
  if (page !== undefined) return block({ ...content, weight: WEIGHT.pagedTable, minUnits: 1 });
  return block({ ...content, weight: WEIGHT.section, more: truncationLine(rows.length) });
}

function pairBlock(pairs: readonly (readonly [string, string | undefined])[], title: readonly string[]): Block {
  const lines = pairs.flatMap(([key, value]) => (value === undefined ? [] : [`${key}: ${value}`.trimEnd()]));
  return block({
    weight: WEIGHT.section,
    head: title,
    lines: lines.length === 0 ? ['(empty)'] : lines,
    more: truncationLine(lines.length),
  });
}

function recordBlock(section: RecordSection, title: readonly string[], limits: Limits): Block {
  const options = { now: limits.now, max: Math.min(limits.row, 1000) };
  return pairBlock(
    section.columns.map(([key, { kind }]) => [key, formatCell(kind, section.row[key], options)] as const),
    title,
  );
}

/** Quotes a key from the cluster if, with its colon, it would look like one of the answer's own labels, such as `Next:`. */
function safeEntryKey(key: string): string {
  const cleanKey = oneLine(key, 100);
  return beginsLikeOurs(`${cleanKey}:`) ? `"${cleanKey}"` : cleanKey;
}

function entriesBlock(section: EntriesSection, title: readonly string[], limits: Limits): Block {
  const options = { now: limits.now, max: Math.min(limits.row, 1000) };
  return pairBlock(
    section.entries.map(([key, value]) => [safeEntryKey(key), formatCell(undefined, value, options)] as const),
    title,
  );
}

function proseBlock(section: ProseSection, title: readonly string[], limits: Limits): Block {
  const cleaned = cleanText(section.text, { multiline: true }).trimEnd();
  if (cleaned.trim() === '') return block({ weight: WEIGHT.section, head: title, lines: ['(empty)'] });
  const all = cleaned.split('\n');
  const lines = buildUpTo(limits.total, all, (line) => shorten(quoteIfLikeOurs(line), limits.row), lineSize);
  return block({
    weight: WEIGHT.section,
    head: title,
    lines,
    units: all.length,
    more: (count) => `... ${count} of ${all.length} lines shown`,
    wrap: (keptLines) => (keptLines.length === 0 ? [] : [fenceText(keptLines.join('\n'))]),
    wrapping: fenceText('x').length - 1,
  });
}

/** Builds a section title: `## guests (12)`, or `## guests (0 visible)` if the list is empty but may be incomplete. */
function titleOf(section: Section, isIncomplete: boolean): string {
  if (section.form === 'record' || section.form === 'prose') return `## ${section.name}`;
  const count = section.form === 'entries' ? section.entries.length : (section.page?.of ?? section.rows.length);
  return `## ${section.name} (${count === 0 && isIncomplete ? '0 visible' : count})`;
}

function sectionBlock(section: Section, title: readonly string[], limits: Limits): Block {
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

type OutsideSections = AnswerGaps & Pick<Answer, 'headline' | 'subline' | 'notes' | 'next'>;

function problemsBlock(gaps: Gaps, limits: Limits): Block {
  const groups = groupProblems(gaps.problems);
  const hasSeveralClusters = manyClusters(gaps.problems);
  const lines = groups.map((group) => problemLine(group, limits.footer, hasSeveralClusters));
  const more = (groupCount: number) => {
    const rest = groups.slice(groupCount);
    const count = rest.reduce((sum, group) => sum + group.places.length, 0);
    return shorten(`${LABELS.problem}: ${count} more, not shown (${countKinds(rest)})`, Math.min(limits.footer, 160));
  };
  return block({ weight: WEIGHT.gaps, lines, more });
}

function hiddenBlock(gaps: Gaps, limits: Limits): Block {
  const lines = hiddenLines(gaps.hidden, limits.footer);
  return block({ weight: WEIGHT.gaps, lines, more: (count) => `${LABELS.hidden}: ${lines.length - count} more, not shown` });
}

function labelledBlock(label: string, texts: readonly string[], limits: Limits): Block {
  const lines = texts.map((text) => `${label}: ${oneLine(text, limits.footer)}`);
  return block({ weight: WEIGHT.notes, lines, more: (count) => `${label}: ${lines.length - count} more, not shown` });
}

function openingLines(answer: OutsideSections, limits: Limits, progress: string | undefined, name: string | undefined): string[] {
  const lineOf = (words: string): string => quoteIfLikeOurs(oneLine(words, limits.headline));
  const shown = progress !== undefined && name !== undefined ? `${name}: ${progress}` : progress;
  const first = lineOf(answer.headline);
  return answer.subline ? [first, withProgress(lineOf(answer.subline), shown)] : [withProgress(first, shown)];
}

function cursorLines(
  progress: Progress | undefined,
  page: Page<Row> | undefined,
  cursorFor: RenderOptions['cursorFor'],
): string[] {
  if (progress?.after === undefined || page === undefined) return [];
  const left = page.available - progress.shown;
  const rest = left > 0 ? `${left}${progress.soFar ? '+' : ''} more` : 'the rest';
  return [cursorLine(rest, cursorFor(progress.after, progress.reached))];
}

/** Truncates the text as a last resort. Keeps the cursor line (`end`), unless that would leave too little room for `body`. */
function clamp(body: readonly string[], end: readonly string[], maxChars: number): string {
  const last = end.join('\n');
  const text = body.join('\n');
  const room = maxChars - last.length - 1;
  return room < 40 ? shorten(text, maxChars) : `${shorten(text, room)}\n${last}`;
}

/**
 * Renders the text form within `options.maxChars` characters.
 *
 * @param answer the headline, gaps, notes and next steps; the data comes in `sections`
 */
export function renderText(sections: readonly Section[], answer: OutsideSections, options: RenderOptions): string {
  const limits = limitsOf(options);
  const { maxChars } = options;
  const hasSeveralSections = sections.length > 1;
  const isIncomplete = answer.gaps.coverage !== 'complete';
  const paged = pagedTable(sections);
  const unfinished = paged?.page.unfinished;
  const { unexpectedGaps, notCheckedLine } = weighGaps(answer);
  const why = coverageReason(unexpectedGaps);

  const bodies = sections.map((section) =>
    sectionBlock(section, hasSeveralSections ? [titleOf(section, isIncomplete)] : [], limits),
  );
  const pagedBody = bodies[sections.findIndex((section) => section.name === paged?.name)];
  const problems = problemsBlock(unexpectedGaps, limits);
  const hidden = hiddenBlock(unexpectedGaps, limits);
  const notes = labelledBlock(LABELS.note, answer.notes ?? [], limits);
  const next = labelledBlock(LABELS.next, answer.next?.map(String) ?? [], limits);
  // The `Not checked:` line lists all expected gaps, so it gets twice the usual length.
  const lastLine = notCheckedLine === undefined ? [] : [oneLine(notCheckedLine, 2 * limits.footer)];
  const notChecked = block({ weight: WEIGHT.notes, lines: lastLine, more: () => `${LABELS.notChecked}: 1 more, not shown` });
  const blocks = [...bodies, problems, hidden, notes, next, notChecked];

  const unfinishedLine = unfinished === undefined ? [] : [`${LABELS.note}: ${unfinishedNotice(unfinished.why, limits.footer)}`];
  const coverageLine = why === undefined ? [] : [`${LABELS.coverage}: ${answer.gaps.coverage} - ${oneLine(why, limits.footer)}`];

  const compose = (shown: readonly number[]) => {
    const lines = new Map(blocks.map((each, index) => [each, each.lines(shown[index] ?? 0)]));
    const linesOf = (each: Block) => lines.get(each) ?? [];
    let progress: Progress | undefined;
    let isCut = false;
    for (const [index, each] of bodies.entries()) {
      const count = shown[index] ?? 0;
      if (each === pagedBody && paged !== undefined) progress = progressOf(paged.page, count);
      else if (count < each.units) isCut = true;
    }
    const outputLines = [
      ...openingLines(answer, limits, progress && describeProgress(progress), hasSeveralSections ? paged?.name : undefined),
      ...bodies.flatMap(linesOf),
      ...unfinishedLine,
      ...linesOf(problems),
      ...linesOf(hidden),
      ...coverageLine,
      ...linesOf(notes),
      ...(isCut ? [`${LABELS.note}: ${truncationNotice(maxChars)}`] : []),
    ];
    const redacted = options.redacted + redactionsIn([...outputLines, ...linesOf(next)].join('\n'));
    const redactedLine = redacted > 0 ? [`${LABELS.redacted}: ${redactionNotice(redacted)}`] : [];
    const body = [...outputLines, ...redactedLine, ...linesOf(next), ...linesOf(notChecked)];
    const end = cursorLines(progress, paged?.page, options.cursorFor);
    return { text: [...body, ...end].join('\n'), body, end };
  };

  const { text, body, end } = fitToBudget(blocks, maxChars, compose);
  return text.length <= maxChars ? text : clamp(body, end, maxChars);
}
