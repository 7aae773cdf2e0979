/** Searches a log that has been read and redacted whole, such as a task's. */

import { unique } from '../util/collections/unique.ts';
import { messageOf, shortenError } from './error-line.ts';
import { createGrepMatcher, type Grep, grepNotes, parseGrep, preferLiteralHits } from './grep.ts';
import type { LogLine } from './log-excerpt.ts';

const MAX_LINE_CHARS = 300;
const MAX_WORD_CHARS = 100;

export interface Matches {
  readonly lines: readonly LogLine[];
  /** Notes on whether the search was taken as literal text or as a regular expression. */
  readonly notes: readonly string[];
}

const LEADING_TIME = /^[\d:T +-]{19,}/;

/** Returns the lines that match `grep=`. A long line is shortened, but keeps the match. */
export async function grepLines(log: readonly LogLine[], query: string, maxChars = MAX_LINE_CHARS): Promise<Matches> {
  const grep = await parseGrep(query);
  const match = createGrepMatcher<LogLine>(
    grep,
    (text) => (line) => indexOfText(line.text, text) >= 0,
    // `^` also stands for the start of the message, after its time.
    ({ text }, pattern) => unique([text, text.replace(LEADING_TIME, ''), messageOf(text)]).some(pattern.test),
  );
  const { lines, matched } = preferLiteralHits(log.flatMap((line) => match(line) ?? []));
  return {
    lines: lines.map(({ n, text }) => ({ n, text: shortenKeepingMatch(text, grep, maxChars) })),
    notes: grepNotes(grep, [matched]),
  };
}

function indexOfText(line: string, text: string): number {
  return line.toLowerCase().indexOf(text.toLowerCase());
}

function indexOfMatch(line: string, grep: Grep): number | undefined {
  return grep
    .flatMap(({ text, pattern }) => [indexOfText(line, text), pattern?.indexIn(line) ?? -1])
    .find((matchAt) => matchAt >= 0);
}

function shortenKeepingMatch(line: string, grep: Grep, maxChars: number): string {
  const short = shortenError(line, maxChars);
  if (short === line || indexOfMatch(short, grep) !== undefined) return short;
  const matchAt = indexOfMatch(line, grep);
  if (matchAt === undefined) return short;
  const wordStart = line.lastIndexOf(' ', matchAt) + 1;
  const start = matchAt - wordStart < MAX_WORD_CHARS ? wordStart : matchAt;
  return shortenError(`…${line.slice(start)}`, 2 * maxChars);
}
