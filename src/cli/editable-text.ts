import { isUtf8 } from 'node:buffer';
import { decodeText, UNDECODABLE } from '../config/decode-text.ts';
import { UnusableFile } from './replace-file.ts';

/**
 * Decodes a file that is about to be rewritten. Refuses one whose characters would be lost, such as `# Büro` saved as "ANSI".
 *
 * @throws UnusableFile
 */
export function decodeForEditing(path: string, bytes: Uint8Array): string {
  const text = decodeText(bytes);
  if (isUtf8(bytes) || !text.includes(UNDECODABLE)) return text;
  throw new UnusableFile(path, 'was left as it is, because editing would damage its accents; save it as UTF-8');
}
