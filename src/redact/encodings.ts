/** Decoders that never throw, so that odd input can't stop the redaction. */

const strictUtf8 = new TextDecoder('utf-8', { fatal: true });

/** Strict UTF-8 decoding; `undefined` if the bytes are not UTF-8. */
export function decodeUtf8(bytes: Uint8Array): string | undefined {
  try {
    return strictUtf8.decode(bytes);
  } catch {
    return undefined; // Not valid UTF-8, which is normal for binary data.
  }
}

/**
 * Percent-decoding that tolerates a stray `%`: decodes well-formed runs and keeps the rest.
 * Returns the same string if nothing was encoded.
 */
export function decodePercent(text: string): string {
  return text.replace(/(?:%[0-9a-f]{2})+/gi, (run) => decodeUtf8(Buffer.from(run.replaceAll('%', ''), 'hex')) ?? run);
}

const BASE64 = /^(?=.{4})[A-Za-z0-9+/_-]+={0,2}$/;
const PRINTABLE = /^[\t\n\r\x20-\x7e\u00a0-\u{10ffff}]+$/u;

/**
 * Decodes a base64 or base64url string. Returns `undefined` if it isn't base64 or doesn't decode to printable text (binary data, a
 * hex digest, a plain word).
 */
export function decodeBase64Text(text: string): string | undefined {
  const compact = text.replace(/\s+/g, '');
  const decoded = BASE64.test(compact) ? decodeUtf8(Buffer.from(compact, 'base64')) : undefined;
  return decoded !== undefined && PRINTABLE.test(decoded) ? decoded : undefined;
}
