/**
 * What `grep=` means, in every tool. It is split at `|` into alternatives, and each is tried as literal text and, if it
 * could be one, as a regular expression. Logs are full of brackets and dots, so a literal match wins.
 */

import { compilePattern, type Pattern } from './pattern.ts';

interface Alternative {
  readonly text: string;
  /** Undefined if the text has no syntax of a regular expression. */
  readonly pattern: Pattern | undefined;
}

export type Grep = readonly Alternative[];

/** The alternatives that match as literal text, and those that match as a regular expression. */
export interface Matched {
  readonly asText: Grep;
  readonly asPattern: Grep;
}

export interface Hit<L> extends Matched {
  readonly line: L;
}

const SEPARATOR = /\\?\|| OR /;
/** An escape, a bracket expression, ` OR `, or any single character. */
const TOKEN = /\\[^()]|\[[^\]]*\]| OR |./gs;
/** Matches the syntax of a regular expression. A dot between digits doesn't count: it belongs to an address or a version. */
const REGEX_SYNTAX = /[\\^$*+?()[{"]|(?<!\d)\.|\.(?!\d)/;
/** Matches syntax that is hardly ever meant literally: `[a-z]`, `\d`, `.*`. */
const SURELY_PATTERN = /a-[fz]\]|0-9\]|\\[bdsw]|\.[*+]|\|/;
/** Matches a lone `[sda]` or `[TOTEM]`. As a regular expression, it would match nearly every line. */
const TAG = /^\[(?:[\w .:]+|[a-z]{2,}-[a-z]{2,})\]:?$/i;
/** A line that is pasted from `journalctl` begins with the local time and the host, which no searched line has. */
const PASTED_HEAD = /^(?:[A-Z][a-z]{2} {1,2}\d{1,2} |\d{4}-\d\d-\d\dT)\d\d:\d\d:\d\d\S* [\w.-]+ (?=\S+:(?: |$))/;
/** Matches the syntax of other search tools: `-v`, `AND`, `/x/i`, `a,b`. */
const UNSUPPORTED_OPERATOR = /(?:^|\s)(?:[-!&']|(?:AND|NOT|or)\s)|\/i?$|\w,\w/;

/**
 * @param ownSyntax syntax that the tool's literal search understands, and that therefore doesn't suggest a regular
 * expression
 */
export async function parseGrep(grep: string, ownSyntax?: RegExp): Promise<Grep> {
  const texts = splitAlternatives(grep.replace(PASTED_HEAD, '')).filter((text) => text.trim() !== '');
  return Promise.all(
    (texts.length === 0 ? [grep] : texts).map(async (text) => {
      const withoutOwnSyntax = ownSyntax === undefined ? text : text.replace(ownSyntax, '');
      const hasRegexSyntax = REGEX_SYNTAX.test(withoutOwnSyntax) && !TAG.test(text.trim());
      return { text, pattern: hasRegexSyntax ? await compilePattern(toRegexSource(text)) : undefined };
    }),
  );
}

/** Splits `a|b`, `a OR b` or `(a|b)`. */
function splitAlternatives(grep: string): readonly string[] {
  const inner = /^\((?!\?)(.*\|.*)\)$/.exec(grep)?.[1];
  const unwrapped = inner === undefined ? undefined : splitOutsideGroups(inner);
  return unwrapped ?? splitOutsideGroups(grep) ?? grep.split(SEPARATOR);
}

/** Undefined if the parentheses don't pair up. */
function splitOutsideGroups(grep: string): readonly string[] | undefined {
  const parts = [''];
  let depth = 0;
  for (const [token] of grep.matchAll(TOKEN)) {
    if (token === '(') depth += 1;
    if (token === ')') depth -= 1;
    if (depth < 0) return undefined;
    if (depth === 0 && ['|', '\\|', ' OR '].includes(token)) parts.push('');
    else parts[parts.length - 1] += token;
  }
  return depth === 0 ? parts : undefined;
}

/**
 * Translates habits from the shell and GNU grep: double quotes, a leading `*`, `{,n}`, `\<` and `\>`, and the backslashes
 * that `grep` needs without `-E`.
 */
function toRegexSource(text: string): string {
  const isBasic = /\\\||\]\\[+{]/.test(text);
  const extended = isBasic ? text.replace(/\\([(){}|+?])/g, '$1') : text;
  return extended
    .replace(/^"([^"]*)"?$|^([^"]*)"$/, '$1$2')
    .replace(/^\*/, '.*')
    .replace(/(?<!\\)\{(?=,\d+\})/g, '{0')
    .replace(/\\[<>]/g, '\\b');
}

