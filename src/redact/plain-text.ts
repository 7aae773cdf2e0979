import { randomBytes } from 'node:crypto';
import { decodeUtf8 } from './encodings.ts';

/** Most strings are printable ASCII and need no cleaning. */
const PLAIN = /^[\x20-\x7e]*$/;

/**
 * Matches terminal escape sequences: CSI sequences, terminated control strings (OSC, DCS and so on) including their content, and
 * two-character escapes. The 8-bit forms, such as 0x9b, aren't matched, because these bytes are common in double-encoded UTF-8.
 * They are removed as control characters instead.
 */
const TERMINAL = /\x1b\[[0-?]{0,64}[ -/]{0,8}[@-~]?|\x1b[\]PX^_][^\x07\x1b\n]{0,4096}(?:\x07|\x1b\\)|\x1b[ -/]{0,4}[0-~]?/g;

/**
 * Invisible characters (soft hyphen, joiners, direction marks and overrides, fillers, invisible operators, tags, variation
 * selectors), except the two selectors that choose between text and emoji.
 */
const INVISIBLE = /(?![\ufe0e\ufe0f])\p{Default_Ignorable_Code_Point}|[\ufff9-\ufffb]/gu;

/**
 * Matches the variation selectors U+FE0E and U+FE0F when they don't follow an emoji. A selector inside a word such as `password`
 * would stop the redaction patterns from matching.
 */
const STRAY_SELECTOR = /(?<!\p{Extended_Pictographic})[\ufe0e\ufe0f]/gu;

const LONE_SURROGATE = /\p{Surrogate}/gu;

const LINE_BREAK = /\r\n?|[\0\u0085\u2028\u2029\v\f]/g;
const CONTROL_EXCEPT_WHITESPACE = /[\x01-\x08\x0e-\x1f\x7f-\x9f]/g;
const CONTROL = /[\x01-\x1f\x7f-\x9f]/g;

/**
 * Makes upstream text safe to print by removing terminal sequences, control characters and invisible characters. By default, line
 * breaks and tabs become spaces. With `multiline`, tabs are kept, and all line breaks (and the NULs between environment variables)
 * become `\n`.
 *
 * Call {@link repairMojibake} first, because it needs the control characters.
 */
export function cleanText(text: string, options: { multiline?: boolean } = {}): string {
  if (PLAIN.test(text)) return text;
  const visible = text
    .replace(TERMINAL, '')
    .replace(INVISIBLE, '')
    .replace(STRAY_SELECTOR, '')
    .replace(LONE_SURROGATE, '\ufffd')
    .replace(LINE_BREAK, '\n');
  return options.multiline === true
    ? visible.replace(CONTROL_EXCEPT_WHITESPACE, '')
    : visible.replace(/[\n\t]/g, ' ').replace(CONTROL, '');
}

/**
 * Cleans text for a table cell, collapses whitespace and truncates to `max` UTF-16 units, including the trailing `…`. Never splits
 * a character.
 */
export function oneLine(text: string, max: number): string {
  const line = cleanText(text).replace(/\s+/g, ' ').trim();
  if (line.length <= max) return line;
  if (max < 1) return '';
  let end = max - 1;
  const last = line.charCodeAt(end - 1);
  const splitsSurrogatePair = last >= 0xd800 && last <= 0xdbff;
  if (splitsSurrogatePair) end -= 1;
  return `${line.slice(0, end).trimEnd()}…`;
}

/** Generates a random tag that the author of untrusted text can't guess. */
function randomTag(): string {
  return randomBytes(8).toString('hex');
}

/**
 * Wraps long free text (notes, logs) in delimiter lines with a random tag, so that the content can't fake the end of the block.
 * Also cleans the text and neutralises anything that looks like a delimiter.
 * @param tag for tests only
 */
export function fenceText(text: string, tag: string = randomTag()): string {
  const defused = cleanText(text, { multiline: true })
    .split(tag)
    .join('[tag]')
    .replace(/<(?=\s*\/?\s*upstream-text)/gi, '‹');
  return `<upstream-text-${tag}>\n${defused}${defused.endsWith('\n') ? '' : '\n'}</upstream-text-${tag}>`;
}

/**
 * Repairs double-encoded UTF-8, which occurs in logs, task statuses and some comments. Text is changed only if every character fits
 * in a byte and those bytes form valid UTF-8 with at least one non-ASCII character. Correct text hardly ever meets that condition:
 * `ü` alone, for example, is not a valid sequence.
 */
export function repairMojibake(text: string): string {
  if (!/[\u0080-\u00ff]/.test(text) || /[^\0-\u00ff]/.test(text)) return text;
  return decodeUtf8(Buffer.from(text, 'latin1')) ?? text;
}
