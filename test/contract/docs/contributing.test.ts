/** The recipe for a check quotes a real one, so the tests of all checks run its example. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { CHECK } from '../../../src/findings/check-ids.ts';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { findingsOf } from '../../support/findings-of.ts';
import { CASES } from '../health/all-cases.ts';
import { keepPart } from './keep.ts';

const NAME = 'privilegedContainer';
const ID = CHECK[NAME];

/** Returns the entry of a list or table that matches `entry`, as a block of code that names its file. */
function quote(path: string, entry: RegExp): string {
  const [code] = entry.exec(readFileSync(path, 'utf8')) ?? expect.unreachable(`${path} has no ${entry}: choose another example`);
  return ['```ts', `// ${path}`, code.replace(/^ {2}/gm, ''), '```'].join('\n');
}

test.each([
  ['check id', 'src/findings/check-ids.ts', `^  ${NAME}: .*`],
  ['check', 'src/health/guests/guest-configs.ts', `^  defineCheck\\(\\{\\n    id: CHECK.${NAME},[^]*?^  \\}\\),`],
  ['check case', 'test/contract/health/cases-guests.ts', `^  '${ID}': \\{$[^]*?^  \\},`],
])("CONTRIBUTING.md quotes the example's %s", (part, path, entry) => {
  keepPart('CONTRIBUTING.md', part, quote(path, new RegExp(entry, 'm')));
});

test('the example needs no more than the recipe quotes', () => {
  const { severity } = healthChecks.find(({ id }) => id === ID) ?? expect.unreachable(ID);
  const changes = findingsOf(ID, CASES[ID].fires).flatMap(({ change }) => change ?? []);
  expect([severity, changes], 'choose an info without a `change` as the example').toEqual(['info', []]);
});
