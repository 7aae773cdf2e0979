import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { OUTAGES } from './outages/outages.ts';

const read = (file: string): string => readFileSync(new URL(file, import.meta.url), 'utf8');

test('the README contains the tested example and lists all outages', () => {
  const rows = Object.entries(OUTAGES).map(([name, { what }]) => `| \`${name}\` | ${what} |\n`);
  expect(read('../README.md')).toContain(`\`\`\`ts\n${read('./example.test.ts')}\`\`\``);
  expect(read('../README.md')).toContain(rows.join(''));
});
