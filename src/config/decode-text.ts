import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';

/** Stands in decoded text for bytes that aren't UTF-8, such as an accent in a file that Notepad saved as "ANSI". */
export const UNDECODABLE = '\uFFFD';

/** Decodes a text file as UTF-8, unless a byte order mark says UTF-16, which Windows PowerShell 5 writes. Drops that mark. */
export function decodeText(bytes: Uint8Array): string {
  return legacyHookDecode(bytes);
}
