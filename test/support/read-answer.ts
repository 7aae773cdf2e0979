/** Parses the first table in an answer's text (or the table under `title`) into rows keyed by column name. */
export function tableOf(text: string, title?: string): Record<string, string>[] {
  const lines = text.split('\n');
  const start = title === undefined ? 0 : lines.findIndex((l) => l.startsWith(`## ${title}`));
  if (start < 0) return [];
  const head = lines.findIndex((l, i) => i > start && l.includes('\t'));
  if (head < 0) return [];
  const columns = lines[head]?.split('\t') ?? [];
  const rows: Record<string, string>[] = [];
  for (const line of lines.slice(head + 1)) {
    if (!line.includes('\t')) break;
    const cells = line.split('\t');
    rows.push(Object.fromEntries(columns.map((column, i) => [column, cells[i] ?? ''])));
  }
  return rows;
}

/** Parses the `key: value` lines under a title. */
export function recordOf(text: string, title: string): Record<string, string> {
  const lines = text.split('\n');
  const start = lines.findIndex((l) => l.startsWith(`## ${title}`));
  const found: Record<string, string> = {};
  for (const line of start < 0 ? [] : lines.slice(start + 1)) {
    const match = /^([\w-]+): (.*)$/.exec(line);
    if (match === null) break;
    found[match[1] ?? ''] = match[2] ?? '';
  }
  return found;
}

/** The cursor in an answer's text, if there are more rows. */
export function cursorOf(text: string): string | undefined {
  return /cursor="([\w-]+)"/.exec(text)?.[1];
}

export function headlineOf(text: string): string {
  return text.split('\n', 1)[0] ?? '';
}

export function sublineOf(text: string): string {
  return text.split('\n', 2)[1] ?? '';
}

/** The names of an answer's titled sections. */
export function sectionsOf(text: string): string[] {
  return [...text.matchAll(/^## (\w+)/gm)].map(([, name = '']) => name);
}

/** The lines with one label, without the label. */
export function linesOf(text: string, label: 'Problem' | 'Hidden' | 'Coverage' | 'Note' | 'Next'): string[] {
  return text.split('\n').flatMap((line) => (line.startsWith(`${label}: `) ? [line.slice(label.length + 2)] : []));
}

/** The first two lines: the verdict, and what follows it. */
export function openingOf(text: string): string {
  return text.split('\n', 2).join(' ');
}

/** The data of list_nodes' answer, for tests that only need to see a call work. */
export function onlineNodesIn(text: string): string[] {
  return tableOf(text).flatMap(({ node = '', status }) => (status === 'online' ? [node] : []));
}
