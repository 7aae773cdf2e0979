import { expect, test } from 'vitest';
import { askSmall } from '../../support/ask-small-cluster.ts';
import { askCeph, type CephCluster, DOWN_AND_OUT } from '../../support/ceph-cluster.ts';

const DAMAGED = {
  PG_DAMAGED: ['Possible data damage: 1 pg inconsistent', 'pg 1.2 is active+clean+inconsistent, acting [0,2,4]'],
};
const DRAINED = { in: 0, pgs: 0 };
const DRAINING = { in: 0, pgs: 24 };
const ARGS = { node: 'n2', sections: ['reboot'] };
const VOTES = { '/cluster/config/nodes': ['n1', 'n2', 'n3'].map((name) => ({ name, node: name, quorum_votes: 1 })) };
const plan = async (cluster: CephCluster) => (await askCeph({ ...cluster, responses: VOTES }, 'get_node_status', ARGS)).answer;

test.each<[string, CephCluster, string]>([
  ['nothing wrong', {}, 'yes'],
  ['an old crash', { checks: { RECENT_CRASH: ['1 daemons have recently crashed'] } }, 'yes'],
  ['an inconsistent PG', { checks: DAMAGED }, 'no'],
  ['damage that is muted', { checks: DAMAGED, muted: true }, 'no'],
  ['scrub errors', { checks: { OSD_SCRUB_ERRORS: ['1 scrub errors'] } }, 'no'],
  ['unfound objects', { checks: { OBJECT_UNFOUND: ['1/900 objects unfound'] } }, 'no'],
  ['PGs that still recover from the last reboot', { groups: { 'active+recovery_wait+degraded': 9 } }, 'unknown'],
  ['a stale PG', { groups: { 'stale+active+clean': 1 } }, 'no'],
  ['PGs in an unknown state', { groups: { unknown: 9 } }, 'no'],
  ['a rebalance', { groups: { 'active+remapped+backfilling': 9 } }, 'yes'],
  ['an incomplete PG', { groups: { incomplete: 1 } }, 'no'],
  ['damage, on a node whose OSDs are empty', { checks: DAMAGED, osds: { 2: DRAINED, 3: DOWN_AND_OUT } }, 'yes'],
  ['damage, on a node whose OSD is still draining', { checks: DAMAGED, osds: { 2: DRAINING, 3: DRAINED } }, 'no'],
  ['a draining OSD that has one of the last two copies', { osds: { 0: { status: 'down' }, 2: DRAINING, 3: DRAINED } }, 'no'],
])('Ceph with %s', async (_, cluster, safe) => {
  expect(await plan(cluster)).toMatchObject({ reboot: { safe } });
});

test('setting noout and unsetting it are part of a yes', async () => {
  expect((await plan({}))['summary']).toMatch(
    /^You can reboot n2\. First run `ceph osd set noout`.*After the reboot, run `ceph osd unset noout`/s,
  );
});

test.each([
  ['ONLINE', 'No known data errors', 'yes', undefined],
  ['ONLINE', "2 data errors, use '-v' for a list", 'unknown', [{ id: 'PVE-D09' }]],
  ['DEGRADED', 'No known data errors', 'unknown', [{ id: 'PVE-D03' }]],
])('a ZFS pool that is %s with "%s": %s', async (state, errors, safe, findings) => {
  const { structured } = await askSmall({}, 'get_node_status', ARGS, {
    '/nodes/n2/disks/zfs': [{ name: 'tank', health: state }],
    '/nodes/n2/disks/zfs/tank': { name: 'tank', state, errors, children: [] },
  });
  expect([structured?.['reboot'], structured?.['reboot_findings']]).toMatchObject([{ safe }, findings]);
});
