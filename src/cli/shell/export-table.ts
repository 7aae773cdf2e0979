/** `call --output csv`: reads every page of an answer, and writes one of its tables. */
import { stringify } from 'csv-stringify/sync';
import type { ExportedTable, Tables } from '../../answer/render-tables.ts';
import type { ToolOutcome } from '../../toolkit/run-tool.ts';
import { unique } from '../../util/collections/unique.ts';
import { mainTablesOf } from './main-table.ts';
import { type ExportedPage, isScan, joinHeadlines, joinSideRows, type ReadPage, readPages } from './read-pages.ts';
import { UsageError } from './tool-words.ts';

export interface Export extends Pick<ToolOutcome, 'errorKind'> {
  readonly csv: string;
  /** What a table can't hold: the headline, what is missing from the answer, and its notes. */
  readonly remarks: readonly string[];
}

export interface ExportRequest {
  readonly tool: string;
  readonly args?: Readonly<Record<string, unknown>>;
  /** The table to write. Default: the call's main table. */
  readonly table: string | undefined;
  readonly limit: number | undefined;
  readonly ask: ReadPage;
}

/** Returns the failed call instead if any page fails, because half a list would pass for the whole. */
export async function exportTable({
  tool,
  args = {},
  table,
  limit = Number.POSITIVE_INFINITY,
  ask,
}: ExportRequest): Promise<Export | ToolOutcome> {
  const first = await ask(undefined);
  if (first.tables === undefined) return { ...first, isError: true };
  const main = mainTable(first.tables, tool, args);
  const name = table ?? main?.name;
  const tableIn = ({ tables }: ExportedPage) => tables.tables.find((candidate) => candidate.name === name);
  const firstPage = { ...first, tables: first.tables };
  const isPaged = tableIn(firstPage)?.paged === true;
  const rowsOf = (pages: readonly ExportedPage[]) => {
    const rowsByPage = pages.map((page) => tableIn(page)?.rows ?? []);
    return isPaged ? rowsByPage.flat() : joinSideRows(rowsByPage);
  };
  // A scan's side table can continue, or even begin, on a later page.
  const pages = await readPages(firstPage, ask, (read) => !(isPaged || isScan(read)) || rowsOf(read).length >= limit);
  if ('isError' in pages) return pages;
  // An absent main table is empty, unless it may be absent because something couldn't be read.
  const isEmptyMain = name === main?.name && (first.unexpectedGaps ?? []).length === 0;
  const chosen = pages.flatMap((page) => tableIn(page) ?? [])[0] ?? (isEmptyMain ? main : undefined);
  // The table may be missing only because a cluster or server can't be read.
  if (chosen === undefined && first.errorKind !== undefined) return { ...first, isError: true };
  if (chosen === undefined) throw noSuchTable(first.tables);
  const otherNames = unique(pages.flatMap(({ tables }) => tables.tables.map((other) => other.name))).filter(
    (other) => other !== name,
  );
  const remarks = new Set([
    joinHeadlines(pages) ?? first.tables.headline,
    ...pages.flatMap(({ tables }) => tables.gaps),
    ...pages.flatMap(({ tables }) => tables.notes),
  ]);
  if (otherNames.length > 0) remarks.add(`Note: this is the table ${chosen.name}; --table gives ${otherNames.join(', ')}`);
  return { csv: toCsv({ ...chosen, rows: rowsOf(pages).slice(0, limit) }), remarks: [...remarks], errorKind: first.errorKind };
}

function mainTable(
  { tables, absentTables }: Tables,
  tool: string,
  args: NonNullable<ExportRequest['args']>,
): ExportedTable | undefined {
  const declared = [...tables, ...absentTables];
  const names = mainTablesOf(
    tool,
    args,
    declared.map(({ name }) => name),
  );
  const firstOf = (some: readonly ExportedTable[]) => names.flatMap((name) => some.filter((table) => table.name === name))[0];
  return tables.find(({ paged }) => paged) ?? firstOf(tables) ?? firstOf(absentTables);
}

function noSuchTable({ headline, tables, gaps }: Tables): UsageError {
  const names = tables.map(({ name }) => name).join(', ');
  const problem = names === '' ? `--output csv: this answer has no table: ${headline}` : `--table: this answer has ${names}`;
  return new UsageError([problem, ...gaps].join('\n'));
}

/** The byte order mark makes Excel read the file as UTF-8. Text that a spreadsheet would run as a formula gets a leading `'`. */
function toCsv({ keys, rows }: ExportedTable): string {
  return stringify([keys, ...rows], {
    bom: true,
    record_delimiter: 'windows',
    escape_formulas: true,
    // A spreadsheet that also splits on semicolons must not find a new cell inside a text.
    quoted_match: /;/,
    cast: { boolean: String, object: (list) => Object.values(list).join(', ') },
  });
}
