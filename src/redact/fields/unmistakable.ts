import { applyScrubbers, hideMatches, hideSpans, type Span } from '../hide.ts';
import type { Scrubbed } from '../marker.ts';

/**
 * Patterns for secrets that can be recognised by their format alone. They are also run over the final text of tool answers, so they
 * must never match ordinary words.
 */

const PEM_BEGIN = /-----BEGIN [A-Z0-9 ]{0,40}PRIVATE KEY(?: BLOCK)?-----/g;
const PEM_END = /-----END [A-Z0-9 ]{0,40}PRIVATE KEY(?: BLOCK)?-----/g;
const MAX_PEM_LENGTH = 32_768;
const PEM_BODY_WITHOUT_END = /(?:[ \t]*(?:\\r|\\n|\r|\n)+[ \t+>|]*[A-Za-z0-9+/=]{16,})*/y;

/** Whether a private key begins in this text but doesn't end in it. This happens in logs, where each line is a separate string. */
export function opensPrivateKey(text: string): boolean {
  const begin = text.search(PEM_BEGIN);
  return begin >= 0 && text.slice(begin).search(PEM_END) < 0;
}

/** Whether the text contains the END line of a PEM private key. */
export function closesPrivateKey(text: string): boolean {
  return text.search(PEM_END) >= 0;
}

function scrubPem(text: string): Scrubbed {
  if (!text.includes('PRIVATE KEY')) return { text, redacted: 0 };
  const keys: Span[] = [];
  // Find the END lines up front, to avoid rescanning the text for every BEGIN line.
  const ends = [...text.matchAll(PEM_END)].map((end) => end.index + end[0].length);
  for (const { index: start, 0: begin } of text.matchAll(PEM_BEGIN)) {
    if (start < (keys.at(-1)?.end ?? 0)) continue;
    while (ends[0] !== undefined && ends[0] < start) ends.shift();
    const end = ends[0];
    const hasEndLine = end !== undefined && end - start <= MAX_PEM_LENGTH;
    // If the END line is missing, hide the lines that look like key data but keep the text after them.
    PEM_BODY_WITHOUT_END.lastIndex = start + begin.length;
    const bodyLength = PEM_BODY_WITHOUT_END.exec(text)?.[0].length ?? 0;
    keys.push({ start, end: hasEndLine ? end : start + begin.length + bodyLength });
  }
  return hideSpans(text, keys);
}

/** Matches a password hash: `$6$salt$hash`. */
const CRYPT_HASH = /\$(?:1|5|6|7|2[abxy]?|y|gy|apr1|argon2(?:id|i|d)|scrypt)\$[^\s,"'`<>|]{4,}/g;

/** A colon as it stands, percent-encoded any number of times, or escaped for JSON, a shell or HTML. */
const COLON = String.raw`(?:\\?:|%(?:25){0,3}3[Aa]|\\u003[Aa]|\\x3[Aa]|&#(?:58|x3[Aa]);)`;
const SIGNATURE = String.raw`(?:[\w+/=%-]|\\{1,2}[/=+]|\\u00[23][\dA-Fa-f]|&#x?[\dA-Fa-f]{2};){8,}`;
/** Matches a Proxmox ticket: a prefix, whom or what it is for, the time, and the signature (`PVE:root@pam:65A1B2C3::...`). */
const TICKET = new RegExp(
  String.raw`P(?:VE|BS|MG)[A-Z]{0,12}${COLON}(?:\S{1,400}?${COLON})?[0-9A-F]{8}${COLON}{2}${SIGNATURE}|pvespiceproxy:[0-9a-f]{8}:\S{1,200}?::[0-9a-f]{40}`,
  'g',
);
/**
 * Matches an API token as it is sent in a header. Requires a token id and a secret with a digit, so that the example
 * `PVEAPIToken=USER@REALM!ID=SECRET` in hints isn't redacted.
 */
const API_TOKEN = /(P(?:VE|BS|MG)APIToken[= ])\S{1,256}?![\w.-]{1,128}[=:](?=[^\s'"<>,;]{0,200}\d)[^\s'"<>,;]{8,}/g;
/** Matches a token's secret after its name: `!monitor=` and a UUID. */
const TOKEN_UUID = /(![A-Za-z][\w.-]{0,127}(?:[=:]|%3[DA]))[0-9a-f]{8}-?(?:[0-9a-f]{4}-?){3}[0-9a-f]{12}/gi;

/** Bearer tokens for our HTTP server: a prefix followed by 43 characters. */
const BEARER = /(?<![A-Za-z0-9])mcpx_[A-Za-z0-9_-]{40,}/g;

/**
 * Redacts unambiguous secrets: PEM private keys, password hashes, tickets, `PVEAPIToken=ID=SECRET`, a UUID right after
 * `!tokenname=` or `!tokenname:`, and our own bearer tokens (`mcpx_...`). Returns the text unchanged if nothing matches.
 */
export function scrubUnmistakable(text: string): Scrubbed {
  return TELLTALE.test(text) ? applyScrubbers(text, UNMISTAKABLE) : { text, redacted: 0 };
}

/** A quick test that every one of the formats passes. Most texts fail it, which saves six searches. */
const TELLTALE = /[$!]|PRIVATE KEY|mcpx_|P(?:VE|BS|MG)|pvespiceproxy/;

const UNMISTAKABLE = [
  scrubPem,
  ...[CRYPT_HASH, BEARER, TICKET, API_TOKEN, TOKEN_UUID].map((form) => (text: string) => hideMatches(text, form)),
];
