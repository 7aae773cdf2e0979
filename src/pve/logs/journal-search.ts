/** The newest lines of a node's journal that match a search, as get_node_log shows them. */

import { lineOf } from '../../answer/shown-text.ts';
import { isoTime } from '../../answer/units.ts';
import type { JournalEntry } from '../../logs/journal-entry.ts';
import { isPostfix, quotablePartOfPostfix } from '../../logs/postfix-lines.ts';
import { programOf } from '../../logs/service-programs.ts';
import type { Call } from '../api/call.ts';
import { type JournalReach, readJournal } from './read-journal.ts';
import { type LogQuery, MAX_LINE_CHARS } from './read-node-log.ts';

/** What one call reads of a period. Without `since`, nobody has asked to go far back. */
const MAX_LINES = { period: 300_000, open: 20_000 };
/** Each match is redacted before it counts, which is costly. */
const MAX_COUNTED = 2_000;
const MAX_PROGRAMS = 30;

export interface JournalSearch extends LogQuery {
  readonly grep: string | undefined;
  readonly service: string | undefined;
}

export interface JournalMatches {
  /** Newest first. */
  readonly shown: readonly JournalEntry[];
  /** The newest match that isn't shown. */
  readonly following: JournalEntry | undefined;
  readonly found: number;
  readonly searched: number;
  /** The programs of the searched lines, by their newest line. */
  readonly programs: ReadonlySet<string>;
  readonly reach: JournalReach;
}

export async function searchJournal(call: Call, search: JournalSearch): Promise<JournalMatches> {
  const { node, since, until, lines, grep, service } = search;
  const tests = [...(service === undefined ? [] : [ofService(service)]), ...(grep === undefined ? [] : [containing(grep)])];
  const isTail = tests.length === 0 && since === undefined;
  const maxLines = since === undefined ? MAX_LINES.open : MAX_LINES.period;
  const query = { node, since: since ?? 0, until, maxLines: isTail ? lines : maxLines, onlyKernel: service === 'kernel' };
  const newest: JournalEntry[] = [];
  const programs = new Set<string>();
  let found = 0;
  let searched = 0;
  const reach = await readJournal(call, query, (entries) => {
    for (const entry of entries) {
      searched += 1;
      if (programs.size < MAX_PROGRAMS) programs.add(entry.program);
      if (!tests.every((matches) => matches(entry))) continue;
      found += 1;
      if (newest.length <= lines) newest.push(entry);
      if (found === MAX_COUNTED) return 'enough';
    }
    return undefined;
  });
  return { shown: newest.slice(0, lines), following: newest[lines], found, searched, programs, reach };
}

/** Lines such as `2026-11-30T06:00:01Z pvestatd[912]: text`. */
export function shownLines(entries: readonly JournalEntry[], { grep }: JournalSearch): string[] {
  return entries.flatMap((entry, at) => {
    const line = timeOf(entry) + lineOf(headOf(entry) + messageOf(entry), MAX_LINE_CHARS);
    const newer = entries[at - 1] ?? entry;
    return grep === undefined && newer.boot !== entry.boot ? ['-- Reboot --', line] : line;
  });
}

/** No redaction finds the relay password in all the lines in which Postfix repeats it. Its start script passes some of them on. */
function messageOf({ program, message: { text } }: JournalEntry): string {
  if (!isPostfix(program) && !/\bpostconf: /.test(text)) return text;
  return quotablePartOfPostfix(text) ?? '[not shown, as it can hold the relay password; journalctl on the node has it]';
}

function timeOf({ time }: JournalEntry): string {
  return `${isoTime(time) ?? '?'} `;
}

function headOf({ program, pid }: JournalEntry): string {
  return pid === undefined ? `${program}: ` : `${program}[${pid}]: `;
}

function containing(grep: string): (entry: JournalEntry) => boolean {
  const wanted = grep.toLowerCase();
  const words = wanted.split(/\s+/).filter((word) => word !== '');
  const phrase = wanted.replace(/\s+/g, ' ');
  // Formatting every line's time is slow.
  const mayBeTime = /\d[-:t]\d/.test(wanted);
  return (entry) => {
    const head = ((mayBeTime ? timeOf(entry) : '') + headOf(entry)).toLowerCase();
    // Only a line that has all the words is redacted.
    if (!words.every((word) => head.includes(word) || entry.message.includes(word))) return false;
    return (head + lineOf(messageOf(entry), Number.POSITIVE_INFINITY).toLowerCase()).includes(phrase);
  };
}

/** The lines of a service's program and its helpers (`postfix/smtp`, `sshd-session`), and what systemd says about the service. */
function ofService(service: string): (entry: JournalEntry) => boolean {
  const unit = service.toLowerCase().replace(/\.service$/, '');
  const wanted = programOf(unit.replace(/@.*/, ''));
  const unitName = /\.(?:scope|mount|timer|socket|target|slice)$/.test(unit) ? unit : `${unit}.service`;
  return ({ program, message }) => {
    const name = program.toLowerCase();
    if (name === wanted || name.startsWith(`${wanted}/`) || name.startsWith(`${wanted}-`)) return true;
    if (name !== 'systemd' || !message.includes(unitName)) return false;
    return message.text
      .toLowerCase()
      .split(/[\s:]+/)
      .includes(unitName);
  };
}
