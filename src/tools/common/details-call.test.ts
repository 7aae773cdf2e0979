import { expect, test } from 'vitest';
import type { RankedFinding } from '../../findings/check.ts';
import { optionalSteps } from './details-call.ts';

test.each([
  ['warning', 1],
  ['info', 0],
])("only a finding that alarms leads to Ceph's tool: %s", (severity, count) => {
  // The cast leaves out what doesn't bear on the step.
  expect(optionalSteps([{ severity, check: { area: 'ceph' } } as RankedFinding])).toHaveLength(count);
});
