import type { Answer } from './answer.ts';

/** An answer's first two lines as one, for the forms that have a single summary. */
export function summaryOf({ headline, subline }: Pick<Answer, 'headline' | 'subline'>): string {
  return subline ? `${headline} ${subline}` : headline;
}

/** Joins sentences, and gives each its full stop. */
export function sentences(parts: readonly (string | false | undefined)[]): string {
  return parts.flatMap((part) => (part ? part.replace(/(?<![.?!…])$/, '.') : [])).join(' ');
}

/** Adds how many rows are shown, inside the line's last sentence. */
export function withProgress(line: string, progress: string | undefined): string {
  if (progress === undefined) return line;
  return line.endsWith('.') ? `${line.slice(0, -1)} (${progress}).` : `${line} (${progress})`;
}
