/** The labels of a text answer's lines. A terminal that shortens an answer asks here what a line is, and knows no wording. */

export const LABELS = {
  problem: 'Problem',
  hidden: 'Hidden',
  coverage: 'Coverage',
  redacted: 'Redacted',
  note: 'Note',
  next: 'Next',
} as const;

const CURSOR = 'cursor="';

/** @param rest what the next page holds: `12 more` */
export function cursorLine(rest: string, cursor: string): string {
  return `${LABELS.next}: ${rest} with ${CURSOR}${cursor}"`;
}

export function isCursorLine(line: string): boolean {
  return line.startsWith(LABELS.next) && line.includes(CURSOR);
}

/** Whether the line reports something that is missing from the answer. */
export function isGapLine(line: string): boolean {
  const { problem, hidden, coverage, redacted } = LABELS;
  return [problem, hidden, coverage, redacted].some((label) => line.startsWith(`${label}:`)) || line.startsWith(`${problem} (`);
}
