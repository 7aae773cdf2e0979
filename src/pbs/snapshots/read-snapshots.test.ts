import { expect, test } from 'vitest';
import { stubCall } from '../../../test/support/stub-call.ts';
import { readSnapshotsOf } from './read-snapshots.ts';

test.each([
  ['near', 1, 2],
  ['distant', 2, 5],
])('a datastore that is %s keeps one place for other reads', async (_, width, expected) => {
  let open = 0;
  const base = stubCall(() => []);
  const widthOf = (datastore: string) => (datastore === 'main' ? width : 1);
  const get = (path: string) => new Promise(() => (open += Number(path.endsWith('/snapshots'))));
  const groups = Array.from({ length: 20 }, (_, id) => ({ datastore: 'main', namespace: '', type: 'vm', id, count: 100 }));
  readSnapshotsOf({ ...base, session: { ...base.session, widthOf }, get }, groups, groups);
  await new Promise(setImmediate);
  expect(open).toBe(expected);
});
