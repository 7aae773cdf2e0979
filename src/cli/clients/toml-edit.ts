/**
 * Adds or replaces one server's tables in a TOML file without parsing the rest. Refuses the edit if the server is defined in
 * another form, such as an inline table.
 */

type MultilineDelimiter = '"""' | "'''";

const BLANK_OR_COMMENT = /^\s*(?:#.*)?$/;
/** Captures `a.b` in a line such as `[a.b]` or `[[a.b]] # comment`. */
const HEADER_LINE = /^\s*\[\[?(.*?)\]\]?\s*(?:#.*)?$/;

/** A table's header, such as `[mcp_servers.proxmox]`: the index of its line, and the parts of its key. */
interface Header {
  readonly line: number;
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
  const headers = findHeaders(lines);
  refuseOtherForms(lines, headers, root, name);
  const keptLines: string[] = [];
  let insertAt: number | undefined;
  let nextLineToKeep = 0;
  for (const [index, header] of headers.entries()) {
    if (header.path[0] !== root || header.path[1] !== name) continue;
    keptLines.push(...lines.slice(nextLineToKeep, header.line));
    insertAt ??= keptLines.length;
    nextLineToKeep = endOfTable(lines, header.line, headers[index + 1]?.line ?? lines.length);
  }
  keptLines.push(...lines.slice(nextLineToKeep));
  const newLines = tables.trimEnd().split('\n');
  if (insertAt === undefined) {
    const existingLines = dropTrailingBlankLines(keptLines);
    return [...existingLines, ...(existingLines.length === 0 ? [] : ['']), ...newLines, ''].join(eol);
  }
  return [...keptLines.slice(0, insertAt), ...newLines, ...keptLines.slice(insertAt)].join(eol);
}

/** Returns the index after a table's last line. Blank lines and comments before the next table belong to that table. */
function endOfTable(lines: readonly string[], start: number, nextTableStart: number): number {
  let end = nextTableStart;
  while (end > start + 1 && BLANK_OR_COMMENT.test(lines[end - 1] ?? '')) end -= 1;
  return end;
}

function dropTrailingBlankLines(lines: readonly string[]): readonly string[] {
  const last = lines.findLastIndex((line) => line.trim() !== '');
  return lines.slice(0, last + 1);
}

/** Finds the table headers, ignoring any inside multi-line strings. */
function findHeaders(lines: readonly string[]): readonly Header[] {
  const headers: Header[] = [];
  let openDelimiter: MultilineDelimiter | undefined;
  for (const [line, text] of lines.entries()) {
    if (openDelimiter === undefined) {
      const path = parseHeader(text);
      if (path !== undefined) headers.push({ line, path });
    }
    openDelimiter = delimiterOpenAfter(text, openDelimiter);
  }
  return headers;
}

/** Returns the delimiter of any multi-line string that is still open at the end of the line. */
function delimiterOpenAfter(line: string, openDelimiter: MultilineDelimiter | undefined): MultilineDelimiter | undefined {
  let rest = line;
  let open = openDelimiter;
  for (;;) {
    if (open !== undefined) {
      // Backslash escapes apply only in double-quoted strings.
      const end = (open === "'''" ? /'''/ : /^(?:\\.|[^\\])*?"""/).exec(rest);
      if (end === null) return open;
      rest = rest.slice(end.index + end[0].length);
      open = undefined;
    }
    // Try triple quotes first. Single-line strings and comments are consumed whole, so that quotes inside them are ignored.
    const next = /"""|'''|"(?:[^"\\]|\\.)*"|'[^']*'|#.*/.exec(rest);
    if (next === null) return undefined;
    const [token] = next;
    rest = rest.slice(next.index + token.length);
    if (token === '"""' || token === "'''") open = token;
  }
}

/** Captures one part of a dotted key, written as `"name"`, `'name'` or `name`. */
const KEY_PART = /^\s*(?:"((?:[^"\\]|\\.)*)"|'([^']*)'|([A-Za-z0-9_-]+))\s*/;

function parseHeader(line: string): readonly string[] | undefined {
  const inner = HEADER_LINE.exec(line)?.[1];
  const key = inner === undefined ? undefined : parseDottedKey(inner);
  return key?.rest === '' ? key.path : undefined;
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
function refuseOtherForms(lines: readonly string[], headers: readonly Header[], root: string, name: string): void {
  let tablePath: readonly string[] = [];
  let openDelimiter: MultilineDelimiter | undefined;
  for (const [index, line] of lines.entries()) {
    const header = headers.find((candidate) => candidate.line === index);
    if (header !== undefined) tablePath = header.path;
    const canBeAssignment = openDelimiter === undefined && header === undefined;
    const key = canBeAssignment ? parseDottedKey(line) : undefined;
    openDelimiter = delimiterOpenAfter(line, openDelimiter);
    if (key === undefined || !key.rest.startsWith('=')) continue;

    const fullPath = [...tablePath, ...key.path];
    const isAboveServerTables = tablePath.length < 2;
    const setsRootOrServer = fullPath[0] === root && (fullPath.length === 1 || fullPath[1] === name);
    if (isAboveServerTables && setsRootOrServer)
      throw new TypeError(`line ${index + 1} defines ${fullPath.join('.')} without a table of its own`);
  }
}
