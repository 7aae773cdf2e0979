/**
 * Lays a text answer out for a terminal. Nothing is cut, and what a person would copy stays on one line, however long. In
 * the answer, a table is a run of lines with tab-separated cells, the first of which is its header.
 */
import { isFenceLine, isLabelledLine, sectionTitled } from '../answer/text-lines.ts';
import { ownCommand } from '../util/words/own-command.ts';
import { alignColumns, hangingColumns, type Paint, wrapWords } from './terminal.ts';

type Table = readonly (readonly string[])[];

/** A longer cell counts as prose, which is shown under its row rather than in a second table. */
const MAX_SHORT_CELL_CHARS = 40;
const COMMAND_COLUMNS = ['command', 'accept'];
const IN_BACKTICKS = /`[^`]+`/g;
/** Matches a call such as `list_guests status=running`. */
const TOOL_CALL = /\b[a-z]+_\w+(?: \w+=(?:"[^"]*"|(?:'[^']*'|\\'|\S)+))+/g;
/** Matches a command such as `pvecm status`, up to the end of its clause. */
const SHELL_COMMAND = /\b(?:journalctl|systemctl|pveum|pvecm|ha-manager|proxmox-backup-manager) .*?(?=[,;.] | shows |$)/g;
/** Stands for a space at which no line may break. No cell has a tab of its own. */
const UNBREAKABLE_SPACE = '\t';

/** The sections and columns of an answer to show. Its closing remarks, such as `Note:` and `Next:`, are left out. */
export interface Excerpt {
  /** A section without a title is always kept. */
  readonly sections: readonly string[];
  readonly columns: readonly string[];
}

/** @param excerpt undefined keeps everything */
export function answerForTerminal(text: string, width: number, excerpt?: Excerpt): readonly string[] {
  const allLines = splitLines(text);
  const firstRemark = allLines.find(isLabelledLine);
  const shownLines = excerpt === undefined ? allLines : keepSections(allLines, excerpt.sections);
  const output: string[] = [];
  let table: string[][] = [];
  // A table is printed at the first line after it, so an empty line is added for a table at the very end.
  for (const line of [...shownLines, '']) {
    if (line.includes('\t')) {
      const [header] = table;
      table.push(line.split('\t').map((cell, column) => makeCommandsUnbreakable(cell, header?.[column])));
      continue;
    }
    output.push(...layOutTable(excerpt === undefined ? table : keepColumns(table, excerpt.columns), width));
    table = [];
    if (sectionTitled(line) !== undefined || line === firstRemark) output.push('');
    output.push(...wrapWords(makeCommandsUnbreakable(line), width));
  }
  return output.map((line) => line.replaceAll(UNBREAKABLE_SPACE, ' '));
}

function keepColumns(table: Table, columnNames: readonly string[]): Table {
  const [header = []] = table;
  return table.map((row) => row.filter((_, column) => columnNames.includes(header[column] ?? '')));
}

/** Matches a cell that is just `critical` or `error`, a count such as `2 critical`, and the label `Error`. */
const CRITICAL_TEXT = /(?<=^| {2})(?:critical|error)(?= {2}|$)|\b[1-9]\d* critical\b|^Error(?= \()/g;
/** Matches a cell that is just `warning`, a count such as `3 warnings`, and the label `Problem`. */
const WARNING_TEXT = /(?<=^| {2})warning(?= {2}|$)|\b[1-9]\d* warnings?\b|^Problem(?=:| \()/g;

/** Colours a line that has been laid out. */
export function paintLine(line: string, paint: Paint): string {
  if (sectionTitled(line) !== undefined) return paint.strong(line);
  if (isFenceLine(line)) return paint.faint(line);
  return line.replace(CRITICAL_TEXT, paint.bad).replace(WARNING_TEXT, paint.warn);
}

/** Splits an answer into lines. Tabs in a quoted log become spaces, so that it isn't mistaken for a table. */
function splitLines(text: string): readonly string[] {
  let isQuoted = false;
  return text.split('\n').map((line) => {
    if (isFenceLine(line)) isQuoted = !isQuoted;
    return isQuoted ? line.replaceAll('\t', '  ') : line;
  });
}

function makeCommandsUnbreakable(text: string, column = ''): string {
  const protect = (command: string): string => command.replaceAll(' ', UNBREAKABLE_SPACE);
  // A cell of a command column is one command. Elsewhere, a command of this program runs to the end of the text.
  const commandStart = COMMAND_COLUMNS.includes(column) ? 0 : text.indexOf(ownCommand(''));
  const protectedText = commandStart < 0 ? text : text.slice(0, commandStart) + protect(text.slice(commandStart));
  return protectedText.replace(IN_BACKTICKS, protect).replace(TOOL_CALL, protect).replace(SHELL_COMMAND, protect);
}

/** Returns the opening lines and the named sections, without titles, remarks, or the markers around quoted text. */
function keepSections(lines: readonly string[], sectionNames: readonly string[]): readonly string[] {
  let isShown = true;
  return lines.filter((line) => {
    const section = sectionTitled(line);
    if (section !== undefined) isShown = sectionNames.includes(section);
    return isShown && section === undefined && !isLabelledLine(line) && !isFenceLine(line);
  });
}

/**
 * Aligns a table within `width`. Columns that don't fit go under their row, or into a second table if they are short and the
 * first column names each row.
 */
function layOutTable(table: Table, width: number): readonly string[] {
  const fits = (lines: readonly string[]): boolean => lines.every((line) => line.length <= width);
  const wholeTable = hangingColumns(table, width).flat();
  if (fits(wholeTable)) return wholeTable;

  const fittingColumns = countFittingColumns(table, fits);
  const leftLines = alignFirstColumns(table, fittingColumns);
  // A second table repeats the first column, followed by those that didn't fit.
  const secondTable = table.map((row) => [...row.slice(0, 1), ...row.slice(fittingColumns)]);
  if (fittingColumns > 1 && isReadableAlone(secondTable)) return [...leftLines, '', ...layOutTable(secondTable, width)];
  return withOverflowUnderRows(leftLines, table, fittingColumns, width);
}

function alignFirstColumns(table: Table, count: number): readonly string[] {
  return alignColumns(table.map((row) => row.slice(0, count)));
}

/** The first column always counts as fitting. */
function countFittingColumns(table: Table, fits: (lines: readonly string[]) => boolean): number {
  const [header = []] = table;
  let count = header.length;
  while (count > 1 && !fits(alignFirstColumns(table, count))) count -= 1;
  return count;
}

/** Whether the first column tells the rows apart, and fewer than a quarter of them hold prose. */
function isReadableAlone(table: Table): boolean {
  const proseRows = table.filter((row) => row.some((cell) => cell.length > MAX_SHORT_CELL_CHARS));
  const isFirstColumnUnique = new Set(alignFirstColumns(table, 1)).size === table.length;
  return isFirstColumnUnique && proseRows.length < table.length / 4;
}

/** Follows each row's line with a `name: value` line for each of its cells that didn't fit. */
function withOverflowUnderRows(
  leftLines: readonly string[],
  table: Table,
  fittingColumns: number,
  width: number,
): readonly string[] {
  const [header = []] = table;
  return leftLines.flatMap((line, rowIndex) => {
    const isHeader = rowIndex === 0;
    if (isHeader) return wrapWords(line, width);
    const labelledCells = header.map((name, column) => [`  ${name}:`, table[rowIndex]?.[column] ?? '']);
    const overflowCells = labelledCells.slice(fittingColumns).filter(([, cell]) => cell !== '');
    return [...wrapWords(line, width), ...hangingColumns(overflowCells, width).flat()];
  });
}

/** Formats a tool call: `list_guests status=running fields=vmid,name`. */
export function callText(tool: string, args: Readonly<Record<string, unknown>>): string {
  const words = Object.entries(args).map(([key, value]) => `${key}=${Array.isArray(value) ? value.join(',') : String(value)}`);
  return [tool, ...words].join(' ');
}
