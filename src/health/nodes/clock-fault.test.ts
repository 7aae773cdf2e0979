import { expect, test } from 'vitest';
import { thresholdOf } from '../../config/health-thresholds.ts';
import { clockFault } from './clock-fault.ts';

test.each([
  [4, 4, undefined],
  [-5, -5, 'entry node'],
  [0, -540, 'entry node'],
  [-45, -540, 'entry node'],
  [29, 0, undefined],
  [-30, 0, 'this machine'],
])('a clock %i s ahead of this machine and %i s ahead of the entry node differs from: %s', (ahead, aheadOfEntry, of) => {
  const clock = { timezone: 'UTC', time: 0, ahead, aheadOfEntry };
  expect(clockFault(clock, (name) => thresholdOf({}, name))?.of).toBe(of);
});
