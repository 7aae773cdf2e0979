import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { healthChecksPage } from '../../../dev/docs/write-health-checks.ts';
import { healthChecks } from '../../../src/health/all-checks.ts';

test('docs/health-checks.md is up to date', () => {
  const path = 'docs/health-checks.md';
  const text = healthChecksPage(healthChecks);
  if (process.env['UPDATE_DOCS'] === '1') writeFileSync(path, text);
  expect(readFileSync(path, 'utf8'), `${path} is out of date: run npm run docs`).toBe(text);
});
