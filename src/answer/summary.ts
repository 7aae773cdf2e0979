import type { Answer } from './answer.ts';

/** An answer's first two lines as one, for the forms that have a single summary. */
export function summaryOf({ headline, subline }: Pick<Answer, 'headline' | 'subline'>): string {
  return subline ? `${headline} ${subline}` : headline;
}

/** Joins sentences, and gives each its full stop. */
export function sentences(parts: readonly (string | false | undefined)[]): string {
  return parts.flatMap((part) => (part ? part.replace(/(?<![.?!…])$/, '.') : [])).join(' ');
}

/**
 * Words a statement and its reason as one sentence, so that nothing can come between them. A sentence gets one colon, so a
 * reason that has its own goes into brackets: `its backup failed (zstd: write error)`.
 */
export function withReason(statement: string, reason: string): string {
  return `${statement} ${reason}`.includes(': ') ? `${statement} (${reason.replace(/\.$/, '')})` : `${statement}: ${reason}`;
}
