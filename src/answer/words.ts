/** Sentences that both the text form and the structured form add to an answer. */
import { oneLine } from '../redact/plain-text.ts';
import { counted } from './units.ts';

/** Says that not everything was read yet, and why. */
export function unfinishedNotice(why: string, max: number): string {
  const reason = oneLine(why, max);
  return `not finished${reason === '' ? '' : ` (${reason})`}: the counts are incomplete until the last page`;
}

/** The truncation notice for sections without paging; it says how to see the rest. */
export function truncationNotice(maxChars: number): string {
  return `truncated to ${maxChars} characters; ask for fewer sections or a narrower filter to see the rest`;
}

/** How many values were hidden, and what the marker means if the answer contains it. */
export function redactionNotice(count: number, isMarked: boolean): string {
  const hidden = `${counted(count, 'secret value')} hidden`;
  return isMarked ? `${hidden}; [redacted] means a value is set` : hidden;
}
