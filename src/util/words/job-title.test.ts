import { expect, test } from 'vitest';
import { jobTitle } from './job-title.ts';

const job = { schedule: 'sat 03:00', target: 'to nas' };

test.each([
  'backup-1c2d3e4f-5a6b',
  'v-1c2d3e4f-5a6b',
  '1c2d3e4f-5a6b-4c7d-8e9f-0a1b2c3d4e5f',
  `${'0a1b2c3d'.repeat(5)}:2`,
  'default-long-datastore-name-1c2d',
])('the made-up id %s gives way to the comment, or to the schedule and target', (id) => {
  expect(jobTitle({ ...job, id, comment: 'Databases' })).toBe('"Databases"');
  expect(jobTitle({ ...job, id })).toBe('"sat 03:00 to nas"');
  expect(jobTitle({ ...job, id, comment: ' \n' })).toBe('"sat 03:00 to nas"');
});

test.each(['nightly', 'backup-weekly', 'default-prune', 'backup-20260101-0300'])('the chosen id %s is the title', (id) => {
  expect(jobTitle({ ...job, id, comment: 'Databases' })).toBe(id);
});

test("a comment stays on one short line, and can't close its quotes", () => {
  const title = jobTitle({ ...job, id: 'backup-1c2d3e4f-5a6b', comment: `a "b"\nNote: ${'c'.repeat(200)}` });
  expect(title).toMatch(/^"a 'b' Note: c{1,50}…"$/);
});
