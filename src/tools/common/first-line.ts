/** The first lines of an answer about one thing: the subject, its state, and the one thing that matters most. */

import { sentences } from '../../answer/summary.ts';
import { shortenError } from '../../logs/error-line.ts';
import { capitalise } from '../../util/words/capitalise.ts';

/** A longer line gives way to a shorter wording, if there is one. */
export const FIRST_LINE_CHARS = 160;

/** The sections have the whole of a longer quote. */
const QUOTED_CHARS = 180;

/**
 * One thing to say: in full, in short, and what the second line adds to the short wording. The last two are optional.
 * Empty if there is nothing to say. A clause never begins with a name.
 */
export type Clauses = readonly string[];

interface FirstLine {
  readonly headline: string;
  /** The longest wording of the thing that it says. */
  readonly said: string | undefined;
  /** What didn't fit, for the second line. */
  readonly rest?: string | undefined;
}

/**
 * @param opening the subject and its state, as a sentence without its full stop
 * @param candidates what matters most comes first
 */
export function firstLine(opening: string, candidates: readonly Clauses[]): FirstLine {
  const [said, short, rest] = candidates.find(({ length }) => length > 0) ?? [];
  if (said === undefined) return { headline: `${opening}.`, said };
  const headline = `${opening}. ${asSentence(said)}`;
  if (short === undefined || headline.length <= FIRST_LINE_CHARS) return { headline, said };
  return { headline: `${opening}. ${asSentence(short)}`, said, rest };
}

/** @param label introduces the quote if it moves to the second line */
export function withQuote(lead: string, label: string, quote: string): Clauses {
  const text = shortenError(quote, QUOTED_CHARS);
  return [`${lead}: ${text}`, lead, `${label}: ${text}`];
}

/** For a thing that has only one wording. */
export function only(clause: string | undefined): Clauses {
  return clause === undefined ? [] : [clause];
}

export function asSentence(clause: string): string {
  return sentences([capitalise(clause)]);
}

/** Undefined if there is nothing to say. */
export function asSentences(clauses: readonly (string | undefined)[]): string | undefined {
  return clauses.flatMap(only).map(asSentence).join(' ') || undefined;
}
