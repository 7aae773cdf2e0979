import { ApiError } from './errors.ts';

/**
 * A response within the size limit can still take gigabytes once parsed: `{},` is three bytes of JSON and about 60 in memory. These
 * limits keep a response within a 256 MiB heap. Real responses reach the size limit first.
 */
export const JSON_LIMITS = { depth: 100, containers: 400_000, values: 1_200_000, names: 50_000 } as const;
/**
 * Field names are counted only in texts longer than this. Counting takes time, and a shorter text can't hold enough to
 * matter.
 */
const NAMES_FROM_CHARS = 4 * 1024 * 1024;

const [QUOTE, BACKSLASH, COMMA, COLON, OPEN_LIST, CLOSE_LIST, OPEN_OBJECT, CLOSE_OBJECT] = Buffer.from('"\\,:[]{}');

/** Throws a `too-large` error if parsing this text as JSON would exceed a limit. Doesn't check that it is valid. */
export function checkJsonLimits(text: string): void {
  const isListOrObject = /^\s*[[{]/.test(text);
  if (!isListOrObject || isShortAndFlat(text)) return;
  let depth = 0;
  let containers = 0;
  let commas = 0;
  let lastStringStart = 0;
  const names = new Set<string>();
  for (let at = 0; at < text.length; at += 1) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) {
      lastStringStart = at;
      at = endOfString(text, at);
    } else if (code === COLON && text.length > NAMES_FROM_CHARS) {
      if (names.add(text.slice(lastStringStart, at)).size > JSON_LIMITS.names)
        throw tooLarge(`has more than ${JSON_LIMITS.names} different field names`);
    } else if (code === COMMA) commas += 1;
    else if (code === CLOSE_LIST || code === CLOSE_OBJECT) depth -= 1;
    else if (code === OPEN_LIST || code === OPEN_OBJECT) {
      depth += 1;
      containers += 1;
      if (depth > JSON_LIMITS.depth) throw tooLarge(`is nested more than ${JSON_LIMITS.depth} levels deep`);
    }
  }
  if (containers > JSON_LIMITS.containers) throw tooLarge(`has more than ${JSON_LIMITS.containers} objects and lists`);
  if (commas >= JSON_LIMITS.values) throw tooLarge(`has more than ${JSON_LIMITS.values} values`);
}

/**
 * A quick test that spares most responses the full scan. Each list or object takes at least two characters, which bounds
 * their number. At least every second level of nesting opens with `[` or `: {`, so counting those bounds the depth.
 */
function isShortAndFlat(text: string): boolean {
  if (text.length > 2 * JSON_LIMITS.containers) return false;
  const maxPieces = JSON_LIMITS.depth / 2;
  // `split` stops at `maxPieces`, so this counts the openings only as far as necessary.
  return text.split(/\[|:\s*\{/, maxPieces).length < maxPieces;
}

function endOfString(text: string, start: number): number {
  let end = text.indexOf('"', start + 1);
  while (end >= 0 && isEscaped(text, end)) end = text.indexOf('"', end + 1);
  return end < 0 ? text.length : end;
}

function isEscaped(text: string, at: number): boolean {
  let backslashes = 0;
  while (text.charCodeAt(at - backslashes - 1) === BACKSLASH) backslashes += 1;
  return backslashes % 2 === 1;
}

/** @param why completes "The API response ..." */
export function tooLarge(why: string): ApiError {
  return new ApiError('too-large', `The API response ${why}.`, {
    hint: 'Ask for less: a filter, a shorter time span or one guest.',
  });
}
