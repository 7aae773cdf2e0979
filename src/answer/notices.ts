/** Notices that are added to both text and structured answers. */
import { REDACTED } from '../redact/marker.ts';
import { oneLine } from '../redact/plain-text.ts';
import { counted } from './units.ts';

/** Builds the notice that explains why a read is unfinished. */
export function unfinishedNotice(why: string, max: number): string {
  const reason = oneLine(why, max);
  return `not finished${reason === '' ? '' : ` (${reason})`}: the counts are incomplete until the last page`;
}

/** Counts the values that a text shows as redacted. Secrets in data that the answer doesn't show are of no interest to its reader. */
export function redactionsIn(text: string): number {
  return text.split(REDACTED).length - 1;
}

export function redactionNotice(count: number): string {
  return `${counted(count, 'secret value')} hidden; ${REDACTED} means a value is set`;
}
