/** Lays a text answer out for a terminal. Nothing is cut, and what a person would copy stays on one line, however long. */
import { isFenceLine, isLabelledLine, sectionTitled } from '../answer/text-lines.ts';
import { ownCommand } from '../util/words/own-command.ts';
import { alignColumns, hangingColumns, type Paint, wrapWords } from './terminal.ts';

type Table = readonly (readonly string[])[];

/** A longer cell is read as a sentence, and not compared with those above it. */
const MAX_SHORT_CELL_CHARS = 40;
const COMMAND_COLUMNS = ['command', 'accept'];
const IN_BACKTICKS = /`[^`]+`/g;
const TOOL_CALL = /\b[a-z]+_\w+(?: \w+=(?:"[^"]*"|\S+))+/g;
const SHELL_COMMAND = /\b(?:journalctl|systemctl|pveum|pvecm|ha-manager|proxmox-backup-manager) .*?(?=[,;.] | shows |$)/g;
/** Stands for a space at which no line may break. No cell has a tab of its own. */
const UNBREAKABLE_SPACE = '\t';

/** A part of an answer, without its remarks. */
export interface Excerpt {
  /** A section without a title is always kept. */
  readonly sections: readonly string[];
  readonly columns: readonly string[];
}

/** @param shown undefined keeps everything */
export function answerForTerminal(text: string, width: number, shown?: Excerpt): readonly string[] {
  const all = splitLines(text);
  const firstRemark = all.find(isLabelledLine);
  const lines: string[] = [];
  let table: string[][] = [];
  for (const line of [...(shown === undefined ? all : keepSections(all, shown.sections)), '']) {
    if (line.includes('\t')) {
      table.push(line.split('\t').map((cell, column) => makeCommandsUnbreakable(cell, table[0]?.[column])));
      continue;
    }
    const isKept = (column: number): boolean => shown?.columns.includes(table[0]?.[column] ?? '') ?? true;
    const rows = table.map((row) => row.filter((_, column) => isKept(column)));
    lines.push(...layOutTable(rows, width));
    if (sectionTitled(line) !== undefined || line === firstRemark) lines.push('');
    lines.push(...wrapWords(makeCommandsUnbreakable(line), width));
    table = [];
  }
  return lines.map((line) => line.replaceAll(UNBREAKABLE_SPACE, ' '));
}

/** Colours a line of the layout. A severity counts only as a cell of its own, or after its number. */
export function paintLine(line: string, paint: Paint): string {
  if (sectionTitled(line) !== undefined) return paint.strong(line);
  if (isFenceLine(line)) return paint.faint(line);
  return line
    .replace(/(?<=^| {2})(?:critical|error)(?= {2}|$)|\b[1-9]\d* critical\b|^Error(?= \()/g, paint.bad)
    .replace(/(?<=^| {2})warning(?= {2}|$)|\b[1-9]\d* warnings?\b|^Problem(?=:| \()/g, paint.warn);
}

/** A tab in a quoted log makes no table. */
function splitLines(text: string): readonly string[] {
  let isQuoted = false;
  return text.split('\n').map((line) => {
    if (isFenceLine(line)) isQuoted = !isQuoted;
    return isQuoted ? line.replaceAll('\t', '  ') : line;
  });
}

function makeCommandsUnbreakable(text: string, column = ''): string {
  const glue = (command: string): string => command.replaceAll(' ', UNBREAKABLE_SPACE);
  const start = COMMAND_COLUMNS.includes(column) ? 0 : text.indexOf(ownCommand(''));
  const glued = start < 0 ? text : text.slice(0, start) + glue(text.slice(start));
  return glued.replace(IN_BACKTICKS, glue).replace(TOOL_CALL, glue).replace(SHELL_COMMAND, glue);
}

function keepSections(lines: readonly string[], sectionNames: readonly string[]): readonly string[] {
  let isShown = true;
  return lines.filter((line) => {
    const section = sectionTitled(line);
    if (section !== undefined) isShown = sectionNames.includes(section);
    return isShown && section === undefined && !isLabelledLine(line) && !isFenceLine(line);
  });
}

/** Columns that don't fit go under their row, or into a second table if they are short and the first column names each row. */
function layOutTable(table: Table, width: number): readonly string[] {
  const fits = (lines: readonly string[]): boolean => lines.every((line) => line.length <= width);
  const whole = hangingColumns(table, width).flat();
  if (fits(whole)) return whole;
  const [header = []] = table;
  const firstColumns = (count: number) => alignColumns(table.map((row) => row.slice(0, count)));
  let count = header.length;
  while (count > 1 && !fits(firstColumns(count))) count -= 1;
  const rest = table.map((row) => row.toSpliced(1, count - 1));
  const longRows = rest.filter((row) => row.some((cell) => cell.length > MAX_SHORT_CELL_CHARS));
  const isShort = longRows.length < table.length / 4;
  const hasKey = new Set(firstColumns(1)).size === table.length;
  if (count > 1 && isShort && hasKey) return [...firstColumns(count), '', ...layOutTable(rest, width)];
  return firstColumns(count).flatMap((line, at) => {
    const labelled = header.map((name, column) => [`  ${name}:`, table[at]?.[column] ?? '']).slice(count);
    const below = labelled.filter(([, cell]) => at > 0 && cell !== '');
    return [...wrapWords(line, width), ...hangingColumns(below, width).flat()];
  });
}

/** Formats a tool call: `list_guests status=running fields=vmid,name`. */
export function callText(tool: string, args: Readonly<Record<string, unknown>>): string {
  const words = Object.entries(args).map(([key, value]) => `${key}=${Array.isArray(value) ? value.join(',') : String(value)}`);
  return [tool, ...words].join(' ');
}
