import { expect, test } from 'vitest';
import { incompleteChecksOf } from './run-results.ts';

test("data that doesn't apply has the same id as in saved reports", () => {
  const gap = { check: { id: 'PVE-V01' }, what: 'nodes', why: 'w', skipped: 'not-applicable', preventsCheck: true };
  expect(incompleteChecksOf({ checkGaps: [gap] })).toMatchObject([{ reasons: [{ id: 'nodes (asked)' }] }]);
});
