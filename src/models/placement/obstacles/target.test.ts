import { expect, test } from 'vitest';
import { askSmall } from '../../../../test/support/ask-small-cluster.ts';
import { GIB } from '../../../../test/support/small-cluster.ts';
import { ApiError } from '../../../api/errors.ts';

async function moveToN2(cluster, further) {
  const { structured } = await askSmall(cluster, 'get_guest', { vmid: 100, sections: ['migration'] }, further);
  return structured.targets.find(({ node }) => node === 'n2');
}

const card = (id: string, device = '0x2684') => [{ id, vendor: '0x10de', device, class: '0x030000' }];

test.each([
  ['matches', card('0000:01:00.0'), 'yes'],
  ['names an empty slot', card('0000:02:00.0'), 'no'],
  ['names another card', card('0000:01:00.0', '0x1111'), 'no'],
  ["can't be compared", new ApiError('timeout', 'No response'), 'unknown'],
])('a target whose PCI mapping %s', async (_, devices, verdict) => {
  const map = ['n1', 'n2', 'n3'].map((node) => `node=${node},path=0000:01:00.0,id=10de:2684`);
  const cluster = { guests: { 100: { config: { hostpci0: 'mapping=gpu' } } }, mappings: { pci: [{ id: 'gpu', map }] } };
  expect(await moveToN2(cluster, { '/nodes/n2/hardware/pci': devices })).toMatchObject({ offline_migration: verdict });
});

test.each([
  [{ local: 3_000, lvm: 3_000, tank: 100 }, 'yes', ['local', 'lvm']],
  [{ local: 100, lvm: 3_000, tank: 100 }, 'yes', ['lvm']],
  [{ local: 100, lvm: 668, tank: 100 }, 'risky', undefined],
])('with %j GiB free, a move of 2 TiB from a storage that the target lacks is %s', async (free, verdict, offered) => {
  const big = { storage: 'big', type: 'lvmthin', vgname: 'big', thinpool: 'data', content: 'images', nodes: 'n1' };
  const cluster = { guests: { 100: { config: { scsi0: 'big:vm-100-disk-0,size=2T' } } }, storages: [big] };
  const rows = Object.entries({ ...free, nas: 100 }).map(([storage, avail]) => ({ storage, active: 1, avail: avail * GIB }));
  const target = await moveToN2(cluster, { '/nodes/n2/storage': rows });
  expect(target.live_migration).toBe(verdict);
  expect(/target storage: ([\w, ]+)/.exec(JSON.stringify(target))?.[1].split(', ')).toEqual(offered);
});

test('a disk that goes to the storage of its own name leaves less room for the others', async () => {
  const big = { storage: 'big', type: 'lvmthin', vgname: 'big', thinpool: 'data', content: 'images', nodes: 'n1' };
  const config = { scsi0: 'big:vm-100-disk-0,size=400G', scsi1: 'lvm:vm-100-disk-1,size=400G' };
  const rows = ['lvm', 'local', 'tank', 'nas'].map((storage, at) => ({ storage, active: 1, avail: (at ? 100 : 668) * GIB }));
  const target = await moveToN2({ guests: { 100: { config } }, storages: [big] }, { '/nodes/n2/storage': rows });
  expect(target.live_migration).toBe('risky');
});
