import { expect, test } from 'vitest';
import { conditionOf } from '../../../src/tools/guests/guest-headline.ts';
import type { GuestReview } from '../../../src/tools/guests/read-guest-review.ts';
import { guest } from '../../support/health-facts.ts';

test.each([
  ['PVE-G40', 100, 'not responding'],
  ['PVE-G41', 100, 'not responding'],
  ['PVE-G14', 100, undefined],
  ['PVE-G40', 101, undefined],
])('with %s on %d, the condition of running VM 100 is %s', (id, vmid, condition) => {
  const examination = { findings: [{ check: { id }, finding: { on: { vmid } } }] };
  expect(conditionOf({ guest: guest(100, { status: 'running' }), examination } as unknown as GuestReview)).toBe(condition);
});
