import { expect, test } from 'vitest';
import { nodeBootEvents } from './boot-events.ts';

test.each([
  [[1_000], 'abrupt'],
  [[], 'unknown'],
])("if the journal can't show a shutdown, the tasks decide: crashes at %j", (crashes, previousEnd) => {
  const logged = [{ time: 1_000, lastSeen: 900, previousEnd: 'unknown', hasOnlyWarnings: true, lastLines: [] }];
  expect(nodeBootEvents({ node: 'n1', status: 'online', uptime: 100 }, { logged, crashes }, 1_100)).toMatchObject([
    { previousEnd },
  ]);
});
