/** The first line of an answer about one thing: the subject, its state, and the one thing that matters most. */

import { brokenIn } from '../../api/outage.ts';
import type { Gaps } from '../../api/reading.ts';
import { capitalise } from '../../util/words/capitalise.ts';

export const FIRST_LINE_CHARS = 240;

/** One thing to say, in ever shorter wordings. Empty if there is nothing to say. */
export type Clauses = readonly string[];

export interface FirstLine {
  readonly headline: string;
  /** The longest wording of the thing that it says. */
  readonly said: string | undefined;
  /** That thing, if no wording of it fits. */
  readonly notes: readonly string[];
}

/**
 * @param opening the subject and its state
 * @param candidates what matters most comes first
 * @param gaps the answer's, because its outages go before the line
 */
export function firstLine(opening: string, candidates: readonly Clauses[], gaps: Gaps, separator = '; '): FirstLine {
  const outages = brokenIn(gaps.problems).map(({ what }) => `${what}; `);
  const room = FIRST_LINE_CHARS - outages.join('').length;
  const clauses = candidates.find(({ length }) => length > 0) ?? [];
  const [said] = clauses;
  const headline = clauses.map((clause) => `${opening}${separator}${clause}`).find(({ length }) => length <= room);
  if (headline !== undefined || said === undefined) return { headline: headline ?? opening, said, notes: [] };
  return { headline: opening, said, notes: [asSentence(said)] };
}

/** For a list, the most important first: the line takes as much of it as fits, and a note has the rest. */
export function firstLineOfList(opening: string, parts: readonly string[], gaps: Gaps, separator?: string): FirstLine {
  const wordings = parts.map((_, dropped) => parts.slice(0, parts.length - dropped).join('; '));
  const { headline } = firstLine(opening, [wordings], gaps, separator);
  const rest = parts.filter((part) => !headline.includes(part));
  return { headline, said: undefined, notes: rest.length === 0 ? [] : [asSentence(rest.join('; '))] };
}

/** For a thing that has only one wording. */
export function only(clause: string | undefined): Clauses {
  return clause === undefined ? [] : [clause];
}

export function asSentence(clause: string): string {
  return `${capitalise(clause)}.`;
}
