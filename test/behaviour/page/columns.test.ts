import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { catalog } from '../../../src/tools/catalog.ts';
import { checkServers } from '../../../src/tools/health/check-servers.ts';
import { columnsOf } from '../../contract/sweep/columns.ts';

/** Fields that are common to all answers, and so aren't declared by any tool: the timestamp, the subject, problems and hidden items. */
const FRAME = [
  'as_of',
  'summary',
  'headline',
  'condition',
  'notes',
  'coverage_why',
  'timeframe',
  'message',
  'needs',
  'privilege',
  'paths',
  'what',
];

/** What a saved report holds besides columns of answers. */
const SAVED = [
  'unseen',
  'denied',
  'under',
  'despite',
  'unanswered',
  'told',
  'title',
  'within',
  'or',
  'and',
  'permitted',
  'unlisted',
];

/** The views look up columns by name, so renaming a column would silently leave part of the page empty. */
test('every column and section that the views read exists in an answer', () => {
  const declared = new Set([
    ...FRAME,
    ...SAVED,
    // The page's own server adds this.
    'deep_command',
    // The views add these to rows.
    'anchor',
    'others',
    ...catalog.flatMap(({ output }) => Object.keys(output)),
    ...[...catalog, checkServers].flatMap(columnsOf).flatMap((column) => column.split(/[ .]/)),
  ]);
  const read = readdirSync('src/view')
    .filter((file) => file.endsWith('.ts') && !file.endsWith('.test.ts'))
    .flatMap((file) => [
      ...readFileSync(`src/view/${file}`, 'utf8').matchAll(
        /\b(?:text|texts|number|time|rows)\((?:[^()]|\([^()]*\))*?, '([a-z_]+)'\)/g,
      ),
    ])
    .flatMap(([, name]) => name ?? []);
  expect(new Set(read).size).toBeGreaterThan(60);
  expect([...new Set(read)].filter((name) => !declared.has(name))).toEqual([]);
});
