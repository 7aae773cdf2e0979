/**
 * dev/audit.md lists the files that an auditor must read. A file belongs there because of what it does, so a new file that only
 * reads, judges or shows data changes nothing here.
 */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { listRepoFiles } from '../support/tree.ts';

const sources = new Map(
  listRepoFiles('./src/')
    .filter((file) => file.endsWith('.ts') && !/\.(?:test|fixture)\.ts$/.test(file))
    .map((file) => [file, readFileSync(file, 'utf8')]),
);

const page = readFileSync('dev/audit.md', 'utf8');
const rows = [...page.matchAll(/^\| (.+) \| (`src.+) \| ([\d,]+) \|$/gm)].map(([, guarantee, cell = '', lines = '']) => ({
  guarantee,
  // A name that ends in a slash is a folder.
  names: [...cell.matchAll(/`([^`]+)`/g)].map(([, name = '']) => name),
  lines: Number(lines.replace(',', '')),
}));

function filesOf(names: readonly string[]): string[] {
  const isNamed = (file: string, name: string): boolean =>
    name.endsWith('/') ? file.startsWith(name) : [file, file.replace(/[^/]+$/, '*.ts')].includes(name);
  return [...sources.keys()].filter((file) => names.some((name) => isNamed(file, name)));
}

test('each guarantee has a row', () => {
  expect(rows).toHaveLength(6);
});

test.each(rows)('$guarantee: the files exist, and have about as many lines as it says', ({ names, lines }) => {
  expect(names.filter((name) => filesOf([name]).length === 0)).toEqual([]);
  const counted = filesOf(names).reduce((sum, file) => sum + (sources.get(file)?.split('\n').length ?? 0), 0);
  expect(Math.abs(counted / lines - 1), `write about ${counted} lines into this row of dev/audit.md`).toBeLessThan(0.2);
});

test.each([
  [
    'opens a connection',
    /^import (?!type).*\b(?:request|createServer|Agent|connect)\b.* from 'node:(?:https?|net|tls)'|\bfetch\(/m,
  ],
  ['makes or sends a request', /\ballowed(?:Path|Url)\(|\bsender\.get\(|\bconnection\.send\(/],
  ['defines what a product allows', /^export const (?:endpoints|segments|redaction|\w+: Product<)/m],
  ['reveals a secret', /\.reveal\(\)/],
  ['redacts a response', /\b(?:redactResponse|parseResponse)\(/],
  ['sees raw journal text', /\bSealedText\.sorter\(/],
  ['decides what a digest quotes', /\bquoteOfLine\(/],
  ['opens a session', /\b(?:createSession|createConnection|sessionFor)\(/],
  ['runs a tool for a caller', /\b(?:runTool|respond|scopeRuntime)\(/],
])("the list has every file of the server's that %s", (_, pattern) => {
  // The commands and the page in the browser aren't part of the server.
  const found = [...sources].filter(([file, source]) => !/^src\/(?:cli|view)\//.test(file) && pattern.test(source));
  expect(found).not.toEqual([]);
  const listed = filesOf(rows.flatMap(({ names }) => names));
  const advice = "add these files to their guarantee's row in dev/audit.md";
  expect(
    found.map(([file]) => file).filter((file) => !listed.includes(file)),
    advice,
  ).toEqual([]);
});
