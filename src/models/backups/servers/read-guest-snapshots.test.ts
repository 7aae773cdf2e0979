import { expect, test } from 'vitest';
import { stubCall } from '../../../../test/support/stub-call.ts';
import { createCallContext } from '../../../api/call.ts';
import { pbs } from '../../../pbs/api/product.ts';
import { SNAPSHOT_BUDGET } from '../../../pbs/snapshots/read-snapshots.ts';
import { clusterCallIn } from '../../../pve/api/call.ts';
import { readGuestSnapshots } from './read-guest-snapshots.ts';

test.each([
  ['reads all guests if their snapshots exactly fill one answer', [SNAPSHOT_BUDGET / 2, SNAPSHOT_BUDGET / 2], ['100', '101'], 0],
  [
    'reads the guests that fit in a part if there is one snapshot too many',
    [SNAPSHOT_BUDGET / 8, SNAPSHOT_BUDGET / 8, 1, (SNAPSHOT_BUDGET * 3) / 4],
    ['100', '101'],
    1,
  ],
  ['reads the first guest even if its snapshots alone are too many', [SNAPSHOT_BUDGET, 1], ['100'], 1],
])('%s', async (_, counts, readIds, omissionCount) => {
  const guests = counts.map((_, index) => ({ type: 'qemu', vmid: 100 + index }));
  const place = { server: 'stub', datastore: 'store', namespace: '' };
  const groups = new Map(
    guests.map(({ vmid }, index) => [`vm/${vmid}`, { ...place, type: 'vm', id: `${vmid}`, count: counts[index] }]),
  );
  const listing = {
    backupTargets: [{ listed: { groups }, mirrors: [] }],
    known: { groups: [], routes: [], tapeJobs: new Map() },
  };
  const { session } = stubCall(() => []);
  const call = clusterCallIn(createCallContext([session, { ...session, product: pbs }]));
  const { data, omissions } = await readGuestSnapshots(call, listing, guests);
  expect([...data.snapshots.keys()].map(({ id }) => id)).toEqual(readIds);
  expect(omissions).toHaveLength(omissionCount);
});
