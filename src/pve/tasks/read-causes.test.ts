import { expect, test } from 'vitest';
import { NOW, task } from '../../../test/support/health-facts.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { createCall } from '../api/call.ts';
import { sharingLogOf } from './read-causes.ts';
import { readTaskLogForSearch } from './read-task-log.ts';

test.each([
  ['running', undefined, 2],
  ['failed', NOW, 1],
])("a report's second look rereads a log only if it can grow: %s", async (state, end, total) => {
  const lines = [{ n: 1, t: 'first' }];
  const session = { ...stubCall(() => [...lines]).session, isForReport: true };
  const one = task('qmstart', { state, end });
  const look = () => readTaskLogForSearch(sharingLogOf(createCall(session), one), one.node, one.upid);
  await look();
  lines.push({ n: 2, t: 'second' });
  expect((await look()).total).toBe(total);
});
