import type { TextKind } from './fields/endpoint-rules.ts';
import type { Scrubbed } from './marker.ts';

/**
 * How much of a text is scrubbed. The limit for logs fits QEMU's longest command lines, and the others fit the longest notes
 * several times over. Files have no limit.
 */
const MAX_CHARS_BY_KIND: Readonly<Partial<Record<TextKind, number>>> = {
  log: 32_000,
  free: 300_000,
  notes: 300_000,
  value: 300_000,
};

/**
 * How much is dropped on each side of a cut, after scrubbing: no pattern recognises half a secret, or one that has lost its
 * label.
 */
const MARGIN_CHARS = 1_000;

export const MIDDLE_LEFT_OUT = ' [middle left out] ';

/**
 * Scrubs a text, but drops the middle of a huge one unread, such as a download's progress on one line. No answer has room for it,
 * and every caller would wait. The end is kept because it holds an error's reason.
 */
export function scrubWithinLimit(text: string, kind: TextKind, scrub: (part: string) => Scrubbed): Scrubbed {
  return scrubEnds(text, MAX_CHARS_BY_KIND[kind] ?? Number.POSITIVE_INFINITY, scrub);
}

/**
 * Scrubs a text. If the text is over the limit, returns only its start and its end, with a marker between them.
 *
 * @param limit how many characters are read, the margins included
 */
export function scrubEnds(text: string, limit: number, scrub: (part: string) => Scrubbed): Scrubbed {
  if (text.length <= limit) return scrub(text);
  const start = scrub(text.slice(0, limit / 2));
  const end = scrub(text.slice(-limit / 2));
  return {
    text: start.text.slice(0, -MARGIN_CHARS) + MIDDLE_LEFT_OUT + end.text.slice(MARGIN_CHARS),
    redacted: start.redacted + end.redacted,
  };
}
