/**
 * Finds private keys in logs, where each line is a separate string, has a prefix, and may be read without the key's BEGIN or
 * END line.
 */

import { closesPrivateKey, opensPrivateKey } from '../fields/unmistakable.ts';
import { hideAfterPrefix } from '../hide.ts';
import { REDACTED, type Scrubbed } from '../marker.ts';
import { looksLikeToken } from './looks.ts';

/**
 * A line's last word, if it is base64 in the width of PEM, OpenSSH, PuTTY or MIME. Source code and JSON put punctuation
 * after it.
 */
const FULL_WIDTH = /((?:^|[\s"'>|:])[+-]?)([A-Za-z\d+/]{60,76}={0,2})(?=(?:\\[rn]|["',+\s]){0,8}$)/g;

/** Whether a word looks like a line of a key. Runs of zeros (`AAAA`) count too: they make an OpenSSH key look less random. */
function isKeyMaterial(word: string): boolean {
  return looksLikeToken(word, 0) || (/AAAA/.test(word) && /[g-z]/.test(word));
}

const MIN_FULL_WIDTH_CHARS = 60;
/** Room for the padding and punctuation after the base64. */
const MAX_TRAILING_CHARS = 18;
/** The word before a public key, such as `ssh-ed25519`. */
const PUBLIC_KEY_TYPE = /(?:ssh|ecdsa)-\S+$/;

/**
 * Hides a full-width line of a key, which can be recognised on its own. A certificate's lines look the same, and are hidden
 * too.
 */
export function scrubKeyLine(line: string): Scrubbed {
  if (line.length < MIN_FULL_WIDTH_CHARS) return { text: line, redacted: 0 };
  return hideAfterPrefix(line, FULL_WIDTH, ({ value, lead }) => isKeyMaterial(value) && !PUBLIC_KEY_TYPE.test(lead));
}

/** How many lines of a log one key can span, with other programs' lines in between. */
const MAX_KEY_LINES = 200;

/** One word after the line's prefix, such as a time, `INFO:` or `sshd[1]:`. */
const ONLY_WORD = /(^\s*["']?|[:\]>|+\d] {1,8}["']?|\becho ["']?)([\w+/=-]+)(?=(?:\\[rn]|["',+\s]){0,8}$)/;
const PADDED_BASE64 = /^(?:[A-Za-z\d+/]{4})*(?:[A-Za-z\d+/]{2}==|[A-Za-z\d+/]{3}=)?$/;
const END_LINE = /(?<![\w+/=])[\w+/=]*-----END [A-Z0-9 ]{1,60}-----/;
const MIN_KEY_PART_CHARS = 12;

/** The lines of a log. An item that isn't a line is undefined. */
type Lines = readonly (string | undefined)[];

/**
 * A quick test that saves running the patterns on most lines. In a full-width line, base64 fills the last 60 characters,
 * except for the punctuation after it.
 */
function mayShowKey(line: string): boolean {
  if (line.includes('PRIVATE KEY')) return true;
  return line.length >= MIN_FULL_WIDTH_CHARS && !line.slice(-MIN_FULL_WIDTH_CHARS, -MAX_TRAILING_CHARS).includes(' ');
}

/** Hides the word that {@link findPrivateKeyLines} took for a part of a key, and keeps the line's prefix. */
export function withoutKeyPart(line: string): string {
  return closesPrivateKey(line) ? line.replace(END_LINE, REDACTED) : line.replace(ONLY_WORD, `$1${REDACTED}`);
}

/**
 * Returns the indexes of the lines that only their neighbours show to be part of a key: its short last line, and lines of an
 * unusual width. Other lines between BEGIN and END stay, or anyone who can get a BEGIN line logged could blank the log.
 */
export function findPrivateKeyLines(lines: Lines): ReadonlySet<number> {
  const keyLines = new Set<number>();
  let previousEnd = 0;
  // The last index that the latest BEGIN line can reach, or -1 if no key is open.
  let openUntil = -1;
  for (const [index, line] of lines.entries()) {
    const isInsideKey = index <= openUntil;
    if (line === undefined || (!isInsideKey && !mayShowKey(line))) continue;
    // Three things give a part away: an END line below it, a BEGIN line above it, or a full-width line just before it.
    if (closesPrivateKey(line) && !line.includes('-----BEGIN')) {
      for (const part of findPartsBeforeEnd(lines, previousEnd, index)) keyLines.add(part);
      keyLines.add(index);
      previousEnd = index;
      openUntil = -1;
    } else if (isInsideKey && onlyWordAt(lines, index).length >= MIN_KEY_PART_CHARS) keyLines.add(index);
    if (opensPrivateKey(line)) openUntil = index + MAX_KEY_LINES;
    const isFullWidth = scrubKeyLine(line).redacted > 0;
    const lastPart = isFullWidth ? findLastPartAfter(lines, index) : undefined;
    if (lastPart !== undefined) keyLines.add(lastPart);
  }
  return keyLines;
}

/** Returns the indexes of the lines above an END line that look like parts of its key. Any single word directly above it counts. */
function findPartsBeforeEnd(lines: Lines, previousEnd: number, end: number): readonly number[] {
  const parts: number[] = [];
  for (let index = Math.max(previousEnd, end - MAX_KEY_LINES); index < end; index += 1) {
    const word = onlyWordAt(lines, index);
    if (looksLikeToken(word, MIN_KEY_PART_CHARS) || (index === end - 1 && word !== '')) parts.push(index);
  }
  return parts;
}

/** Returns the index of what may be the key's last line, among the three that follow a full-width line. */
function findLastPartAfter(lines: Lines, index: number): number | undefined {
  const next = [index + 1, index + 2, index + 3].find((later) => onlyWordAt(lines, later) !== '');
  return next !== undefined && PADDED_BASE64.test(onlyWordAt(lines, next)) ? next : undefined;
}

/** How much of the end of a line is searched for its word. */
const MAX_SEARCHED_CHARS = 200;

/** Returns the single word after a line's prefix, or `''` if the line has another form. */
function onlyWordAt(lines: Lines, index: number): string {
  return ONLY_WORD.exec(lines[index]?.slice(-MAX_SEARCHED_CHARS) ?? '')?.[2] ?? '';
}
