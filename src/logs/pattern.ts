/** Regular expressions from callers. RE2 runs them in linear time, so that none can hang the server. */
import { greatest } from 'd3-array';

export interface Pattern {
  readonly source: string;
  /** Why it can't be used. It then matches nothing. */
  readonly problem?: string;
  /** Letters that every match contains, in lower case. Can be empty. */
  readonly word: string;
  test(text: string): boolean;
  /** Where the first match begins, or -1. */
  indexIn(text: string): number;
}

/** The time for a line grows with the compiled size, which a count such as `{1000}` multiplies. */
const MAX_INSTRUCTIONS = 250;

/** The pattern ignores case. */
export async function compilePattern(source: string): Promise<Pattern> {
  // Few calls need the engine, and it is large.
  const { RE2JS, RE2JSSyntaxException } = await import('re2js');
  const unusable = (problem: string): Pattern => ({ source, problem, word: '', test: () => false, indexIn: () => -1 });
  if (/\(\?<?[=!]/.test(source)) return unusable("look-ahead and look-behind aren't supported");
  try {
    const compiled = RE2JS.compile(source, RE2JS.CASE_INSENSITIVE);
    if (compiled.programSize() > MAX_INSTRUCTIONS) return unusable('its counts are too high');
    return {
      source,
      word: requiredWordOf(source),
      test: (text) => compiled.test(text),
      indexIn(text) {
        const matcher = compiled.matcher(text);
        return matcher.find() ? matcher.start() : -1;
      },
    };
  } catch (thrown) {
    if (thrown instanceof RE2JSSyntaxException) return unusable(thrown.getDescription());
    throw thrown;
  }
}

/** Matches `\d`, `\.` or `[a-z]`. */
const ESCAPE_OR_CLASS = /\\[bdsw\W]|\[[^\][\\]+\]/gi;
/** Matches a run of letters, without a last one that a quantifier may make optional. */
const REQUIRED_LETTERS = /[a-z]{2,}(?![?*{])/g;

/** Returns the longest run of letters that every match must contain, or `''` if the pattern is too complex to tell. */
function requiredWordOf(source: string): string {
  const withoutClasses = source.replace(ESCAPE_OR_CLASS, ' ');
  const outsideGroups = withoutClasses.replace(/\([^()]*\)/g, ' ');
  if (/[|()[\]\\]/.test(outsideGroups)) return '';
  const words = outsideGroups.toLowerCase().match(REQUIRED_LETTERS) ?? [];
  return greatest(words, (word) => word.length) ?? '';
}
