import { test } from 'vitest';
import { healthChecksPage } from '../../../dev/docs/write-health-checks.ts';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { keepFile } from './keep.ts';

test('docs/health-checks.md is up to date', () => {
  keepFile('docs/health-checks.md', healthChecksPage(healthChecks));
});
