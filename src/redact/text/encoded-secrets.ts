import { decodePercent } from '../encodings.ts';
import { scrubUnmistakable } from '../fields/unmistakable.ts';
import { applyScrubbers, hideWords } from '../hide.ts';
import type { Scrubbed } from '../marker.ts';

/** Matches a word of 40 characters or more. No ticket, API token or key is shorter once it is encoded. */
const BASE64_OR_HEX = /(?<![\w+/-])[\w+/-]{40,}={0,2}/g;
const PERCENT_ENCODED = /(?<![\w%.~!*@+-])[\w%.~!*@+-]{40,}/g;

function holdsSecret(decoded: string): boolean {
  return scrubUnmistakable(decoded).redacted > 0;
}

function isEncodedSecret(word: string): boolean {
  if (/^[\da-f]+$/i.test(word)) return holdsSecret(Buffer.from(word, 'hex').toString('latin1'));
  // Try all four base64 alignments: the encoded part may begin anywhere in the word, after a path for example.
  return [0, 1, 2, 3].some((skipped) => holdsSecret(Buffer.from(word.slice(skipped), 'base64').toString('latin1')));
}

function isEscapedSecret(word: string): boolean {
  // Decode twice, because a redirect encodes its target once more. An HTML form writes spaces as plus signs.
  return word.includes('%') && holdsSecret(decodePercent(decodePercent(word.replaceAll('+', ' '))));
}

const MIN_ENCODED_CHARS = 40;

/** Hides tickets, API tokens, password hashes and private keys that are written in base64, in hex or with percent signs. */
export function scrubEncoded(text: string): Scrubbed {
  if (text.length < MIN_ENCODED_CHARS) return { text, redacted: 0 };
  return applyScrubbers(text, [
    (all) => hideWords(all, BASE64_OR_HEX, isEncodedSecret),
    (all) => (all.includes('%') ? hideWords(all, PERCENT_ENCODED, isEscapedSecret) : { text: all, redacted: 0 }),
  ]);
}
