import { expect, test } from 'vitest';
import { isScheduledFor, type PruneJob } from './job.ts';

const DAILY_PRUNE: PruneJob = {
  kind: 'prune',
  id: 'daily',
  datastore: 'tank',
  namespace: 'office',
  maxDepth: undefined,
  schedule: 'daily',
  disabled: false,
  last: undefined,
  nextRun: undefined,
  keep: [['last', 3]],
};

test.each<[Partial<PruneJob>, boolean]>([
  [{}, true],
  [{ disabled: true }, false],
  [{ schedule: undefined }, false],
  [{ namespace: 'lab' }, false],
  [{ maxDepth: 0 }, false],
])('whether a prune job with %o is scheduled for a namespace below office: %s', (change, expected) => {
  expect(isScheduledFor({ ...DAILY_PRUNE, ...change }, { datastore: 'tank', namespace: 'office/web' })).toBe(expected);
});
