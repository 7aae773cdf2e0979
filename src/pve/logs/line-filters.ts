/**
 * Filters for searching a journal. A match depends only on text that the caller can be shown; otherwise, repeated searches
 * could spell out a redacted secret.
 */

import { lineOf } from '../../answer/shown-text.ts';
import { isoTime } from '../../answer/units.ts';
import type { JournalEntry } from '../../logs/journal-entry.ts';
import type { Pattern } from '../../logs/pattern.ts';

export type LineFilter<E> = (entry: E) => boolean;

/** Returns as much of an entry's message as the caller can be shown. */
export type ShownOf<E> = (entry: E) => string;

export function timePrefix({ time }: JournalEntry): string {
  return `${isoTime(time) ?? '?'} `;
}

export function programPrefix({ program, pid }: JournalEntry): string {
  return pid === undefined ? `${program}: ` : `${program}[${pid}]: `;
}

/** Returns a filter for the lines that contain the text, ignoring case and the amount of white space. */
export function containing<E extends JournalEntry>(grep: string, shownOf: ShownOf<E>, prefixOf = programPrefix): LineFilter<E> {
  const wanted = grep.toLowerCase();
  const words = wanted.split(/\s+/).filter((word) => word !== '');
  const phrase = wanted.replace(/\s+/g, ' ');
  // Include a line's time only if the search looks like one (`06:00`), because formatting it is slow.
  const mayBeTime = /\d[-:t]\d/.test(wanted);
  return (entry) => {
    const prefix = ((mayBeTime ? timePrefix(entry) : '') + prefixOf(entry)).toLowerCase();
    // Redaction is costly, so first rule out the lines whose raw text lacks a word.
    if (!words.every((word) => prefix.includes(word) || entry.message.includes(word))) return false;
    return (prefix + lineOf(shownOf(entry)).toLowerCase()).includes(phrase);
  };
}

/**
 * Whether the shown part of an entry matches a regular expression. The expression is never run on the raw text, even to rule
 * a line out: `key=(a|\[redacted)` would then show whether the secret begins with `a`.
 *
 * @param prefixes each is tried before the message, such as `sshd[912]: `
 */
export function hasPattern<E extends JournalEntry>(
  entry: E,
  pattern: Pattern,
  prefixes: readonly string[],
  shownOf: ShownOf<E>,
): boolean {
  if (pattern.problem !== undefined) return false;
  // Every match contains `pattern.word`, so lines without it are ruled out cheaply.
  const isWordInProgramName = entry.program.toLowerCase().includes(pattern.word);
  if (!isWordInProgramName && !entry.message.includes(pattern.word)) return false;
  const message = lineOf(shownOf(entry));
  // Check the shown text too, because the word could be in a withheld part, which must not affect the result.
  if (!isWordInProgramName && !message.toLowerCase().includes(pattern.word)) return false;
  // An anchored pattern can mean the start of the message, so try it without a prefix too.
  if (pattern.source.includes('^') && pattern.test(message)) return true;
  return prefixes.some((prefix) => pattern.test(prefix + message));
}
