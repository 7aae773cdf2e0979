/**
 * Adds or replaces one server's tables in a TOML file without parsing the rest. Refuses the edit if the server is defined in
 * another form, such as an inline table.
 */

type MultilineDelimiter = '"""' | "'''";

const BLANK_OR_COMMENT = /^\s*(?:#.*)?$/;
/** Captures `a.b` in a line such as `[a.b]` or `[[a.b]] # comment`. */
const HEADER_LINE = /^\s*\[\[?(.*?)\]\]?\s*(?:#.*)?$/;
/** Captures one part of a dotted key, written as `"name"`, `'name'` or `name`. */
const KEY_PART = /^\s*(?:"((?:[^"\\]|\\.)*)"|'([^']*)'|([A-Za-z0-9_-]+))\s*/;
/** Matches opening triple quotes, or else a whole single-line string or comment, so that quotes inside those are ignored. */
const STRING_OR_COMMENT = /"""|'''|"(?:[^"\\]|\\.)*"|'[^']*'|#.*/;
/** Matches up to the closing triple quotes. Backslash escapes apply only in double-quoted strings. */
const MULTILINE_STRING_END = { "'''": /'''/, '"""': /^(?:\\.|[^\\])*?"""/ };

/** A table's header, such as `[mcp_servers.proxmox]`, or an assignment, such as `command = "node"`. */
interface Statement {
  readonly kind: 'header' | 'assignment';
  /** Counted from 0. */
  readonly line: number;
  /** The parts of the key: `['mcp_servers', 'proxmox']`. */
  readonly path: readonly string[];
}

/**
 * Replaces the table `root.name` and its subtables with `tables`, or appends them.
 *
 * @param tables the tables as TOML, with a trailing newline
 * @throws TypeError if the server is defined in a form that can't be replaced line by line
 */
export function setToml(text: string, root: string, name: string, tables: string): string {
  const eol = text.includes('\r\n') ? '\r\n' : '\n';
  const lines = text.split(/\r?\n/);
  const statements = findStatements(lines);
  refuseOtherForms(statements, root, name);

  const newLines = tables.trimEnd().split('\n');
  const oldTables = findServerTables(lines, statements, root, name);
  const [firstOldTable] = oldTables;
  if (firstOldTable === undefined) return appendAfterBlankLine(lines, newLines).join(eol);
  const keptLines = lines.filter((_, index) => !oldTables.some(({ start, end }) => start <= index && index < end));
  return keptLines.toSpliced(firstOldTable.start, 0, ...newLines).join(eol);
}

/** Returns the range of lines of the table `root.name` and of each subtable. `end` is exclusive. */
function findServerTables(
  lines: readonly string[],
  statements: readonly Statement[],
  root: string,
  name: string,
): readonly { readonly start: number; readonly end: number }[] {
  const headers = statements.filter(({ kind }) => kind === 'header');
  return headers.flatMap(({ line, path }, index) => {
    if (path[0] !== root || path[1] !== name) return [];
    const nextTableStart = headers[index + 1]?.line ?? lines.length;
    return [{ start: line, end: endOfTable(lines, line, nextTableStart) }];
  });
}

/** Returns the index after a table's last line. Blank lines and comments before the next table belong to that table. */
function endOfTable(lines: readonly string[], start: number, nextTableStart: number): number {
  let end = nextTableStart;
  while (end > start + 1 && BLANK_OR_COMMENT.test(lines[end - 1] ?? '')) end -= 1;
  return end;
}

/** Appends lines, with exactly one blank line before them (unless the file is empty) and a final line break. */
function appendAfterBlankLine(lines: readonly string[], newLines: readonly string[]): readonly string[] {
  const lastTextLine = lines.findLastIndex((line) => line.trim() !== '');
  if (lastTextLine === -1) return [...newLines, ''];
  return [...lines.slice(0, lastTextLine + 1), '', ...newLines, ''];
}

/** Finds the table headers and assignments, ignoring any inside multi-line strings. */
function findStatements(lines: readonly string[]): readonly Statement[] {
  const statements: Statement[] = [];
  let openDelimiter: MultilineDelimiter | undefined;
  for (const [line, text] of lines.entries()) {
    const statement = openDelimiter === undefined ? parseStatement(text, line) : undefined;
    if (statement !== undefined) statements.push(statement);
    openDelimiter = delimiterOpenAfter(text, openDelimiter);
  }
  return statements;
}

/** Returns the delimiter of any multi-line string that is still open at the end of the line. */
function delimiterOpenAfter(line: string, delimiterOpenBefore: MultilineDelimiter | undefined): MultilineDelimiter | undefined {
  let unreadText = line;
  let openDelimiter = delimiterOpenBefore;
  for (;;) {
    const pattern = openDelimiter === undefined ? STRING_OR_COMMENT : MULTILINE_STRING_END[openDelimiter];
    const match = pattern.exec(unreadText);
    if (match === null) return openDelimiter;
    const [token] = match;
    unreadText = unreadText.slice(match.index + token.length);
    if (openDelimiter !== undefined) openDelimiter = undefined;
    else if (token === '"""' || token === "'''") openDelimiter = token;
  }
}

/** Returns undefined if the line is neither a table's header nor the start of an assignment. */
function parseStatement(text: string, line: number): Statement | undefined {
  const textInBrackets = HEADER_LINE.exec(text)?.[1];
  if (textInBrackets !== undefined) {
    const key = parseDottedKey(textInBrackets);
    return key?.rest === '' ? { kind: 'header', line, path: key.path } : undefined;
  }
  const key = parseDottedKey(text);
  return key?.rest.startsWith('=') ? { kind: 'assignment', line, path: key.path } : undefined;
}

/** Splits a string into its leading dotted key and the rest. */
function parseDottedKey(text: string): { path: readonly string[]; rest: string } | undefined {
  const path: string[] = [];
  let rest = text;
  for (;;) {
    const match = KEY_PART.exec(rest);
    if (match === null) return undefined;
    path.push(match[1] ?? match[2] ?? match[3] ?? '');
    rest = rest.slice(match[0].length);
    if (!rest.startsWith('.')) return { path, rest };
    rest = rest.slice(1);
  }
}

/** Throws if an assignment outside the server's own table defines it, such as `proxmox = { ... }` under `[mcp_servers]`. */
function refuseOtherForms(statements: readonly Statement[], root: string, name: string): void {
  let tablePath: readonly string[] = [];
  for (const { kind, line, path } of statements) {
    if (kind === 'header') {
      tablePath = path;
      continue;
    }
    const fullPath = [...tablePath, ...path];
    // A server's own table has a key of two parts, `root.name`.
    const isAboveServerTables = tablePath.length < 2;
    const setsRootOrServer = fullPath[0] === root && (fullPath.length === 1 || fullPath[1] === name);
    if (isAboveServerTables && setsRootOrServer)
      throw new TypeError(`line ${line + 1} defines ${fullPath.join('.')} without a table of its own`);
  }
}
