import { expect, test } from 'vitest';
import { stubCall } from '../../../test/support/stub-call.ts';
import { ApiError } from '../../api/errors.ts';
import { parseInventory } from '../inventory/parse-inventory.ts';
import { readGuestVolumes } from './read-guest-volumes.ts';

const storage = (name: string, node: string, shared: 0 | 1, content: string) => ({
  type: 'storage',
  storage: name,
  node,
  shared,
  content,
  status: 'available',
});
const inventory = parseInventory([
  ...['a', 'b'].map((node) => ({ type: 'node', node, status: 'online' })),
  ...['a', 'b'].map((node) => storage('local', node, 0, 'images,rootdir')),
  ...['a', 'b'].map((node) => storage('nas', node, 1, 'images,iso')),
  storage('broken', 'a', 0, 'images'),
]);
const rows = (...volids: string[]) => volids.map((volid) => ({ volid, content: 'images' }));
const read = (rights: Readonly<Record<string, 1>>) => {
  const asked: string[] = [];
  const call = stubCall((path, params, query) => {
    if (path === '/access/permissions') return { '/': rights, '/vms': rights, '/access': rights };
    if (path.startsWith('/access/')) return [];
    const where = `${params['storage']} on ${params['node']}: ${query['content']}`;
    asked.push(where);
    if (where.startsWith('broken')) return new ApiError('upstream', 'no such pool');
    if (where === 'local on a: images') return rows('local:vm-100-disk-0', 'local:base-9-disk-0/vm-101-disk-0');
    return where.startsWith('nas') ? rows('nas:100/vm-100-disk-1.qcow2') : [];
  });
  return readGuestVolumes(call, inventory).then(({ data, problems, hidden }) => ({ data, problems, hidden, asked }));
};

test('reports whether a volume exists, is missing, or could not be checked', async () => {
  const { data, problems, asked } = await read({ 'VM.Config.Disk': 1, 'Sys.Audit': 1 });
  const guest = { vmid: 100, node: 'a', type: 'qemu' as const };
  expect(data?.has('local:vm-100-disk-0', guest)).toBe(true);
  expect(data?.has('local:base-9-disk-0/vm-101-disk-0', guest)).toBe(true);
  expect(data?.has('nas:100/vm-100-disk-1.qcow2', { ...guest, node: 'b' })).toBe(true);
  expect(data?.has('local:vm-100-disk-0', { ...guest, node: 'b' })).toBe(false);
  expect(data?.has('local:vm-100-disk-0', { ...guest, type: 'lxc' })).toBe(false);
  // A volume that is named after no container is listed among those of VMs, whoever mounts it.
  expect(data?.has('local:vm-100-disk-0', { ...guest, vmid: 200, type: 'lxc' })).toBe(true);
  expect(data?.has('broken:vm-100-disk-0', guest)).toBeUndefined();
  expect(data?.has('elsewhere:vm-100-disk-0', guest)).toBeUndefined();
  expect(data?.of(100)).toEqual([
    { storage: 'local', node: 'a' },
    { storage: 'nas', node: undefined },
  ]);
  expect(data?.of(102)).toEqual([]);
  expect(problems).toHaveLength(1);
  // A shared storage is queried only once, and only for the content type it can hold.
  expect(asked.filter((where) => where.startsWith('nas'))).toHaveLength(1);
});

test('without VM.Config.Disk, no storage is queried and volumes are reported as hidden', async () => {
  expect(await read({ 'Sys.Audit': 1 })).toMatchObject({ data: undefined, asked: [], hidden: [{ privilege: 'VM.Config.Disk' }] });
});
