import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { checkIdsModule, healthChecksPage } from '../../../dev/docs/write-health-checks.ts';
import { healthChecks } from '../../../src/health/all-checks.ts';

test.each([
  ['docs/health-checks.md', healthChecksPage],
  ['src/findings/check-ids.ts', checkIdsModule],
])('%s is up to date', (path, write) => {
  const text = write(healthChecks);
  if (process.env['UPDATE_DOCS'] === '1') writeFileSync(path, text);
  expect(readFileSync(path, 'utf8'), `${path} is out of date: run npm run docs`).toBe(text);
});
