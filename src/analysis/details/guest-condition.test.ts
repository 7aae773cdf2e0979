import { expect, test } from 'vitest';
import { guest } from '../../../test/support/health-facts.ts';
import { conditionOf } from './guest-headline.ts';
import type { GuestReview } from './read-guest-review.ts';

test.each([
  ['PVE-G40', 100, 'not responding'],
  ['PVE-G41', 100, 'not responding'],
  ['PVE-G14', 100, undefined],
  ['PVE-G40', 101, undefined],
])('with %s on %d, the condition of running VM 100 is %s', (id, vmid, condition) => {
  const examination = { findings: [{ check: { id }, finding: { on: { vmid } } }] };
  expect(conditionOf({ guest: guest(100, { status: 'running' }), examination } as unknown as GuestReview)).toBe(condition);
});
