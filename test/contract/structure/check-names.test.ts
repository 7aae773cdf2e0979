import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { CHECK } from '../../../src/findings/check-ids.ts';
import { knownChecks } from '../../../src/health/all-checks.ts';
import { listRepoFiles } from '../../support/tree.ts';

test('each check has one name, and each name a check', () => {
  const advice = "give each check one entry in src/findings/check-ids.ts, and define it in its topic's list in src/health/";
  expect(Object.values(CHECK).toSorted(), advice).toEqual(knownChecks.map(({ id }) => id).toSorted());
});

test('the source calls checks by their names, except in the tables of ids', () => {
  const sources = listRepoFiles('./src/').filter((file) => file.endsWith('.ts') && !file.endsWith('.test.ts'));
  const withIds = sources.filter((file) => /'P(?:VE|BS)-[A-Z]\d\d'/.test(readFileSync(file, 'utf8')));
  expect(withIds.toSorted()).toEqual(['src/findings/check-ids.ts', 'src/findings/former-check-ids.ts']);
});
