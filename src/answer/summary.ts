import type { Answer } from './answer.ts';

/** An answer's first two lines as one, for the forms that have a single summary. */
export function summaryOf({ headline, subline }: Pick<Answer, 'headline' | 'subline'>): string {
  return subline ? `${headline} ${subline}` : headline;
}

/** Joins sentences, and gives each its full stop. */
export function sentences(parts: readonly (string | false | undefined)[]): string {
  return parts.flatMap((part) => (part ? part.replace(/(?<![.?!…])$/, '.') : [])).join(' ');
}

/** Adds how many rows are shown, as a sentence of its own. */
export function withProgress(line: string, progress: string | undefined): string {
  return progress === undefined ? line : sentences([line, progress]);
}
