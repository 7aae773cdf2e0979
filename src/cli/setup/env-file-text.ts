import { type Assignment, parseAssignment } from '../../config/environment-file.ts';
import type { Environment } from '../../config/variables.ts';

const LINE_BREAK = /\r\n|[\r\n]/;
const LINE_WITH_BREAK = /[^\r\n]*(?:\r\n|[\r\n])|[^\r\n]+/g;
const OWN_EXPORT = /^[ \t]*export\s+(?:PROXMOX|PBS)_/m;

/**
 * Sets or removes variables in the text of a settings file. Only values change: `export`, comments and line breaks stay. If a
 * variable being set occurs more than once, the last occurrence is updated and the rest are removed.
 *
 * @param values new values by variable name; undefined removes the variable
 */
export function setVariables(text: string, values: Environment): string {
  const lines = text.match(LINE_WITH_BREAK) ?? [];
  const assignments = lines.map(parseAssignment);
  const names = assignments.map((assignment) => assignment?.name);
  const updatedLines = lines.map((line, index) => {
    const assignment = assignments[index];
    if (assignment === undefined || !Object.hasOwn(values, assignment.name)) return line;
    const { name, prefix, quote, suffix } = assignment;
    const value = values[name];
    if (value === undefined || names.lastIndexOf(name) !== index) return extractComment(assignment);
    // Without a space before it, a comment could become part of the new value.
    const space = suffix.startsWith('#') ? ' ' : '';
    return prefix + quoteValue(value, quote) + space + suffix;
  });
  // A shell that reads the file passes on only what is exported, so new lines follow the existing ones.
  const keyword = OWN_EXPORT.test(text) ? 'export ' : '';
  const addedLines = Object.entries(values).flatMap(([name, value]) =>
    value === undefined || names.includes(name) ? [] : [`${keyword}${name}=${quoteValue(value)}`],
  );
  return appendLines(updatedLines.join(''), addedLines, LINE_BREAK.exec(text)?.[0] ?? '\n');
}

function extractComment({ suffix }: Assignment): string {
  return /#.*/s.exec(suffix)?.[0] ?? '';
}

function appendLines(text: string, lines: readonly string[], lineBreak: string): string {
  if (lines.length === 0) return text;
  const missingBreak = /[^\r\n]$/.test(text) ? lineBreak : '';
  return text + missingBreak + lines.join(lineBreak) + lineBreak;
}

/**
 * Quotes a value if the old one was quoted, or if it contains whitespace, `#`, a backslash or a quotation mark.
 *
 * Limit: a value can't be saved if it has `'`, a backtick, and either `"` or a backslash. The quoting is meant for this program,
 * so a shell that reads the file may act on characters such as `$` or `;` in a token ID.
 */
function quoteValue(value: string, oldMark?: string): string {
  if (oldMark === undefined && /^[^\s#"'`\\]*$/.test(value)) return value;
  // A shell expands `$` and backticks, except between single quotes.
  const preferredMark = /[$`]/.test(value) ? "'" : oldMark;
  const possibleMarks = value.includes('\\') ? ["'", '`'] : ["'", '"', '`'];
  const usableMarks = possibleMarks.filter((candidate) => !value.includes(candidate));
  const mark = usableMarks.find((candidate) => candidate === preferredMark) ?? usableMarks[0];
  if (mark === undefined || value.includes('\n')) throw new TypeError("a settings file can't hold this value");
  return `${mark}${value}${mark}`;
}
