/** Picks the few lines of a log that matter. Showing several is safer than relying on a pattern to pick the right one. */

import { groupBy } from '../util/collections/group-by.ts';
import { unique, uniqueBy } from '../util/collections/unique.ts';
import { classifyLogLine, type LineKind, type LogWording, messageOf, shortenError } from './error-line.ts';

export interface LogLine {
  /** The line number, starting at 1. */
  readonly n: number;
  readonly text: string;
}

interface JudgedLine extends LogLine {
  readonly kind: LineKind;
  readonly shape: string;
}

export const MAX_EXCERPT_LINES = 12;
const MAX_LINE_CHARS = 300;
/** This many different errors and warnings are picked before any of the lines that precede them. */
const MAX_LEADING = { errors: 4, warnings: 3 };
const LAST_LINES = 3;
/** Shorter runs of similar lines are kept, because they name different things, such as a guest's disks. */
const MIN_LONG_RUN_LINES = 8;

/**
 * Returns a log's errors and warnings with what precedes them, and its end, in the log's order. Progress and repeats are left out,
 * and long lines are shortened in the middle.
 *
 * @param lines oldest first, without secrets
 */
export function excerptOf(lines: readonly LogLine[], wording: LogWording): readonly LogLine[] {
  const judged = lines
    .filter(({ text }) => messageOf(text) !== '')
    .map((line) => ({ ...line, kind: classifyLogLine(line.text, wording), shape: shapeOf(messageOf(line.text)) }));
  // A run survived the errors that it logged before its last progress.
  const lastProgress = judged.findLast(({ kind }) => kind === 'progress')?.n ?? 0;
  const fatal = judged.find(({ kind, n }) => kind === 'specific' && n > lastProgress);
  const byMessage = groupBy(rankLines(withoutNoise(judged), fatal), ({ text }) => messageOf(text));
  return [...byMessage.values()]
    .map(([line]) => line)
    .slice(0, MAX_EXCERPT_LINES)
    .sort((a, b) => a.n - b.n)
    .map(({ n, text }) => ({ n, text: shortenError(text, MAX_LINE_CHARS) }));
}

/**
 * Lists the lines worth showing, the most important first. A line can appear more than once.
 *
 * @param fatal the error that probably ended the run
 */
function rankLines(lines: readonly JudgedLine[], fatal: JudgedLine | undefined): readonly JudgedLine[] {
  const errors = lines.filter(({ kind }) => kind === 'specific' || kind === 'vague');
  const warnings = lines.filter(({ kind }) => kind === 'warning');
  const mainProblem = errors.find(({ shape }) => shape === fatal?.shape) ?? errors[0] ?? warnings[0];
  const lineBefore = (line: JudgedLine | undefined) => line && lines[lines.indexOf(line) - 1];
  const specificErrors = errors.filter(({ kind }) => kind === 'specific');
  const distinctErrors = unique([...distinctByShape(specificErrors), ...distinctByShape(errors)]);
  const distinctWarnings = distinctByShape(warnings);
  const leadingProblems = [...distinctErrors.slice(0, MAX_LEADING.errors), ...distinctWarnings.slice(0, MAX_LEADING.warnings)];
  return [
    lines.at(-1),
    mainProblem,
    lineBefore(mainProblem),
    ...leadingProblems,
    ...leadingProblems.map(lineBefore),
    ...distinctErrors,
    ...distinctWarnings,
    lineBefore(lineBefore(mainProblem)),
    ...lines.slice(-LAST_LINES),
    ...fromBothEnds(errors),
    ...fromBothEnds(warnings),
  ].filter((line) => line !== undefined);
}

/** Returns a message with `#` for its numbers, sizes and digests, so that lines which differ only in those are equal. */
export function shapeOf(message: string): string {
  return message.replace(/\b[\da-f]{8,}\b|\d[\d.]*(?: ?(?:[KMGT]i?B?|B|[smhd])\b)?/g, '#').replace(/#[#\s]*/g, '#');
}

/** Drops progress, and lines that the next one repeats. The last line stays, because it shows how far a task got. */
function withoutNoise(lines: readonly JudgedLine[]): readonly JudgedLine[] {
  const byShape = groupBy(lines, ({ shape }) => shape);
  const isNoise = (line: JudgedLine, next: JudgedLine | undefined): boolean => {
    if (next === undefined) return false;
    // A percentage that stands alone, such as how full a pool is, is not progress.
    if (line.kind === 'progress') return byShape.get(line.shape)?.length !== 1;
    return line.kind === 'other' ? line.shape === next.shape : messageOf(line.text) === messageOf(next.text);
  };
  return lines.filter((line, index) => !isNoise(line, lines[index + 1]));
}

/** Of many lines in a row that differ only in their numbers, as progress does, keeps the first and the last. */
export function withoutLongRuns(lines: readonly LogLine[]): readonly LogLine[] {
  const runs: LogLine[][] = [];
  let previous: string | undefined;
  for (const line of lines) {
    const shape = shapeOf(messageOf(line.text));
    if (shape !== previous) runs.push([]);
    runs.at(-1)?.push(line);
    previous = shape;
  }
  return runs.flatMap((run) => (run.length < MIN_LONG_RUN_LINES ? run : [...run.slice(0, 1), ...run.slice(-1)]));
}

function distinctByShape(lines: readonly JudgedLine[]): readonly JudgedLine[] {
  return fromBothEnds(uniqueBy(lines, ({ shape }) => shape));
}

/** Reorders lines as first, last, second, and so on: causes come at the beginning, and summaries at the end. */
function fromBothEnds(lines: readonly JudgedLine[]): readonly JudgedLine[] {
  const pairs = lines.slice(0, MAX_EXCERPT_LINES).flatMap((line, index) => [line, lines.at(-1 - index) ?? line]);
  return unique(pairs);
}

export function withLineNumbers(lines: readonly LogLine[]): string {
  return lines.map(({ n, text }) => `${n}: ${text}`).join('\n');
}

/** An excerpt as the text of a section. Undefined if the log holds nothing but the result, which the answer has already. */
export function excerptText(excerpt: readonly LogLine[]): string | undefined {
  return excerpt.every(({ text }) => /^TASK (?:ERROR|WARNINGS|OK)\b/.test(text)) ? undefined : withLineNumbers(excerpt);
}

/** Each tail keeps this share of the one before. */
const TAIL_SHARE = 0.85;

/**
 * Yields ever fewer of the last lines. A log that doesn't fit must lose its beginning, because its end says how the task
 * went.
 */
export function* shorterTails(lines: readonly LogLine[]): Iterable<readonly LogLine[]> {
  for (let count = Math.floor(lines.length * TAIL_SHARE); count > 0; count = Math.floor(count * TAIL_SHARE))
    yield lines.slice(-count);
}
