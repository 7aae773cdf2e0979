import { expect, test } from 'vitest';
import { askSmall } from '../../../test/support/ask-small-cluster.ts';
import { ApiError } from '../../api/errors.ts';

const STAYS = { config: { onboot: 1, usb0: 'host=1-2' } };
const running = (type: string, node = 'n1') => ({
  '/cluster/tasks': [
    { upid: `UPID:${node}:00000A00:0000B000:6B000000:${type}:100:root@pam:`, node, type, id: '100', starttime: 0x6b000000 },
  ],
});

async function planOf(cluster, responses = {}, sections = []) {
  return (await askSmall(cluster, 'get_node_status', { node: 'n1', sections: ['reboot', ...sections] }, responses)).structured;
}

test.each([
  ['without guests', {}, {}, 'yes', true],
  ['whose guest has to stop with it', { guests: { 100: STAYS } }, {}, 'yes', true],
  ['with an open console', { guests: { 100: STAYS } }, running('vncproxy'), 'yes', true],
  ['whose guest can still migrate', { guests: { 100: { config: { onboot: 1 } } } }, {}, 'yes', false],
  ['that runs a backup', { guests: { 100: STAYS } }, running('vzdump'), 'yes', false],
  ['that runs an import', {}, running('qmcreate'), 'unknown', false],
  ['that a migration may be heading for', {}, running('qmigrate', 'n2'), 'unknown', false],
  ['whose guest HA has frozen', { guests: { 100: { ha: 'freeze' } } }, {}, 'yes', false],
  ['whose guest HA has frozen, as it is disarmed', { guests: { 100: { ha: 'freeze' } }, armed: 'disarmed' }, {}, 'yes', true],
  ['whose HA has no master', { guests: { 100: { ha: 'started' } }, master: 'old timestamp - dead?' }, {}, 'yes', false],
  ['whose HA guest has to stop with it', { guests: { 100: { ...STAYS, ha: 'started' } } }, {}, 'yes', true],
  ["whose guest's state is unknown", { guests: { 100: { ...STAYS, status: 'unknown' } } }, {}, 'yes', false],
  ['whose vote is needed', { nodes: { n1: {}, n2: {} } }, {}, 'no', false],
])('a node %s', async (_, cluster, responses, safe, ready) => {
  expect((await planOf(cluster, responses)).reboot).toMatchObject({ safe, ready });
});

test("a node isn't ready while any part of the answer is missing", async () => {
  const plan = await planOf({}, { '/nodes/n1/dns': new ApiError('upstream', 'broken') }, ['dns']);
  expect([plan.reboot.safe, plan.unexpected_gaps.length, plan.reboot.ready]).toEqual(['yes', 1, false]);
});

test("a node that is out of the cluster isn't ready", async () => {
  const nodes = { n2: {}, n3: {}, n4: {}, n1: { offline: true } };
  expect((await planOf({ nodes })).reboot).toMatchObject({ safe: 'unknown', ready: false });
});

test.each([
  ['qmrollback', 'rollback', 'unknown'],
  ['qmdelsnapshot', 'snapshot-delete', 'unknown'],
  ['vncproxy', 'rollback', 'no'],
  ['qmmove', 'rollback', 'no'],
])('during %s, a guest with the lock %s makes the verdict %s', async (type, lock, safe) => {
  const guests = { 100: { lock, config: { onboot: 1 } } };
  expect((await planOf({ guests }, running(type))).reboot.safe).toBe(safe);
});

const onTank = (vmid, more = {}) => ({ config: { onboot: 1, scsi0: `tank:vm-${vmid}-disk-0,size=64G`, ...more } });
const CONTAINER = { type: 'lxc', config: { onboot: 1, rootfs: 'tank:subvol-101-disk-0,size=8G' } };
const HA_MIGRATES = { options: { ha: 'shutdown_policy=migrate' } };
const REPLICAS = { replicas: { n2: {}, n3: {} } };

test.each([
  ['shared disks', { guests: { 100: { config: { onboot: 1 } } } }, undefined, []],
  ['a local disk', { guests: { 100: onTank(100) } }, '100 (g100) copies up to 64 GiB', ['flag']],
  [
    'a container too',
    { guests: { 100: onTank(100), 101: CONTAINER } },
    '100 (g100) and 101 (g101) copies up to 72 GiB',
    ['down', 'flag'],
  ],
  ['only a container', { guests: { 101: CONTAINER } }, '101 (g101) copies up to 8 GiB', ['down']],
  ['a replicated disk', { guests: { 100: { ...onTank(100), ...REPLICAS } } }, undefined, ['flag']],
  [
    'a disk that replication leaves out',
    { guests: { 100: { ...onTank(100, { scsi1: 'tank:vm-100-disk-1,size=5G,replicate=0' }), ...REPLICAS } } },
    '100 (g100) copies up to 5 GiB',
    ['flag'],
  ],
  [
    'an unused disk',
    { guests: { 100: onTank(100, { unused0: 'tank:vm-100-disk-1' }) } },
    '100 (g100) copies up to 64 GiB',
    ['unknown', 'flag'],
  ],
  [
    'only a cloud-init drive',
    { guests: { 100: { config: { onboot: 1, ide2: 'tank:vm-100-cloudinit,media=cdrom' } } } },
    undefined,
    [],
  ],
  [
    'a VM that HA moves',
    { ...HA_MIGRATES, guests: { 100: { ...onTank(100), ha: 'started' } } },
    '100 (g100) copies up to 64 GiB',
    [],
  ],
  [
    'a VM that HA restarts elsewhere',
    { options: { ha: 'shutdown_policy=failover' }, guests: { 100: { config: { unused0: 'lvm:vm-100-disk-1' }, ha: 'started' } } },
    undefined,
    [],
  ],
  [
    'a container without a quota',
    { guests: { 100: onTank(100), 101: { type: 'lxc', config: { onboot: 1, rootfs: 'tank:subvol-101-disk-0,size=0T' } } } },
    '100 (g100) and 101 (g101) copies up to 64 GiB',
    ['unknown', 'down', 'flag'],
  ],
  [
    'only an unused disk',
    { guests: { 100: { config: { onboot: 1, unused0: 'tank:vm-100-disk-1' } } } },
    undefined,
    ['unknown', 'flag'],
  ],
  [
    'a container that HA moves',
    { ...HA_MIGRATES, guests: { 101: { ...CONTAINER, ha: 'started' } } },
    '101 (g101) copies up to 8 GiB',
    ['down'],
  ],
  ['a VM that has to stay', { guests: { 100: onTank(100, STAYS.config) } }, undefined, []],
])('what the migrations copy, with %s', async (_, cluster, copies, remarks) => {
  const { text } = await askSmall(cluster, 'get_node_status', { node: 'n1', sections: ['reboot'] });
  const patterns = { unknown: /unknown size/, down: /down until its disks/, flag: /--with-local-disks/ };
  expect(/Migrating (.* GiB) of local disks/.exec(text)?.[1]).toBe(copies);
  expect(Object.keys(patterns).filter((name) => patterns[name].test(text))).toEqual(remarks);
});

test.each(['/cluster/tasks', '/nodes/n1/tasks'])('a failed read of %s leaves the verdict open', async (path) => {
  const plan = await planOf({ guests: { 100: STAYS } }, { [path]: new ApiError('upstream', 'broken') });
  expect(plan.reboot.safe).toBe('unknown');
});
