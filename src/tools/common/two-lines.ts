import { sentences } from '../../answer/summary.ts';
import { inSentence } from '../../answer/units.ts';

export const LINE_CHARS = 140;

/** A sentence without its full stop, or nothing to say. The caller capitalises it, because a name must keep its spelling. */
export type Sentence = string | false | undefined;

/**
 * An answer's first two lines.
 *
 * @param news worst first. The first line takes the first, and as many more as fit.
 * @param counts end the second line
 */
export function twoLines(news: readonly Sentence[], ...counts: readonly Sentence[]) {
  const said = news.filter(Boolean);
  const overflow = said.findIndex((_, at) => at > 0 && sentences(said.slice(0, at + 1)).length > LINE_CHARS);
  const end = overflow < 0 ? said.length : overflow;
  return { headline: sentences(said.slice(0, end)), subline: sentences([...said.slice(end), ...counts]) || undefined };
}

/** A few names with the verb that fits them: `pve1 needs`, `pve1 and pve2 need`. */
export function namesThat(names: readonly string[], one: string, many: string): string {
  return `${inSentence(names, 'and', 3)} ${names.length === 1 ? one : many}`;
}
