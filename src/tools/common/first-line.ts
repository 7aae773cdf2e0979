/** The first lines of an answer about one thing: the subject, its state, and the one thing that matters most. */

import { sentences } from '../../answer/summary.ts';
import { capitalise } from '../../util/words/capitalise.ts';

/** A longer line gives way to a shorter wording, if there is one. */
const FIRST_LINE_CHARS = 160;

/** One thing to say, in ever shorter wordings. Empty if there is nothing to say. A clause never begins with a name. */
export type Clauses = readonly string[];

interface FirstLine {
  readonly headline: string;
  /** The longest wording of the thing that it says. */
  readonly said: string | undefined;
}

/**
 * @param opening the subject and its state, as a sentence without its full stop
 * @param candidates what matters most comes first
 */
export function firstLine(opening: string, candidates: readonly Clauses[]): FirstLine {
  const clauses = candidates.find(({ length }) => length > 0) ?? [];
  const lines = clauses.map((clause) => `${opening}. ${asSentence(clause)}`);
  const fitting = lines.find(({ length }) => length <= FIRST_LINE_CHARS);
  return { headline: fitting ?? lines.at(-1) ?? `${opening}.`, said: clauses[0] };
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
