import { expect, test } from 'vitest';
import { guest, task } from '../../../test/support/health-facts.ts';
import { guestBootEvents, nodeBootEvents } from './boot-events.ts';

test.each([
  [[1_000], 'abrupt'],
  [[], 'unknown'],
])("if the journal can't show a shutdown, the tasks decide: crashes at %j", (crashes, previousEnd) => {
  const logged = [{ time: 1_000, lastSeen: 900, previousEnd: 'unknown', hasOnlyWarnings: true, lastLines: [] }];
  expect(nodeBootEvents({ node: 'n1', status: 'online', uptime: 100 }, { logged, crashes }, 1_100)).toMatchObject([
    { previousEnd },
  ]);
});

test.each([
  ['during a start that failed', 1_002, 0],
  ['minutes after it', 1_200, 1],
])('a guest whose uptime began %s', (_, began, count) => {
  const failed = task('vzstart', { id: '100', start: 1_000, end: 1_004, state: 'failed' });
  expect(guestBootEvents([guest(100, { status: 'running', uptime: 2_000 - began })], 2_000, [failed])).toHaveLength(count);
});
