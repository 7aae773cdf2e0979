/**
 * Lays out an answer's *opening*, which is its first two lines. The tools decide what they say, and length decides nothing.
 *
 *     line 1   answers the question, and names the worst problem. What couldn't be read is added as its last sentence.
 *     line 2   has at most two more sentences, which must make sense without the end of line 1.
 */

import type { Answer } from '../../answer/answer.ts';
import { sentences, withReason } from '../../answer/summary.ts';
import { inSentence } from '../../answer/units.ts';
import { shortenError } from '../../logs/error-line.ts';
import { unique } from '../../util/collections/unique.ts';
import { capitalise } from '../../util/words/capitalise.ts';

const SUBLINE_SENTENCES = 2;
/** A longer quote is shortened. The answer's sections have all of it. */
const MAX_QUOTE_CHARS = 180;

/** A sentence without its full stop, or nothing to say. The caller capitalises it, because a name must keep its spelling. */
export type Sentence = string | false | undefined;

export type FirstLines = Pick<Answer, 'headline' | 'subline' | 'asides'>;

/**
 * @param answer line 1
 * @param facts for line 2, most important first. Those that have no room become notes, and those that line 1 has are left out.
 * @param fillers what the answer's tables show too. They only take the room that the facts leave.
 */
export function opening(
  answer: readonly Sentence[],
  facts: readonly Sentence[] = [],
  fillers: readonly Sentence[] = [],
): FirstLines {
  const isNew = (sentence: string): boolean => !answer.includes(sentence);
  const newFacts = unique(said(facts)).filter(isNew);
  const secondLine = unique([...newFacts, ...said(fillers).filter(isNew)]).slice(0, SUBLINE_SENTENCES);
  return {
    headline: sentences(answer),
    subline: sentences(secondLine) || undefined,
    asides: newFacts.slice(SUBLINE_SENTENCES).map((fact) => sentences([fact])),
  };
}

/** Like {@link opening}, for statements that come worst first: the first is the answer. */
export function openWithFirst(statements: readonly Sentence[]): FirstLines {
  const [first, ...others] = said(statements);
  return opening([first], others);
}

/** Leaves out what has nothing to say. */
export function said(parts: readonly Sentence[]): readonly string[] {
  return parts.flatMap((part) => part || []);
}

/** Like {@link said}, for clauses that don't begin with a name. */
export function capitalised(clauses: readonly Sentence[]): readonly string[] {
  return said(clauses).map(capitalise);
}

/** Like {@link withReason}, for a log's line or a task's error. */
export function withQuote(statement: string, quote: string): string {
  return withReason(statement, shortenError(quote, MAX_QUOTE_CHARS));
}

export function asSentence(clause: string): string {
  return sentences([capitalise(clause)]);
}

/** A few names with the verb that fits them: `pve1 needs`, `pve1 and pve2 need`. */
export function namesWithVerb(names: readonly string[], singularVerb: string, pluralVerb: string): string {
  return `${inSentence(names, 'and', 3)} ${names.length === 1 ? singularVerb : pluralVerb}`;
}

/** Matches a clause that begins with `it` or `its`. */
export const PRONOUN = /^it(s?) /i;

/** Turns `its backup failed` into `VM 100's backup failed`, for a place where "it" could mean something else. */
export function withName(clause: string, name: string): string {
  return clause.replace(PRONOUN, (_, s) => `${name}${s && "'s"} `);
}
