import { expect, test } from 'vitest';
import { stubCall } from '../../../../test/support/stub-call.ts';
import { SNAPSHOT_BUDGET } from '../../../pbs/snapshots/read-snapshots.ts';
import { readGuestSnapshots } from './read-guest-snapshots.ts';

test.each([
  ['exactly fill one answer', [SNAPSHOT_BUDGET / 2, SNAPSHOT_BUDGET / 2], []],
  ['are one too many', [SNAPSHOT_BUDGET / 8, SNAPSHOT_BUDGET / 8, 1, (SNAPSHOT_BUDGET * 3) / 4], [['2', '4']]],
  ['are too many for its first guest alone', [SNAPSHOT_BUDGET, 1], [['1', '2']]],
])('if the snapshots %s', async (_, counts, readOfAll) => {
  const guests = counts.map((_, index) => ({ type: 'qemu', vmid: 100 + index }));
  const groups = new Map(guests.map(({ vmid }, index) => [`vm/${vmid}`, { type: 'vm', id: `${vmid}`, count: counts[index] }]));
  const listing = {
    backupTargets: [{ listed: { groups }, mirrors: [] }],
    known: { groups: [], routes: [], tapeJobs: new Map() },
  };
  const { omissions } = await readGuestSnapshots(
    stubCall(() => []),
    listing,
    guests,
  );
  expect(omissions.map(({ why }) => why.match(/\d+/g))).toEqual(readOfAll);
});
