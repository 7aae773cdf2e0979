import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

/** Words that administrators don't use, each with the one that they do. */
const AVOIDED: readonly (readonly [avoided: RegExp, instead: string])[] = [
  [/\bmend(?:s|ed|ing)?\b/i, 'fix'],
  [/\btroubles?\b/i, 'problem'],
  [/\bgravest\b|\bleast grave\b/i, 'most severe, least severe'],
  [/\blost sight\b|\bout of sight\b/i, 'can no longer be read'],
  [/\bnot looked at\b|\bunjudged\b/i, 'not checked'],
  [/\b(?:broke|breaks?) off\b/i, 'was interrupted'],
  [/\bchecks made\b/i, 'checks run'],
];

const GENERATED = [
  ...readdirSync('docs/tools').map((file) => `docs/tools/${file}`),
  'docs/health-checks.md',
  'test/contract/golden/tools.json',
];

/** Published keys keep their names, such as `troubles[]` in a page and "trouble" in a schema. */
const KEY = /`[\w[\]]+`|"\w+"/g;

function objectionsTo(text: string): string[] {
  const prose = text.replace(KEY, '');
  return AVOIDED.flatMap(([avoided, instead]) => avoided.exec(prose)?.map((word) => `${word}: say "${instead}"`) ?? []);
}

test('an avoided word is found in a sentence, but not in a key or inside another word', () => {
  expect(objectionsTo('A known trouble was mended.')).toEqual(['mended: say "fix"', 'trouble: say "problem"']);
  expect(objectionsTo('`troubles[]` and "trouble" are recommended in Troubleshooting.')).toEqual([]);
});

test.each(GENERATED)("%s, with the product's own messages, uses an administrator's words", (path) => {
  expect(objectionsTo(readFileSync(path, 'utf8'))).toEqual([]);
});
