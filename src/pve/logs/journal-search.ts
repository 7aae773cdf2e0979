/** The newest lines of a node's journal that match a search, as get_node_log shows them. */

import { createGrepMatcher, grepNotes, type Hit, parseGrep, preferLiteralHits } from '../../logs/grep.ts';
import type { JournalEntry } from '../../logs/journal-entry.ts';
import { isPostfix, quotablePartOfPostfix } from '../../logs/postfix-lines.ts';
import type { Call } from '../api/call.ts';
import { containing, hasPattern, programPrefix, timePrefix } from './line-filters.ts';
import { type JournalReach, readJournal } from './read-journal.ts';
import { cleanLine, type LogQuery } from './read-node-log.ts';
import { createServiceFilter, noServiceNotes } from './service-filter.ts';

const MAX_LINES_WITH_SINCE = 300_000;
/** Without `since`, nobody has asked to go far back. */
const MAX_LINES_WITHOUT_SINCE = 20_000;
/** Counting stops here, because each match has to be redacted first, which is costly. */
const MAX_MATCHES = 2_000;
const MAX_PROGRAMS = 30;
/** Matches a search pattern that looks for a date or a time, such as `06:00` or `2026-11`. */
const LOOKS_FOR_TIME = /[\d\]][-:T][\d[(]{2}/;

export interface JournalSearch extends LogQuery {
  readonly grep: string | undefined;
  readonly service: string | undefined;
}

export interface JournalMatches {
  /** Newest first. */
  readonly shown: readonly JournalEntry[];
  /** The newest match that isn't shown. */
  readonly following: JournalEntry | undefined;
  /** The number of matches. */
  readonly found: number;
  /** The number of lines that were searched. */
  readonly searched: number;
  /** Notes on how `grep` was interpreted, or on a `service` that matched nothing. */
  readonly notes: readonly string[];
  readonly reach: JournalReach;
}

export async function searchJournal(call: Call, search: JournalSearch): Promise<JournalMatches> {
  const { node, since, until, lines, grep, service } = search;
  const isOfService = service === undefined ? () => true : await createServiceFilter(service, shownMessage);
  const alternatives = grep === undefined ? [] : await parseGrep(grep);
  const match = createGrepMatcher<JournalEntry>(
    alternatives,
    (text) => containing(text, shownMessage),
    (entry, pattern) => hasPattern(entry, pattern, searchablePrefixes(entry, pattern.source), shownMessage),
  );
  const query = { node, since: since ?? 0, until, maxLines: chooseLineLimit(search), onlyKernel: service === 'kernel' };
  const hits: Hit<JournalEntry>[] = [];
  // The programs to suggest if the service has logged nothing.
  const programs = new Set<string>();
  let hasSeenService = service === undefined;
  let searched = 0;
  const reach = await readJournal(call, query, (entries) => {
    for (const entry of entries) {
      searched += 1;
      if (programs.size < MAX_PROGRAMS) programs.add(entry.program);
      if (!isOfService(entry)) continue;
      hasSeenService = true;
      // A hit records which alternatives of `grep` matched, as text or as patterns. Without `grep`, every line is a hit.
      const hit = grep === undefined ? { line: entry, asText: [], asPattern: [] } : match(entry);
      if (hit !== undefined) hits.push(hit);
      if (hits.length === MAX_MATCHES) return 'enough';
    }
    return undefined;
  });
  const { lines: matches, matched } = preferLiteralHits(hits);
  const notes = hasSeenService ? grepNotes(alternatives, [matched]) : noServiceNotes(programs);
  return { shown: matches.slice(0, lines), following: matches[lines], found: matches.length, searched, notes, reach };
}

function chooseLineLimit({ grep, service, since, lines }: JournalSearch): number {
  if (since !== undefined) return MAX_LINES_WITH_SINCE;
  const isFiltered = grep !== undefined || service !== undefined;
  return isFiltered ? MAX_LINES_WITHOUT_SINCE : lines;
}

/**
 * Returns the prefixes with which a message is tested. The time is included only for a pattern that looks for one, or
 * `\d{4}` would match every line.
 */
function searchablePrefixes(entry: JournalEntry, source: string): readonly string[] {
  const head = LOOKS_FOR_TIME.test(source) ? timePrefix(entry) + programPrefix(entry) : programPrefix(entry);
  return [head, `${entry.program}: `];
}

/** Formats entries as `2026-11-30T06:00:01Z pvestatd[912]: text`. Without `grep`, reboots are marked too. */
export function shownLines(entries: readonly JournalEntry[], { grep }: JournalSearch): string[] {
  return entries.flatMap((entry, index) => {
    const line = timePrefix(entry) + cleanLine(programPrefix(entry) + shownMessage(entry));
    const newer = entries[index - 1] ?? entry;
    return grep === undefined && newer.boot !== entry.boot ? ['-- Reboot --', line] : line;
  });
}

/**
 * Returns the message, but only the safe part of a line from Postfix, because redaction can't find the relay password in all
 * the lines that repeat it. Postfix's start script passes on some such lines from `postconf`.
 */
function shownMessage({ program, message: { text } }: JournalEntry): string {
  if (!isPostfix(program) && !/\bpostconf: /.test(text)) return text;
  return quotablePartOfPostfix(text) ?? '[not shown, as it can hold the relay password; journalctl on the node has it]';
}
