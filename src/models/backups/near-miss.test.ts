import { expect, test } from 'vitest';
import { backup, D, guest, job, judge } from '../../../test/support/backup-facts.ts';

const ofPool = (more = {}) => job({ selection: { kind: 'pool', pool: 'prod', hidden: false }, ...more });

test.each([
  ['disabled', [job({ enabled: false })], []],
  ['other-node', [job({ selection: { kind: 'guests', vmids: [100] }, node: 'pve2' })], []],
  ['excluded', [job({ selection: { kind: 'all', exclude: [100] } })], []],
  ['other-pool', [ofPool()], [backup(5 * D)]],
  [undefined, [ofPool()], []],
  [undefined, [ofPool({ node: 'pve2' })], [backup(5 * D)]],
  [undefined, [ofPool({ storage: 'usb' })], [backup(5 * D)]],
])('why no job selects a guest: %s', (why, jobs, backups) => {
  const { state, nearMiss, issues } = judge({ of: guest({ pool: 'staging' }), jobs, backups });
  expect([state, nearMiss?.why, issues.length]).toEqual(['no-job', why, why === undefined ? 0 : 1]);
});

test('a guest that one job selects misses no other', () => {
  expect(judge({ jobs: [job(), job({ enabled: false })] }).nearMiss).toBeUndefined();
});

test('each pool that the guest may have left is named', () => {
  const jobs = [ofPool(), job({ selection: { kind: 'pool', pool: 'lab', hidden: false } })];
  const { issues } = judge({ of: guest({ pool: 'staging' }), jobs, backups: [backup(5 * D)] });
  expect(issues.join().match(/prod|lab|staging/g)).toEqual(['prod', 'lab', 'staging']);
});
