/** Tests for the lines of a journal. A yes rests only on what the caller can be shown, or a search could spell out the rest. */

import { lineOf } from '../../answer/shown-text.ts';
import { isoTime } from '../../answer/units.ts';
import type { JournalEntry } from '../../logs/journal-entry.ts';
import type { Pattern } from '../../logs/pattern.ts';

export type LineFilter<E> = (entry: E) => boolean;

/** As much of an entry's message as the caller can be shown. */
export type ShownOf<E> = (entry: E) => string;

export function timeOf({ time }: JournalEntry): string {
  return `${isoTime(time) ?? '?'} `;
}

export function headOf({ program, pid }: JournalEntry): string {
  return pid === undefined ? `${program}: ` : `${program}[${pid}]: `;
}

export function containing<E extends JournalEntry>(grep: string, shownOf: ShownOf<E>, shownHead = headOf): LineFilter<E> {
  const wanted = grep.toLowerCase();
  const words = wanted.split(/\s+/).filter((word) => word !== '');
  const phrase = wanted.replace(/\s+/g, ' ');
  // Formatting every line's time is slow.
  const mayBeTime = /\d[-:t]\d/.test(wanted);
  return (entry) => {
    const head = ((mayBeTime ? timeOf(entry) : '') + shownHead(entry)).toLowerCase();
    // Only a line that has all the words is redacted.
    if (!words.every((word) => head.includes(word) || entry.message.includes(word))) return false;
    return (head + lineOf(shownOf(entry), Number.POSITIVE_INFINITY).toLowerCase()).includes(phrase);
  };
}

/**
 * Raw text can't rule a line out here: `key=(a|\[redacted)` would then show whether the secret begins with `a`.
 *
 * @param heads what can stand before the message
 */
export function hasPattern<E extends JournalEntry>(
  entry: E,
  pattern: Pattern,
  heads: readonly string[],
  shownOf: ShownOf<E>,
): boolean {
  if (pattern.problem !== undefined) return false;
  const isInHead = entry.program.toLowerCase().includes(pattern.word);
  if (!isInHead && !entry.message.includes(pattern.word)) return false;
  const message = lineOf(shownOf(entry), Number.POSITIVE_INFINITY);
  // The word could be in a part that is cut, which must decide nothing.
  if (!isInHead && !message.toLowerCase().includes(pattern.word)) return false;
  if (pattern.source.includes('^') && pattern.test(message)) return true;
  return heads.some((head) => pattern.test(head + message));
}
