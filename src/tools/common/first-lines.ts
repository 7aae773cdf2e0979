/** Lays out an answer's first two lines, the headline and the subline. The tools decide what they say. */

import { sentences } from '../../answer/summary.ts';
import { inSentence } from '../../answer/units.ts';
import { shortenError } from '../../logs/error-line.ts';
import { capitalise } from '../../util/words/capitalise.ts';

/** A sentence that would make the headline longer than this goes to the subline. */
export const LINE_CHARS = 140;
/** If the full wording of `Clauses` would make the headline longer than this, the short one is used. */
const MAX_FULL_WORDING_CHARS = 160;

/** A longer quote is shortened. The answer's sections have all of it. */
const MAX_QUOTE_CHARS = 180;

/**
 * The wordings of one statement: `[full, short, remainder]`. If the headline has room only for `short`, the subline gets
 * `remainder`. The last two are optional, and an empty list means that there is nothing to say. A clause is capitalised, so
 * it must not begin with a name.
 */
export type Clauses = readonly string[];

/** A sentence without its full stop, or nothing to say. The caller capitalises it, because a name must keep its spelling. */
export type Sentence = string | false | undefined;

export interface FirstLines {
  readonly headline: string;
  readonly subline: string | undefined;
}

/**
 * Distributes statements over the headline and the subline.
 *
 * @param statements worst first. The headline takes the first sentence, and as many more as fit. It always takes `Clauses`,
 * if need be in their short wording.
 * @param details sentences for the end of the subline
 */
export function firstLines(statements: readonly (Sentence | Clauses)[], ...details: readonly Sentence[]): FirstLines {
  const headline: Sentence[] = [];
  const subline: Sentence[] = [];
  const lengthWith = (sentence: Sentence): number => sentences([...headline, sentence]).length;
  for (const item of statements) {
    if (!item) continue;
    if (typeof item === 'string') {
      const fits = subline.length === 0 && lengthWith(item) <= LINE_CHARS;
      if (fits || headline.length === 0) headline.push(item);
      else subline.push(item);
      continue;
    }
    const [full, short = full, remainder] = item.map(capitalise);
    const isTooLong = lengthWith(full) > MAX_FULL_WORDING_CHARS;
    headline.push(isTooLong ? short : full);
    if (isTooLong) subline.push(remainder);
  }
  return { headline: sentences(headline), subline: sentences([...subline, ...details]) || undefined };
}

/** The first of the candidates that has something to say. */
export function firstNonEmpty(candidates: readonly Clauses[]): Clauses {
  return candidates.find(({ length }) => length > 0) ?? [];
}

/** Words `lead: quote`. If that is too long for the headline, the subline gets `label: quote`. */
export function withQuote(lead: string, label: string, quote: string): Clauses {
  const text = shortenError(quote, MAX_QUOTE_CHARS);
  return [`${lead}: ${text}`, lead, `${label}: ${text}`];
}

/** Wraps a statement that has only one wording. */
export function toClauses(clause: string | undefined): Clauses {
  return clause === undefined ? [] : [clause];
}

export function asSentence(clause: string): string {
  return sentences([capitalise(clause)]);
}

/** Joins the clauses as sentences, without the one that the headline has. Returns undefined if none is left. */
export function asSentences(clauses: readonly (string | undefined)[], headlineClauses: Clauses = []): string | undefined {
  const remaining = clauses.flatMap(toClauses).filter((clause) => clause !== headlineClauses[0]);
  return remaining.map(asSentence).join(' ') || undefined;
}

/** A few names with the verb that fits them: `pve1 needs`, `pve1 and pve2 need`. */
export function namesWithVerb(names: readonly string[], singularVerb: string, pluralVerb: string): string {
  return `${inSentence(names, 'and', 3)} ${names.length === 1 ? singularVerb : pluralVerb}`;
}
