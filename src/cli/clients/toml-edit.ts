/**
 * Adds or replaces one server's tables in a TOML file without parsing the rest. Refuses the edit if the server is defined in
 * another form, such as an inline table.
 */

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
  const headers = headersOf(lines);
  refuseOtherForms(lines, headers, root, name);
  const kept: string[] = [];
  let place: number | undefined;
  let from = 0;
  for (const [index, header] of headers.entries()) {
    if (header.path[0] !== root || header.path[1] !== name) continue;
    kept.push(...lines.slice(from, header.line));
    place ??= kept.length;
    from = endOfTable(lines, header.line, headers[index + 1]?.line ?? lines.length);
  }
  kept.push(...lines.slice(from));
  const mine = tables.trimEnd().split('\n');
  if (place === undefined) {
    const before = trimEnd(kept);
    return [...before, ...(before.length === 0 ? [] : ['']), ...mine, ''].join(eol);
  }
  return [...kept.slice(0, place), ...mine, ...kept.slice(place)].join(eol);
}

/** Blank lines and comments before the next table belong to that table. */
function endOfTable(lines: readonly string[], start: number, next: number): number {
  let end = next;
  while (end > start + 1 && /^\s*(?:#.*)?$/.test(lines[end - 1] ?? '')) end -= 1;
  return end;
}

function trimEnd(lines: readonly string[]): readonly string[] {
  const last = lines.findLastIndex((line) => line.trim() !== '');
  return lines.slice(0, last + 1);
}

/** Finds the table headers, ignoring any inside multi-line strings. */
function headersOf(lines: readonly string[]): readonly Header[] {
  const headers: Header[] = [];
  let inside: '"""' | "'''" | undefined;
  for (const [line, text] of lines.entries()) {
    if (inside === undefined) {
      const path = headerPath(text);
      if (path !== undefined) headers.push({ line, path });
    }
    inside = stringAfter(text, inside);
  }
  return headers;
}

/** Returns the delimiter of any multi-line string that is still open at the end of the line. */
function stringAfter(line: string, inside: '"""' | "'''" | undefined): '"""' | "'''" | undefined {
  let rest = line;
  let open = inside;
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

const KEY = /^\s*(?:"((?:[^"\\]|\\.)*)"|'([^']*)'|([A-Za-z0-9_-]+))\s*/;

function headerPath(line: string): readonly string[] | undefined {
  const inner = /^\s*\[\[?(.*?)\]\]?\s*(?:#.*)?$/.exec(line)?.[1];
  const key = inner === undefined ? undefined : keyPath(inner);
  return key?.rest === '' ? key.path : undefined;
}

/** Splits a string into its leading dotted key and the rest. */
function keyPath(text: string): { path: readonly string[]; rest: string } | undefined {
  const path: string[] = [];
  let rest = text;
  for (;;) {
    const match = KEY.exec(rest);
    if (match === null) return undefined;
    path.push(match[1] ?? match[2] ?? match[3] ?? '');
    rest = rest.slice(match[0].length);
    if (!rest.startsWith('.')) return { path, rest };
    rest = rest.slice(1);
  }
}

function refuseOtherForms(lines: readonly string[], headers: readonly Header[], root: string, name: string): void {
  let table: readonly string[] = [];
  let inside: '"""' | "'''" | undefined;
  for (const [index, line] of lines.entries()) {
    table = headers.find((header) => header.line === index)?.path ?? table;
    const key = inside === undefined && !headers.some((header) => header.line === index) ? keyPath(line) : undefined;
    inside = stringAfter(line, inside);
    if (key === undefined || !key.rest.startsWith('=')) continue;
    const full = [...table, ...key.path];
    const defines = table.length < 2 && full[0] === root && (full.length === 1 || full[1] === name);
    if (defines) throw new TypeError(`line ${index + 1} defines ${full.join('.')} without a table of its own`);
  }
}
