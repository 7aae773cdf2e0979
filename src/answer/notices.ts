/** Notices that are added to both text and structured answers. */
import { oneLine } from '../redact/plain-text.ts';
import { counted } from './units.ts';

/** Builds the notice that explains why a read is unfinished. */
export function unfinishedNotice(why: string, max: number): string {
  const reason = oneLine(why, max);
  return `not finished${reason === '' ? '' : ` (${reason})`}: the counts are incomplete until the last page`;
}

/** Builds the truncation notice for unpaged sections, which explains how to see the rest. */
export function truncationNotice(maxChars: number): string {
  return `truncated to ${maxChars} characters; ask for fewer sections or a narrower filter to see the rest`;
}

/** Builds a notice saying how many values were redacted. It also explains `[redacted]` if that appears in the answer. */
export function redactionNotice(count: number, isMarked: boolean): string {
  const hidden = `${counted(count, 'secret value')} hidden`;
  return isMarked ? `${hidden}; [redacted] means a value is set` : hidden;
}
