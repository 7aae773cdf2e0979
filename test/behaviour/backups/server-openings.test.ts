import { expect, test } from 'vitest';
import { NO_GAPS } from '../../../src/api/reading.ts';
import { taskText } from '../../../src/tools/backup-server/read-task-rows.ts';
import { snapshotLines } from '../../../src/tools/backup-server/snapshots-headline.ts';

test('a list of snapshots names a second problem too', () => {
  const verdicts = ['stale', 'failed'].map((state, index) => ({ state, group: { type: 'vm', id: `10${index}` } }));
  const { headline, subline } = snapshotLines({ verdicts, matches: [{}, {}] }, { state: 'any' }, NO_GAPS, 0);
  expect(headline).toContain('vm/101 failed verification');
  expect(subline).toContain('vm/100 is overdue');
});

test.each([
  [{}, true],
  [{ datastore: 'main' }, false],
  [{ namespace: 'lab' }, false],
])('an empty list with %o speaks of the whole server: %s', (place, isWhole) => {
  const { headline } = snapshotLines({ verdicts: [], matches: [] }, { vmid: 100, ...place }, NO_GAPS, 0);
  expect(headline.includes('on the backup server')).toBe(isWhole);
});

test.each([
  ['main:verify-prod', 'Verify job verify-prod failed'],
  [undefined, 'The verificationjob task failed'],
])('a job on %s', (on, expected) => {
  expect(taskText({ type: 'verificationjob', on, state: 'failed' })).toBe(expected);
});
