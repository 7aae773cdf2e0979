/** Lays out an answer's first two lines. The tools decide what they say. */

import { sentences } from '../../answer/summary.ts';
import { inSentence } from '../../answer/units.ts';
import { shortenError } from '../../logs/error-line.ts';
import { capitalise } from '../../util/words/capitalise.ts';

/** Further news goes to the second line. */
export const LINE_CHARS = 140;
/** A longer line gives way to a shorter wording, if there is one. */
const FIRST_LINE_CHARS = 160;

/** The sections have the whole of a longer quote. */
const QUOTED_CHARS = 180;

/**
 * One thing to say: in full, in short, and what the second line adds to the short wording. The last two are optional.
 * Empty if there is nothing to say. A clause never begins with a name.
 */
export type Clauses = readonly string[];

/** A sentence without its full stop, or nothing to say. The caller capitalises it, because a name must keep its spelling. */
export type Sentence = string | false | undefined;

export interface FirstLines {
  readonly headline: string;
  readonly subline: string | undefined;
}

/**
 * @param news worst first. The first line takes the first sentence, and as many more as fit. It always takes `Clauses`, if need be
 * in their short wording.
 * @param details end the second line
 */
export function firstLines(news: readonly (Sentence | Clauses)[], ...details: readonly Sentence[]): FirstLines {
  const first: Sentence[] = [];
  const second: Sentence[] = [];
  const lengthWith = (sentence: Sentence): number => sentences([...first, sentence]).length;
  for (const item of news) {
    if (!item) continue;
    if (typeof item === 'string') {
      const fits = second.length === 0 && lengthWith(item) <= LINE_CHARS;
      if (fits || first.length === 0) first.push(item);
      else second.push(item);
      continue;
    }
    const [full, short = full, rest] = item.map(capitalise);
    const isTooLong = lengthWith(full) > FIRST_LINE_CHARS;
    first.push(isTooLong ? short : full);
    if (isTooLong) second.push(rest);
  }
  return { headline: sentences(first), subline: sentences([...second, ...details]) || undefined };
}

/** The first of the candidates that has something to say. */
export function firstToSay(candidates: readonly Clauses[]): Clauses {
  return candidates.find(({ length }) => length > 0) ?? [];
}

/** @param label introduces the quote if it moves to the second line */
export function withQuote(lead: string, label: string, quote: string): Clauses {
  const text = shortenError(quote, QUOTED_CHARS);
  return [`${lead}: ${text}`, lead, `${label}: ${text}`];
}

/** For a thing that has only one wording. */
export function toClauses(clause: string | undefined): Clauses {
  return clause === undefined ? [] : [clause];
}

export function asSentence(clause: string): string {
  return sentences([capitalise(clause)]);
}

/**
 * Undefined if there is nothing to say.
 *
 * @param said what the first line says, which is left out here
 */
export function asSentences(clauses: readonly (string | undefined)[], said: Clauses = []): string | undefined {
  const unsaid = clauses.flatMap(toClauses).filter((clause) => clause !== said[0]);
  return unsaid.map(asSentence).join(' ') || undefined;
}

/** A few names with the verb that fits them: `pve1 needs`, `pve1 and pve2 need`. */
export function namesThat(names: readonly string[], one: string, many: string): string {
  return `${inSentence(names, 'and', 3)} ${names.length === 1 ? one : many}`;
}
