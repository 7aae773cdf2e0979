/** What the tools say about space on ZFS, and about the replicas of a node that has died. */
import { vdev, zfsPool } from 'fake-proxmox/world/disk-shapes.ts';
import { expect, test } from 'vitest';
import { ApiError } from '../../../src/api/errors.ts';
import { askSmall } from '../../support/ask-small-cluster.ts';
import { GIB } from '../../support/small-cluster.ts';

const config = { scsi0: 'tank:vm-100-disk-0,size=8G' };
const replicated = (job = {}, n1 = {}) => ({ nodes: { n1, n2: {} }, guests: { 100: { config, replicas: { n2: job } } } });
const free = (node: string, gib: number, storage = 'tank') => ({
  [`/nodes/${node}/storage`]: [{ storage, active: 1, avail: gib * GIB }],
});

test.each([
  [{}, 7.9, false],
  [{}, 8.69, undefined],
  [{}, 11, true],
  [{ blocksize: '8k' }, 11, undefined],
  [{ type: 'lvmthin' }, 8.69, true],
])('on %j with %d GiB free, 8 GiB fit: %s', async (settings, gib, fits) => {
  const storages = [{ storage: 'vault', type: 'zfspool', pool: 'vault', content: 'images', ...settings }];
  const { structured } = await askSmall(
    { nodes: { n1: {} }, storages },
    'check_capacity',
    { disk: '8G' },
    free('n1', gib, 'vault'),
  );
  expect(structured['candidate_storages'].find(({ storage }) => storage === 'vault').fits).toBe(fits);
});

test.each([
  ['a tight target', { nodes: { n1: {}, n2: {} }, guests: { 100: { config } } }, free('n2', 8.5), 'risky'],
  ['no room for the snapshot', replicated(), free('n1', 0.01), 'risky'],
  ['room for the snapshot', replicated(), free('n1', 4), 'yes'],
])('a migration with %s', async (_, cluster, space, verdict) => {
  const { structured } = await askSmall(cluster, 'get_guest', { vmid: 100, sections: ['migration'] }, space);
  expect(structured).toMatchObject({ targets: [{ offline_migration: verdict }] });
});

test.each([
  ['raidz1-0', true],
  ['mirror-0', false],
])('the figures of %s include parity: %s', async (group, hasParity) => {
  const { row, detail } = zfsPool([vdev(group, {}, vdev('a'), vdev('b'))]);
  const pools = { '/nodes/n1/disks/zfs': [row], '/nodes/n1/disks/zfs/tank': detail };
  const { text } = await askSmall({}, 'list_node_disks', { node: 'n1' }, pools);
  expect(/parity.*padding/.test(text)).toBe(hasParity);
});

test.each([
  [{}, /^Replication is on schedule\. The replica is 1 min old/],
  [{ disable: 1 }, /^Replication of guest 100 is disabled/],
  [{ last_sync: 0, pid: 7 }, /first copy/],
  [
    { fail_count: 2, error: "cannot create snapshot 'tank/vm-100-disk-0@a': out of space" },
    /is failing\. The source, n1, has no room/,
  ],
])('the first line for a job with %j', async (job, line) => {
  expect((await askSmall(replicated(job), 'list_replication')).structured['summary']).toMatch(line);
});

test.each([
  ['list_replication', {}],
  ['get_node_status', { node: 'n1' }],
  ['get_guest', { vmid: 100 }],
])("%s leads to a dead node's replica", async (tool, args) => {
  for (const offline of [true, false]) {
    const { text } = await askSmall(
      replicated({}, { offline }),
      tool,
      args,
      offline ? { '/nodes/n1/status': new ApiError('timeout', 'No response.') } : {},
    );
    expect(/ssh n2 zfs list -t snapshot.*stays off.*man pvesr/s.test(text), text).toBe(offline);
  }
});

test("Proxmox's advice to delete a replica isn't passed on without the backup before it", async () => {
  const error = 'No common base snapshot on volume(s) tank:vm-100-disk-0\nPlease delete and re-create the job';
  const { text } = await askSmall(replicated({ fail_count: 2, error }), 'list_replication');
  expect(text).toMatch(/back it up; only then remove/);
  expect(text).not.toContain('re-create');
});

test('a degraded boot pool with data errors gets the steps for its disk first', async () => {
  const mirror = vdev('mirror-0', {}, vdev('a', { state: 'REMOVED' }), vdev('b'));
  const { text } = await askSmall(
    {},
    'list_node_disks',
    { node: 'n1', sections: ['zfs'] },
    {
      '/nodes/n1/disks/zfs': [{ name: 'rpool', health: 'DEGRADED' }],
      '/nodes/n1/disks/zfs/rpool': zfsPool([mirror], { state: 'DEGRADED', errors: '2 data errors' }).detail,
    },
  );
  expect(text).toMatch(/zpool online.*proxmox-boot-tool/);
});
