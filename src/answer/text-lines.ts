/**
 * The labels that begin a text answer's lines, and the functions that recognise such lines. The command line uses these to
 * shorten an answer, and the renderer to keep text from the cluster from posing as the program's own.
 */

export const LABELS = {
  problem: 'Problem',
  hidden: 'Hidden',
  coverage: 'Coverage',
  redacted: 'Redacted',
  note: 'Note',
  next: 'Next',
  notChecked: 'Not checked',
} as const;

/** The beginnings of the lines that this program writes itself, as patterns. */
const OWN_BEGINNINGS = [
  '##', // a section's title
  `(?:${Object.values(LABELS).join('|')}|Needs)[\\s*_]{0,8}[:：]`, // Next:
  `(?:${LABELS.problem}|${LABELS.notChecked}|Error) \\(`, // Error (timeout)
  '\\.\\.\\. \\d', // ... 5 of 9 shown
  '\\(empty\\)',
  '</?upstream-text', // the delimiter around text from the cluster
];
/** Matches any of them, even behind Markdown such as `**` or `> `. */
const OWN_BEGINNING = new RegExp(`^[\\s*_>-]{0,20}(?:${OWN_BEGINNINGS.join('|')})`, 'i');

/** Whether a line that begins with this text could be taken for one of the program's own. */
export function beginsLikeOurs(text: string): boolean {
  return OWN_BEGINNING.test(text.trimStart());
}

/** For text from the cluster that begins a line: puts it in quotes if it could pass for one of the program's own lines. */
export function quoteIfLikeOurs(text: string): string {
  return beginsLikeOurs(text) ? `"${text}"` : text;
}

/** @param rest what the next page holds: `12 more` */
export function cursorLine(rest: string, cursor: string): string {
  return `${LABELS.next}: ${rest} with cursor="${cursor}"`;
}

export function withoutCursor(text: string): string {
  return text.replace(/\nNext: .* cursor=".*/g, '');
}

/** Whether the line is one of those that follow the sections. */
export function isLabelledLine(line: string): boolean {
  const hasQualifier = [LABELS.problem, LABELS.notChecked].some((label) => line.startsWith(`${label} (`));
  return hasQualifier || Object.values(LABELS).some((label) => line.startsWith(`${label}:`));
}

/** The name of the section that this line is the title of. */
export function sectionTitled(line: string): string | undefined {
  return /^## (\w+)/.exec(line)?.[1];
}

/** Whether the line opens or closes text from the cluster. */
export function isFenceLine(line: string): boolean {
  return /^<\/?upstream-text-\w+>$/.test(line);
}
