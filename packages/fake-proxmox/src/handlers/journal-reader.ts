/** Behaves like the program behind /nodes/{node}/journal, including the ways in which it fails. */

import type { JournalEntry } from '../world/area-types.ts';
import { digestOf } from '../world/digests.ts';
import { startsBoot } from '../world/journal.ts';
import { localOffset } from '../world/nights.ts';
import { DAY, HOUR } from '../world/units.ts';

type Query = Readonly<Record<string, string>>;

/** An entry with its place in the journal. */
interface Stored extends JournalEntry {
  readonly number: number;
  readonly boot: number;
}

const stored = new WeakMap<readonly JournalEntry[], readonly Stored[]>();

function numbered(journal: readonly JournalEntry[]): readonly Stored[] {
  let boot = 0;
  const entries =
    stored.get(journal) ??
    journal.map((entry, at) => {
      if (entry.isFirstOfBoot || startsBoot(entry)) boot += 1;
      const { time, priority, program, pid, text } = entry;
      return { time, priority, program, pid, text, number: at + 1, boot };
    });
  stored.set(journal, entries);
  return entries;
}

/** What the reader has printed when it finds no entry to stand on. */
const UNFINISHED = '{"data":[';

/** The response's body: a cursor, the lines, and the cursor of the entry at which the reader stopped. */
export function readerOutput(journal: readonly JournalEntry[], node: string, query: Query): string {
  const last = Number(query.lastentries ?? 0);
  const since = Number(query.since ?? 0);
  const until = Number(query.until ?? 0);
  const { startcursor, endcursor } = query;
  if ((last && (since || startcursor)) || (since && startcursor) || (until && endcursor)) return '';

  const entries = filtered(numbered(journal), query);
  const firstThat = (fits: (entry: Stored) => boolean): number => {
    const at = entries.findIndex(fits);
    return at < 0 ? entries.length : at;
  };
  const [after, before] = [startcursor, endcursor].map((cursor) => Number.parseInt(/;i=(\w+)/.exec(cursor ?? '')?.[1] ?? '', 16));
  if (entries.length === 0 || (startcursor && !after) || (endcursor && !before)) return UNFINISHED;
  const end = firstThat(({ time, number }) => (until > 0 && time >= until) || number >= (before || Number.POSITIVE_INFINITY));
  // It steps back one entry more than it prints, so it never prints the journal's first.
  const tailStart = Math.max(end - last, entries[0]?.number === 1 ? 1 : 0);
  const start = last > 0 ? tailStart : firstThat(({ time, number }) => time >= since && number > (after || 0));
  if (since > 0 && start === entries.length) return UNFINISHED;

  const print = query.structured === '1' ? structured(node) : text(node);
  const lines = entries.slice(start, end);
  const stop = entries[end] ?? entries.at(-1);
  const data: unknown[] = lines.slice(0, 1).flatMap((first) => [print.cursor(first), ...print.opening]);
  let boot = lines[0]?.boot;
  for (const entry of lines) {
    if (entry.boot !== boot) data.push(print.reboot(entry));
    boot = entry.boot;
    data.push(print.line(entry));
  }
  if (stop !== undefined && boot !== undefined && stop.boot !== boot) data.push(print.reboot(stop));
  if (stop !== undefined) data.push(print.cursor(stop));
  return JSON.stringify({ data, success: 1 });
}

function filtered(entries: readonly Stored[], { priority, kernel, unit, service }: Query): readonly Stored[] {
  if (!priority && kernel !== '1' && !unit && !service) return entries;
  const [low = 0, high = 7] = (priority?.includes('..') ? priority : `0..${priority || 7}`).split('..').map(Number);
  const program = new RegExp(`^${(service ?? '*').replaceAll('.', '\\.').replaceAll('*', '.*').replaceAll('?', '.')}$`);
  return entries
    .filter((entry) => entry.priority >= low && entry.priority <= high && program.test(entry.program))
    .filter((entry) => kernel !== '1' || (entry.program === 'kernel' && entry.pid === undefined))
    .filter((entry) => !unit || entry.program === unit.replace(/\.service$/, ''));
}

interface Printer {
  readonly opening: readonly unknown[];
  cursor(entry: Stored): unknown;
  reboot(entry: Stored): unknown;
  line(entry: Stored): unknown;
}

const microseconds = ({ time }: JournalEntry): number => Math.round(time * 1e6);

function cursorOf(entry: Stored, node: string): string {
  const id = (what: unknown, length: number): string => digestOf([node, what]).slice(0, length);
  const time = microseconds(entry).toString(16);
  return `s=${id('series', 32)};i=${entry.number.toString(16)};b=${id(entry.boot, 32)};m=${id(time, 9)};t=${time};x=${id(entry.text, 16)}`;
}

function structured(node: string): Printer {
  return {
    opening: [{ ty: 'host', h: node }],
    cursor: (entry) => ({ ty: 'cursor', c: cursorOf(entry, node) }),
    reboot: (entry) => ({ ty: 'reboot', t: microseconds(entry) }),
    line: (entry) => ({ t: microseconds(entry), id: entry.program, pid: entry.pid, p: entry.priority, msg: entry.text }),
  };
}

function text(node: string): Printer {
  return {
    opening: [],
    cursor: (entry) => cursorOf(entry, node),
    reboot: () => '-- Reboot --',
    line: (entry) => lineOf(entry, node),
  };
}

/** Local dates and hours by the hour, because formatting a date is slow. */
const hours = new Map<number, string>();
const twoDigits = (value: number): string => String(Math.floor(value)).padStart(2, '0');

/** `Nov 30 07:00:01 pve1 systemd[1]: text`, in the node's time zone. */
export function lineOf({ time, program, pid, text }: JournalEntry, node: string): string {
  const seconds = time % HOUR;
  const hour = Math.round(time - seconds);
  if (!hours.has(hour)) {
    const local = hour + localOffset(hour);
    const [, day, month] = new Date(local * 1000).toUTCString().split(' ');
    hours.set(hour, `${month} ${day} ${twoDigits((local % DAY) / HOUR)}`);
  }
  const clock = `${hours.get(hour)}:${twoDigits(seconds / 60)}:${twoDigits(seconds % 60)}`;
  return `${clock} ${node} ${program}${pid === undefined ? '' : `[${pid}]`}: ${text}`;
}
