/**
 * The text renderer's length limits, and its *blocks*. A block is a list of lines that can be cut after any of them, and knows
 * their sizes. A table of 50 rows that is cut to two, for example, can end with `... 2 of 50 shown`.
 */

import { portion } from '../util/words/cut.ts';
import type { RenderOptions } from './answer.ts';
import type { Part } from './budget.ts';
import { wholeUpTo } from './rest.ts';
import type { Section } from './sections.ts';

/** Maximum lengths in characters, calculated from the budget. */
export type Limits = Readonly<ReturnType<typeof limitsOf>>;

/** Each `portion` is a share of the whole budget, kept between a minimum and a maximum. */
export function limitsOf(options: RenderOptions) {
  const { maxChars, now } = options;
  return {
    /** The current time, used to format ages. */
    now,
    total: maxChars,
    headline: portion(maxChars, 0.15, 60, 450),
    /** Maximum length of a table row, a record value or a line of prose. */
    row: portion(maxChars, 0.2, 60, 2000),
    /** Up to this length, a unit is shown whole despite the other limits, as when the caller asked for that very data. */
    wholeUpTo: (section: Section) => wholeUpTo(section, options),
    /**
     * Maximum length of a note or a line about missing data.
     *
     * Limit: this also cuts a `Next:` line. If the cut falls inside a quoted value, a shell waits for the closing quote.
     */
    footer: portion(maxChars, 0.12, 60, 400),
  };
}

/** A section of text that can be truncated. `lines(n)` renders it with only its first n rows or lines. */
export interface Block extends Part {
  lines(count: number): readonly string[];
}

export interface BlockContent {
  readonly weight: number;
  /** The lines above the list, such as its title. They are always shown. */
  readonly head?: readonly string[];
  /** The lines of the list. The caller may leave out trailing lines that could never fit in the character budget. */
  readonly lines: readonly string[];
  /** Total number of lines, including any that are omitted. */
  readonly units?: number;
  /** Number of lines that are always shown. */
  readonly minUnits?: number;
  /** Returns the truncation notice that follows the first `count` lines. */
  readonly more?: (count: number) => string;
  /** Wraps the lines in delimiters, whose combined length is `wrapChars`. */
  readonly wrap?: (lines: readonly string[]) => readonly string[];
  readonly wrapChars?: number;
}

/** Length of a line, including its newline. */
export function lineSize(line: string): number {
  return line.length + 1;
}

export function createBlock(content: BlockContent): Block {
  const { weight, head = [], lines, units = lines.length, minUnits = 0, more, wrap = (all) => all, wrapChars = 0 } = content;
  return {
    weight,
    fixedChars: head.reduce((sum, line) => sum + lineSize(line), wrapChars),
    sizes: lines.map(lineSize),
    units,
    minUnits,
    noticeChars: (count) => (more === undefined ? 0 : lineSize(more(count))),
    lines(count) {
      const notice = more === undefined || count === units ? [] : [more(count)];
      return [...head, ...wrap(lines.slice(0, count)), ...notice];
    },
  };
}