/**
 * Returns a function that tests the lines of one search. It remembers which alternatives have matched as literal text, and
 * stops trying those as patterns. Both callbacks must look only at text that the caller can be shown.
 */
export function createGrepMatcher<L>(
  grep: Grep,
  literalFilter: (text: string) => (line: L) => boolean,
  hasPattern: (line: L, pattern: Pattern) => boolean,
): (line: L) => Hit<L> | undefined {
  const filters = grep.map(({ text }) => literalFilter(text));
  const foundAsText = new Set<Alternative>();
  return (line) => {
    const asText = grep.filter((_, index) => filters[index]?.(line));
    for (const alternative of asText) foundAsText.add(alternative);
    // Skip the patterns that a literal match has ruled out, or they would use up the search's time and its number of
    // matches.
    const undecided = asText.length > 0 ? [] : grep.filter((alternative) => isStillTriedAsPattern(alternative, foundAsText));
    const asPattern = undecided.filter(({ pattern }) => pattern !== undefined && hasPattern(line, pattern));
    return asText.length + asPattern.length === 0 ? undefined : { line, asText, asPattern };
  };
}

function isStillTriedAsPattern(alternative: Alternative, foundAsText: ReadonlySet<Alternative>): boolean {
  return !foundAsText.has(alternative) || SURELY_PATTERN.test(alternative.text);
}

/**
 * Drops the lines that matched only as a pattern if the same alternative matched elsewhere as literal text, unless it is
 * surely a pattern. Call this once all lines are known.
 */
export function preferLiteralHits<L>(hits: readonly Hit<L>[]): { readonly lines: readonly L[]; readonly matched: Matched } {
  const foundAsText = new Set(hits.flatMap((hit) => hit.asText));
  const countsAsPattern = (alternative: Alternative): boolean => isStillTriedAsPattern(alternative, foundAsText);
  const kept = hits.filter(({ asPattern }) => asPattern.length === 0 || asPattern.some(countsAsPattern));
  const asPattern = new Set(kept.flatMap((hit) => hit.asPattern).filter(countsAsPattern));
  return { lines: kept.map(({ line }) => line), matched: { asText: [...foundAsText], asPattern: [...asPattern] } };
}

/** Says how `grep=` was read, wherever that isn't obvious. */
export function grepNotes(grep: Grep, searches: readonly Matched[]): readonly string[] {
  const notes = grep.flatMap((alternative) => {
    const interpretation = describeInterpretation(alternative, searches);
    return interpretation === undefined ? [] : `"${alternative.text}" ${interpretation}.`;
  });
  return notes.length === 0 ? [] : [notes.join(' ')];
}

function describeInterpretation(alternative: Alternative, searches: readonly Matched[]): string | undefined {
  const { text, pattern } = alternative;
  const isText = searches.some(({ asText }) => asText.includes(alternative));
  const isPattern = searches.some(({ asPattern }) => asPattern.includes(alternative));
  if (isPattern) return isText ? 'matched as literal text and as a regular expression' : 'matched as a regular expression';
  if (isText) return pattern && 'matched as literal text; in (?:…), it is read only as a regular expression';
  if (pattern?.problem !== undefined)
    return `was searched only as literal text, because it was not understood as a regular expression (${pattern.problem})`;
  if (pattern !== undefined) return 'was searched as literal text and as a regular expression';
  if (TAG.test(text.trim())) return 'was searched only as literal text';
  return UNSUPPORTED_OPERATOR.test(text)
    ? 'was searched as literal text: grep= has no options, and its only operator is |'
    : undefined;
}
