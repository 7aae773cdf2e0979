import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { columnKey } from '../../../src/answer/structured-shape.ts';
import { catalog } from '../../../src/tools/catalog.ts';
import { listRepoFiles } from '../../support/tree.ts';

/** Markdown ends a cell at any pipe without a backslash, even in code. */
const countCells = (row: string): number => row.split(/(?<!\\)\|/).length;

it("every row of a page's table has as many cells as its head", () => {
  const uneven = listRepoFiles()
    .filter((file) => file.endsWith('.md'))
    .flatMap((file) =>
      (readFileSync(file, 'utf8').match(/(?:^ *\|.*\n)+/gm) ?? []).flatMap((table) => {
        const [head = '', ...rows] = table.trimEnd().split('\n');
        return rows.filter((row) => countCells(row) !== countCells(head)).map((row) => `${file}: ${row}`);
      }),
    );
  expect(uneven).toEqual([]);
});

it("a tool's page gives both names of a column that the text calls otherwise", () => {
  const renamed = catalog.flatMap(({ name, output }) =>
    Object.values(output)
      .flatMap((section) => ('columns' in section ? Object.entries(section.columns) : []))
      .flatMap(([key, { kind, label }]) => (label === undefined ? [] : [{ name, key: columnKey(key, kind), label }])),
  );
  const unnamed = renamed.filter(({ name, key, label }) => {
    const page = readFileSync(`docs/tools/${name}.md`, 'utf8').replaceAll('\\*', '');
    return !page.includes(`\`${key}\` (\`${label}\` in the text)`);
  });
  expect(renamed.length).toBeGreaterThan(5);
  expect(unnamed).toEqual([]);
});
