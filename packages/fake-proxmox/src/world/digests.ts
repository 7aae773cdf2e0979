import { createHash } from 'node:crypto';

/** Hex SHA-1 of a value's JSON, the format of most `digest` fields. */
export function digestOf(value: unknown): string {
  return createHash('sha1').update(JSON.stringify(value)).digest('hex');
}

/** Hex SHA-256 of a value's JSON, the digest format of newer configuration files. */
export function longDigestOf(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex');
}

export function base64(text: string): string {
  return Buffer.from(text, 'utf8').toString('base64');
}
