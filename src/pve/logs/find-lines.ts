/**
 * Searches a node's journal for words or regular expressions.
 *
 * An answer can show only the safe parts of known programs' lines. That text is "quoted"; other programs are "unquoted".
 * Only quoted text decides a match, or repeated searches could reveal the rest.
 */

import { lineOf } from '../../answer/shown-text.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import { shortenError } from '../../logs/error-line.ts';
import { createGrepMatcher, type Grep, type Hit, type Matched, parseGrep, preferLiteralHits } from '../../logs/grep.ts';
import type { JournalEntry } from '../../logs/journal-entry.ts';
import { type Quote, quoteOf } from '../../logs/line-group.ts';
import { namesIn, withoutStamps } from '../../logs/line-shape.ts';
import { shapeOf } from '../../logs/log-excerpt.ts';
import type { Pattern } from '../../logs/pattern.ts';
import { familyOf, type ProgramFamily, programNameOf } from '../../logs/quoted-programs.ts';
import { isChildOfSystemd, isSpawnFailure } from '../../logs/spawn-failures.ts';
import type { Period } from '../../util/time/period.ts';
import type { Call } from '../api/call.ts';
import { containing, hasPattern, type LineFilter, programPrefix } from './line-filters.ts';
import { type Extent, extentOf } from './read-digest.ts';
import { type JournalQuery, readJournal } from './read-journal.ts';
import { createServiceFilter } from './service-filter.ts';

const MAX_LINES_READ = 300_000;
/** Every match stays in memory until the node's similar lines are grouped into rows. */
const MAX_MATCHES = 100_000;
/** Maximum number of different `FoundLine.kind` values: far more rows than anyone pages through. */
const MAX_KINDS = 5_000;
const MAX_LINE_CHARS = 1_000;

export interface LineSearch extends Period {
  /** The search text, split into its alternatives: `a|b` has two. */
  readonly grep: Grep;
  /** A line must contain this number too. Lines without it needn't be redacted. */
  readonly vmid: number | undefined;
  readonly service: string | undefined;
  /** A further test for the lines that match. */
  keeps(line: FoundLine): boolean;
}

export interface FoundLine extends Omit<JournalEntry, 'message' | 'pid'> {
  /** Undefined for a program whose lines aren't quoted. */
  readonly family: ProgramFamily | undefined;
  /** Undefined if the line isn't quoted. */
  readonly text: string | undefined;
  /** True if any of the message is withheld or shortened. */
  readonly isCut: boolean;
  /** A grouping key: equal for texts that differ only in their numbers, and name the same devices and guests. */
  readonly kind: string | undefined;
}

export interface FoundLines extends Extent {
  /** Newest first. */
  readonly lines: readonly FoundLine[];
  readonly linesRead: number;
  /** How many of those couldn't be searched, because their program isn't quoted. By program. */
  readonly unsearched: ReadonlyMap<string, number>;
  /** Which alternatives of the search matched as literal text, and which as regular expressions. */
  readonly matched: Matched;
  /** If the service logged nothing, the programs that did. */
  readonly otherPrograms: ReadonlySet<string> | undefined;
}

/**
 * Matches the wildcards, quotes and escapes that a plain search for words can contain, as in `link .* down`. Any other
 * special syntax can make the search a regular expression. That includes `10.*` and `timed*out`, which as words wouldn't
 * find `101` and `timeout`.
 */
const WORD_SEARCH_SYNTAX = /(?<!\d)\.\*|(?<!\S)\*|\*$|^\.$|"|\\[^\w<>|]/g;

export function parseWords(grep: string): Promise<Grep> {
  return parseGrep(grep, WORD_SEARCH_SYNTAX);
}

/**
 * Splits a search into lower-case words: `link down` gives two, and `"link down"` one. `*`, `.*` and `…` stand for anything,
 * so they are dropped.
 */
export function splitSearchWords(text: string): readonly string[] {
  const words = text.replace(/\.?\*|^\.$|…/g, ' ').match(/"[^"]+"|\S+/g) ?? [];
  return words.map((word) =>
    word
      .toLowerCase()
      .replace(/^"|"$/g, '')
      .replace(/\\(\W)/g, '$1'),
  );
}

/**
 * Reads a node's journal backwards through the period, for up to `maxMs`, and returns the lines that match.
 *
 * Source: GET /nodes/{node}/journal (Sys.Syslog on the node).
 */
export async function findLines(call: Call, node: string, search: LineSearch, maxMs: number): Promise<Reading<FoundLines>> {
  const isOfService = search.service === undefined ? () => true : await createServiceFilter(search.service, quotedText);
  const match = createMatcher(search);
  const deadline = call.now() + maxMs;
  const hits: Hit<FoundLine>[] = [];
  const kinds = new Set<string | undefined>();
  const unsearched = new Map<string, number>();
  const needsText = hasWords(search);
  // Until the service has a line, collect the programs that do, to suggest them instead.
  let hasSeenService = search.service === undefined;
  const programs = new Set<string>();
  const reach = await readJournal(call, buildJournalQuery(call, node, search, maxMs), (entries) => {
    for (const line of entries.map(toSearchable)) {
      if (!hasSeenService) programs.add(line.program);
      if (!isOfService(line)) continue;
      hasSeenService = true;
      const hit = match(line);
      if (hit !== undefined && search.keeps(line.shown())) {
        hits.push({ ...hit, line: line.shown() });
        kinds.add(line.shown().kind);
      } else if (line.family === undefined && (needsText || line.priority === undefined)) {
        // Without a priority, a line's level comes from its text too.
        unsearched.set(line.program, (unsearched.get(line.program) ?? 0) + 1);
      }
    }
    const isFull = hits.length >= MAX_MATCHES || kinds.size >= MAX_KINDS;
    // `readJournal` applies `maxMs` only between pages, and quoting one page of long lines can use up the other nodes' time.
    return isFull || call.now() >= deadline ? 'enough' : undefined;
  });
  const { data: extent, ...gaps } = extentOf(node, reach, search);
  const otherPrograms = hasSeenService ? undefined : programs;
  return withGaps({ ...extent, ...preferLiteralHits(hits), linesRead: reach.lines, unsearched, otherPrograms }, gaps);
}

