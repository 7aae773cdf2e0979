import { expect, test } from 'vitest';
import { backup, D, job, judge, place } from '../../../test/support/backup-facts.ts';

const HOUR = D / 24;
const shared = (age) => backup(age, { storage: 'pbs', sharedWith: ['south'] });
const withTwoJobs = (...backups) =>
  judge({ jobs: [job({ id: 'server', storage: 'pbs' }), job()], places: [place('pbs')], backups });

test('a fresh backup in a shared group covers no guest, and a job that has stopped is still named', () => {
  const { state, restorable, isRecent, lateJobs } = withTwoJobs(shared(HOUR), backup(9 * D));
  expect([state, restorable, isRecent]).toEqual(['hidden', 'unseen', false]);
  expect(lateJobs.map(({ storage }) => storage)).toEqual(['nas']);
});

test.each([HOUR, 5 * HOUR])('a fresh backup elsewhere covers it, and is the one to restore (shared one: %i s old)', (age) => {
  const { state, restorable, best } = withTwoJobs(shared(age), backup(3 * HOUR));
  expect([state, restorable, best.storage]).toEqual(['covered', 'fresh', 'nas']);
});

test("a shared backup doesn't make up for doubt about the guest's own", () => {
  const { state, restorable } = withTwoJobs(shared(HOUR), backup(3 * HOUR, { isDoubtful: true }));
  expect([state, restorable]).toEqual(['doubtful', 'unseen']);
});

test('a shared group without a recent backup is stale', () => {
  expect(withTwoJobs(shared(9 * D)).state).toBe('stale');
});

test.each([
  ['every storage was read', [place('nas')], 'old'],
  ['a storage is unreachable', [place('nas'), place('usb', 'unreachable', 'pve1')], 'unseen'],
])('a guest without a job has only an old backup, and %s', (_, places, expected) => {
  const backups = [backup(30 * D)];
  const { state, restorable } = judge({ jobs: [], everywhere: { backups, places } });
  expect([state, restorable]).toEqual(['no-job', expected]);
});
