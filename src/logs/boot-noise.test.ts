import { expect, test } from 'vitest';
import { digestOfRows, ordinaryDays } from '../../test/support/digest.ts';

test.each([
  ['kvm: guest clock will not be reliable', 1],
  ['kvm: guest clock is in use', 0],
])('at a boot, "%s" gives %d lines', (line, count) => {
  const { unusual } = digestOfRows([...ordinaryDays(), [900, 'kernel: Linux version 6.14.0'], [890, `kernel: ${line}`, 4]]);
  expect(unusual).toHaveLength(count);
});