function buildJournalQuery(call: Call, node: string, search: LineSearch, maxMs: number): JournalQuery {
  const endsInPast = search.to < call.now() / 1000 - 1;
  // The period includes its last second, whereas `until` is exclusive.
  const until = endsInPast ? Math.floor(search.to) + 1 : undefined;
  const isFiltered = hasWords(search) || search.service !== undefined;
  // Without a filter every line matches, so the search ends after `MAX_MATCHES` lines. `readJournal` must know that limit,
  // because it skips a flood of lines only when its budget is running out.
  const maxLines = isFiltered ? MAX_LINES_READ : MAX_MATCHES;
  return { node, since: search.from, until, maxLines, maxMs, skipsFloods: true };
}

/** Whether the search needs a line to contain some word or vmid, instead of matching every line. */
export function hasWords({ grep, vmid }: LineSearch): boolean {
  return vmid !== undefined || grep.every(({ text }) => splitSearchWords(text).length > 0);
}

/** Returns a function that tests a line against the search's text and vmid. */
function createMatcher({ grep, service, vmid, keeps }: LineSearch): (line: Searchable) => Hit<Searchable> | undefined {
  // After one literal match, the matcher can stop trying the text as a regular expression. So apply `keeps` here already, or
  // a line that is discarded later could have that effect.
  function literalFilter(text: string): LineFilter<Searchable> {
    const hasAll = filterForWords(text);
    return (line) => hasAll(line) && keeps(line.shown());
  }
  const match = createGrepMatcher(grep, literalFilter, matchesPattern);
  const hasVmid = filterForWords(String(vmid ?? ''));
  const words = grep.flatMap(({ text }) => splitSearchWords(text));
  const isProgramRequested = ({ program }: Searchable): boolean =>
    service !== undefined || words.some((word) => program.toLowerCase().startsWith(word));
  return (line) => {
    // We can't search a line that isn't quoted. If its program was asked for, it counts as a hit of no particular word.
    const isPossibleHit = isProgramRequested(line) && line.shown().text === undefined;
    if (isPossibleHit) return { line, asText: [], asPattern: [] };
    return hasVmid(line) ? match(line) : undefined;
  };
}

/**
 * Tests a line against a regular expression. The answer shows no PID, so the PID is searched only if the pattern has its
 * bracket, as in `sshd\[12`.
 */
function matchesPattern(line: Searchable, pattern: Pattern): boolean {
  const mentionsPid = /\w\\\[/.test(pattern.source);
  const prefixes = mentionsPid ? [`${line.program}: `, programPrefix(line)] : [`${line.program}: `];
  return hasPattern(line, pattern, prefixes, quotedText);
}

/** Limit: only this search, the timeline's, finds several words in any order. Other tools take them as one phrase. */
function filterForWords(text: string): LineFilter<Searchable> {
  const filters = splitSearchWords(text).map(filterForWord);
  return (line) => filters.every((has) => has(line));
}

/** Returns a filter for one word. A number matches only as a whole, so that a guest's id isn't found in every larger figure. */
function filterForWord(word: string): LineFilter<Searchable> {
  // The PID is searched only for a word such as `sshd[` or `[912]`.
  const mentionsPid = /\w\[|\[\d/.test(word);
  const contains = containing(word, quotedText, mentionsPid ? programPrefix : ({ program }) => `${program}: `);
  if (!/^\d+$/.test(word)) return contains;
  const wholeNumber = new RegExp(`(?<!\\d)${word}(?!\\d)`);
  return (line) => contains(line) && wholeNumber.test(quotedText(line));
}

function quotedText(line: Searchable): string {
  return line.shown().text ?? '';
}

/** An entry whose message is quoted on demand, because that is costly. */
interface Searchable extends JournalEntry {
  readonly family: ProgramFamily | undefined;
  /** Returns the line as an answer may show it. */
  shown(): FoundLine;
}

function toSearchable(entry: JournalEntry): Searchable {
  const { time, pid, priority, boot, message } = entry;
  // A failure to spawn a service is systemd's message, although its child process logs it.
  const family = isChildOfSystemd(entry.program) && isSpawnFailure(message.abridged) ? 'systemd' : familyOf(entry);
  const program = programNameOf(entry);
  let cached: FoundLine | undefined;
  function shown(): FoundLine {
    cached ??= { time, program, priority, boot, family, ...shortenQuote(quoteOf({ program, family }, message)) };
    return cached;
  }
  return { time, program, pid, priority, boot, family, message, shown };
}

function shortenQuote(quote: Quote | undefined): Pick<FoundLine, 'text' | 'isCut' | 'kind'> {
  if (quote === undefined) return { text: undefined, isCut: true, kind: undefined };
  const line = lineOf(quote.text);
  const text = shortenError(line, MAX_LINE_CHARS);
  return { text, isCut: quote.isCut || line.length > MAX_LINE_CHARS, kind: `${shapeOf(withoutStamps(text))} ${namesIn(text)}` };
}
