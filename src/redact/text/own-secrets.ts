import { Buffer } from 'node:buffer';
import { UUID } from './looks.ts';

/** Minimum length of a secret to search for in plain text. Anything shorter would match parts of ordinary words. */
const MIN_PLAIN_LENGTH = 4;
/** Minimum secret length for matching hex and base64 encodings. Shorter secrets would cause false positives. */
const MIN_ENCODED_LENGTH = 8;
/** A longer secret, such as a proxy's signed cookie, is only matched as it stands: its encodings would not fit in a pattern. */
const MAX_ENCODED_LENGTH = 256;

function escapeRegExp(text: string): string {
  return text.replace(/[\\^$.*+?()[\]{}|/-]/g, '\\$&');
}

function hexOf(text: string): string {
  return Buffer.from(text, 'utf8').toString('hex');
}

/**
 * Builds a pattern for one character in any form (plain, percent-encoded, JSON-escaped or HTML-escaped), since a secret may mix
 * encodings.
 */
function characterPattern(character: string): string {
  const code = character.codePointAt(0) ?? 0;
  const percent = hexOf(character).replace(/../g, '%$&');
  const units = Array.from(
    { length: character.length },
    (_, i) => `\\\\u${character.charCodeAt(i).toString(16).padStart(4, '0')}`,
  );
  return `(?:${escapeRegExp(character)}|${percent}|${units.join('')}|&#(?:x0{0,4}${code.toString(16)}|0{0,4}${code});)`;
}

/** Builds a pattern that matches a character's hex-encoded bytes, in either case, with optional prefixes and separators. */
function hexPattern(character: string): string {
  const forms = new Set([character, character.toLowerCase(), character.toUpperCase()].map(hexOf));
  return `(?:${[...forms].map((hex) => hex.replace(/../g, '(?:\\\\x|0x)?$&[ :-]?')).join('|')})`;
}

/**
 * Patterns for the text in base64 and base64url at all three byte alignments, omitting the edge characters that also depend on
 * neighbouring bytes.
 */
function base64Patterns(text: string): string[] {
  const bytes = Buffer.from(text, 'utf8');
  return [0, 1, 2].map((offset) => {
    const encoded = Buffer.concat([Buffer.alloc(offset), bytes]).toString('base64');
    // Each base64 character holds 6 bits. Keep those whose bits all come from the text, and none from the filler or padding.
    const first = offset === 0 ? 0 : offset + 1;
    const end = Math.floor(((offset + bytes.length) * 8) / 6);
    // Wrapped base64 has line breaks in it.
    return [...encoded.slice(first, end)].map(base64CharacterPattern).join('(?:\\\\[rn]|[\\r\\n]){0,4}');
  });
}

/** Lets `+` and `/` also match their base64url and percent-encoded forms. */
function base64CharacterPattern(character: string): string {
  if (character === '+') return '(?:\\+|-|%2[Bb])';
  if (character === '/') return '(?:\\/|_|%2[Ff])';
  return character;
}

/** Patterns that find known secrets, plain or encoded. */
export interface OwnSecretPatterns {
  /** Matches the plain, escaped and hex forms, in any case. */
  readonly caseless: RegExp;
  /** Matches the base64 forms, where case matters. Undefined if every secret is too short or too long for them. */
  readonly exact: RegExp | undefined;
  /** Text shorter than this can't contain a secret. */
  readonly shortest: number;
}

/**
 * Builds patterns that match our own secrets: plain (case-insensitive), percent-encoded, escaped, hex, base64 at all three
 * alignments, and UUIDs with or without dashes. Skips secrets under 4 characters, and the hex and base64 forms of secrets under 8.
 * Returns undefined if no secrets remain.
 *
 * Only whole secrets match. Answers echo the caller's input, so partial matches would let a caller guess a secret piece by piece.
 */
export function ownSecretPatterns(secrets: readonly string[]): OwnSecretPatterns | undefined {
  const caseless: string[] = [];
  const exact: string[] = [];
  // Longest first, so that a secret that contains a shorter one is redacted in full.
  const searchable = [...new Set(secrets)].filter((s) => s.length >= MIN_PLAIN_LENGTH).sort((a, b) => b.length - a.length);
  for (const secret of searchable) {
    if (secret.length > MAX_ENCODED_LENGTH) {
      caseless.push(escapeRegExp(secret));
      continue;
    }
    const isUuid = UUID.test(secret);
    const characters = [...secret];
    const characterPatterns = characters.map((c) => (isUuid && c === '-' ? `${characterPattern(c)}?` : characterPattern(c)));
    caseless.push(characterPatterns.join(''));
    if (secret.length < MIN_ENCODED_LENGTH) continue;
    caseless.push(characters.map((c) => (isUuid && c === '-' ? `${hexPattern(c)}?` : hexPattern(c))).join(''));
    const spellings = new Set([secret, secret.toLowerCase(), secret.toUpperCase()]);
    if (isUuid) for (const spelling of [...spellings]) spellings.add(spelling.replaceAll('-', ''));
    for (const spelling of spellings) exact.push(...base64Patterns(spelling));
  }
  if (caseless.length === 0) return undefined;
  return {
    caseless: new RegExp(caseless.join('|'), 'gi'),
    exact: exact.length === 0 ? undefined : new RegExp(exact.join('|'), 'g'),
    shortest: Math.min(...searchable.map((secret) => (UUID.test(secret) ? secret.replaceAll('-', '') : secret).length)),
  };
}
