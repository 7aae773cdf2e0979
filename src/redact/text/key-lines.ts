/** Private keys in logs, where each line is a string of its own, has a prefix, and may be read without the key's BEGIN or END line. */

import { closesPrivateKey, opensPrivateKey } from '../fields/unmistakable.ts';
import { hideAfterPrefix } from '../hide.ts';
import { REDACTED, type Scrubbed } from '../marker.ts';
import { looksLikeToken } from './looks.ts';

/** A line's last word, if it is base64 in the width of PEM, OpenSSH, PuTTY or MIME. Source code and JSON put marks after it. */
const FULL_WIDTH = /((?:^|[\s"'>|:])[+-]?)([A-Za-z\d+/]{60,76}={0,2})(?=(?:\\[rn]|["',+\s]){0,8}$)/g;

/** Runs of zeros in an OpenSSH key make a line look less random than it is. */
function isKeyMaterial(word: string): boolean {
  return looksLikeToken(word, 0) || (/AAAA/.test(word) && /[g-z]/.test(word));
}

/** Hides a full line of a key, which can be told without the lines around it. A certificate's lines look the same, and go too. */
export function scrubKeyLine(line: string): Scrubbed {
  if (line.length < 60) return { text: line, redacted: 0 };
  return hideAfterPrefix(line, FULL_WIDTH, ({ value, lead }) => isKeyMaterial(value) && !/(?:ssh|ecdsa)-\S+$/.test(lead));
}

/** How many lines of a log one key can span, with other programs' lines in between. */
const MAX_KEY_LINES = 200;

/** One word after the line's prefix, such as a time, `INFO:` or `sshd[1]:`. */
const ONLY_WORD = /(^\s*["']?|[:\]>|+\d] {1,8}["']?|\becho ["']?)([\w+/=-]+)(?=(?:\\[rn]|["',+\s]){0,8}$)/;
const PADDED_BASE64 = /^(?:[A-Za-z\d+/]{4})*(?:[A-Za-z\d+/]{2}==|[A-Za-z\d+/]{3}=)?$/;
const END_LINE = /(?<![\w+/=])[\w+/=]*-----END [A-Z0-9 ]{1,60}-----/;
const MIN_KEY_PART_CHARS = 12;

/** Spares most lines the patterns. In a full line, base64 fills all of the last 60 characters but for the marks after it. */
function mayShowKey(line: string): boolean {
  return line.includes('PRIVATE KEY') || (line.length >= 60 && !line.slice(-60, -18).includes(' '));
}

/** Hides the word that {@link keyLinesIn} took for a part of a key, and keeps the line's prefix. */
export function withoutKeyPart(line: string): string {
  return closesPrivateKey(line) ? line.replace(END_LINE, REDACTED) : line.replace(ONLY_WORD, `$1${REDACTED}`);
}

/**
 * Finds the lines that only their neighbours show to be part of a key: its short last line, and lines of an unusual width. Other
 * lines between BEGIN and END stay, or anyone who can get a BEGIN line logged could blank the log.
 *
 * @param lines undefined for an item that is no line
 */
export function keyLinesIn(lines: readonly (string | undefined)[]): ReadonlySet<number> {
  const found = new Set<number>();
  const wordAt = (at: number): string => ONLY_WORD.exec(lines[at]?.slice(-200) ?? '')?.[2] ?? '';
  let from = 0;
  let openUntil = -1;
  for (const [at, line] of lines.entries()) {
    if (line === undefined || (at > openUntil && !mayShowKey(line))) continue;
    if (closesPrivateKey(line) && !line.includes('-----BEGIN')) {
      for (let back = Math.max(from, at - MAX_KEY_LINES); back < at; back += 1) {
        const word = wordAt(back);
        if (looksLikeToken(word, MIN_KEY_PART_CHARS) || (back === at - 1 && word !== '')) found.add(back);
      }
      found.add(at);
      from = at;
      openUntil = -1;
    }
    if (at <= openUntil && wordAt(at).length >= MIN_KEY_PART_CHARS) found.add(at);
    if (opensPrivateKey(line)) openUntil = at + MAX_KEY_LINES;
    if (scrubKeyLine(line).redacted === 0) continue;
    const next = [at + 1, at + 2, at + 3].find((later) => wordAt(later) !== '');
    if (next !== undefined && PADDED_BASE64.test(wordAt(next))) found.add(next);
  }
  return found;
}
