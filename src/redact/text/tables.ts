import { hideSpans, type Span } from '../hide.ts';
import type { Scrubbed } from '../marker.ts';
import { isHarmless } from './harmless.ts';
import { isPasswordLabel, PASSWORD_NAME } from './labels.ts';

/** Cell separators: HTML tags, Markdown pipes, tabs, semicolons, commas and runs of spaces. */
const SEPARATORS = [/<\/?t[hd]\b[^<>]*>/gi, /\|/g, /\t/g, /;/g, /,/g, / {2,}/g] as const;

/** The delimiter row under a Markdown table's header. */
const DELIMITER_ROW = /^[\s|:]*-[\s|:-]*$/;

/** Matches a column heading: short, with no digits or sentence punctuation. */
const HEADING = /^[^\d.:!?]{0,30}$/;

/** A table's password columns. */
interface Columns {
  readonly separator: RegExp;
  /** The number of cells in each row. A row with another number ends the table. */
  readonly count: number;
  /** The indexes of the password columns. */
  readonly secret: readonly number[];
}

/** The text between separators. Empty pieces are kept, so that columns keep their position. */
function splitSpan(text: string, { start, end }: Span, separator: RegExp): readonly Span[] {
  const pieces: Span[] = [];
  let from = start;
  for (const { index, 0: separatorText } of text.slice(start, end).matchAll(separator)) {
    pieces.push({ start: from, end: start + index });
    from = start + index + separatorText.length;
  }
  return [...pieces, { start: from, end }];
}

/** Splits a row into cells, trimming whitespace, quotes, backticks and asterisks. */
function splitCells(text: string, row: Span, separator: RegExp): readonly Span[] {
  return splitSpan(text, row, separator).map((piece) => {
    const cell = text.slice(piece.start, piece.end);
    const content = cell.replace(/^[\s"'`*]+/, '');
    const start = piece.end - content.length;
    return { start, end: start + content.replace(/(?<![\s"'`*])[\s"'`*]+$/, '').length };
  });
}

/** If this row is a table header with password columns, returns those columns. */
function parseHeader(text: string, row: Span, next: Span): Columns | undefined {
  const below = text.slice(next.start, next.end);
  for (const separator of SEPARATORS) {
    const cells = splitCells(text, row, separator);
    const names = cells.map(({ start, end }) => text.slice(start, end));
    const secret = names.flatMap((name, i) => (isPasswordLabel(name) ? [i] : []));
    if (cells.length < 2 || secret.length === 0) continue;
    const isHeading =
      DELIMITER_ROW.test(below) ||
      (names.every((name) => HEADING.test(name)) && splitCells(text, next, separator).length === cells.length);
    if (isHeading) return { separator, count: cells.length, secret };
  }
  return undefined;
}

/** Redacts password columns in Markdown, HTML, CSV and space-aligned tables. */
export function scrubTables(text: string): Scrubbed {
  if (!PASSWORD_NAME.test(text)) return { text, redacted: 0 };
  const rowSeparator = /<tr\b/i.test(text) ? /<tr\b/gi : /\n/g;
  const rows = splitSpan(text, { start: 0, end: text.length }, rowSeparator);
  const passwords: Span[] = [];
  let columns: Columns | undefined;
  for (const [i, row] of rows.entries()) {
    const next = rows[i + 1];
    const cells = columns === undefined ? [] : splitCells(text, row, columns.separator);
    // A row that isn't part of the current table may be the header of a new one.
    if (columns === undefined || cells.length !== columns.count) {
      columns = next === undefined ? undefined : parseHeader(text, row, next);
      continue;
    }
    passwords.push(
      ...columns.secret.flatMap((column) => cells[column] ?? []).filter(({ start, end }) => !isHarmless(text.slice(start, end))),
    );
  }
  return hideSpans(text, passwords);
}
