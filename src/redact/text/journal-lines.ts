/**
 * Splits the lines of a journal, plain or structured, into their head (time, program and PID) and a sealed message, which is
 * redacted only when it is read.
 */

import { oneLine } from '../plain-text.ts';
import { SealedText } from '../sealed-text.ts';
import { findPrivateKeyLines, withoutKeyPart } from './key-lines.ts';

export class JournalLine {
  /** Text has the host's local time, `Nov 30 07:00:01`; a structured line has microseconds since the epoch. */
  readonly time: string | number | undefined;
  readonly program: string;
  readonly pid: number | undefined;
  readonly priority: number | undefined;
  readonly message: SealedText;

  constructor({ time, pid, priority }: RawLine, program: string, message: SealedText) {
    this.time = time;
    this.program = program;
    this.pid = pid;
    this.priority = priority;
    this.message = message;
  }
}

/**
 * A cursor or a reboot between the lines. A message can't forge one, because each line is an item of its own and starts with
 * its time.
 */
export type JournalMark = { readonly mark: 'cursor'; readonly cursor: string } | { readonly mark: 'reboot' };

interface RawLine {
  readonly time: string | number | undefined;
  /** Undefined if the line has no recognisable head. */
  readonly program: string | undefined;
  readonly pid: number | undefined;
  readonly priority: number | undefined;
  readonly message: string;
}

const MAX_PROGRAM_CHARS = 64;
const CURSOR = /^s=[\da-f]{1,32}(?:;[ibmtx]=[\da-f]{1,32}){1,5}$/;
/** Matches `Nov 30 07:00:01 pve1 sshd[812]: `, and captures the time, the program and the PID. */
const TEXT_HEAD = /^([A-Z][a-z]{2} [ \d]\d \d\d:\d\d:\d\d) \S* (.{0,256}?)(?:\[(\d{1,10})\])?: /s;

/** Turns a journal response into lines and marks. Everything else, such as the host's name, is dropped. */
export function sealJournal(items: readonly unknown[], redact: (text: string) => string): (JournalLine | JournalMark)[] {
  const rows = items
    .map((item) => (typeof item === 'string' ? parseTextLine(item) : parseRecord(item)))
    .filter((row) => row !== undefined);
  const keyLines = findPrivateKeyLines(rows.map((row) => ('mark' in row ? undefined : row.message)));
  const redactedPrograms = new Map<string, string>();
  function redactProgram(name: string): string {
    const shown = redactedPrograms.get(name) ?? oneLine(redact(name), MAX_PROGRAM_CHARS);
    redactedPrograms.set(name, shown);
    return shown;
  }
  return rows.map((row, index) => {
    if ('mark' in row) return row;
    const message = keyLines.has(index) ? withoutKeyPart(row.message) : row.message;
    return new JournalLine(row, redactProgram(row.program ?? 'unknown'), sealMessage(message, row, redact));
  });
}

/**
 * Seals a message so that it will be redacted together with its head, because some rules depend on the program that logged
 * it.
 */
function sealMessage(message: string, { program, pid }: RawLine, redact: (text: string) => string): SealedText {
  return new SealedText(message, (raw) => {
    const pidSuffix = pid === undefined ? '' : `[${pid}]`;
    const head = program === undefined ? '' : `${program}${pidSuffix}: `;
    const line = redact(head + raw);
    return line.startsWith(head) ? line.slice(head.length) : line;
  });
}

/** Whether a line of a journal in text has no head, because it belongs to a message of several lines. */
export function continuesEntry(line: string): boolean {
  const row = parseTextLine(line);
  return !('mark' in row) && row.program === undefined;
}

function parseTextLine(line: string): RawLine | JournalMark {
  const head = TEXT_HEAD.exec(line);
  if (head === null) {
    if (CURSOR.test(line)) return { mark: 'cursor', cursor: line };
    if (line === '-- Reboot --') return { mark: 'reboot' };
    return { time: undefined, program: undefined, pid: undefined, priority: undefined, message: line };
  }
  return { time: head[1], program: head[2], pid: wholeNumber(head[3]), priority: undefined, message: line.slice(head[0].length) };
}

function parseRecord(item: unknown): RawLine | JournalMark | undefined {
  if (typeof item !== 'object' || item === null) return undefined;
  const { ty: type, c: cursor, t: time, id: program, pid, p: priority, msg }: Partial<Record<string, unknown>> = item;
  if (type === 'reboot') return { mark: 'reboot' };
  if (type === 'cursor') return typeof cursor === 'string' && CURSOR.test(cursor) ? { mark: 'cursor', cursor } : undefined;
  if (type !== undefined) return undefined;
  return {
    time: wholeNumber(time),
    program: typeof program === 'string' ? program : undefined,
    // No process has the PID 0.
    pid: wholeNumber(pid) || undefined,
    priority: wholeNumber(priority),
    message: typeof msg === 'string' ? msg : '',
  };
}

function wholeNumber(value: unknown): number | undefined {
  const number = typeof value === 'string' && value !== '' ? Number(value) : value;
  return typeof number === 'number' && Number.isInteger(number) && number >= 0 ? number : undefined;
}
