import { expect, test } from 'vitest';
import { backup, guest, H, job, judge } from '../../../test/support/backup-facts.ts';
import { stubCall } from '../../../test/support/stub-call.ts';
import { ApiError } from '../../api/errors.ts';
import { parseInventory } from '../../pve/inventory/parse-inventory.ts';
import { parseIncludedVolumes } from './job-volumes.ts';
import { readLeftOut, readLeftOutOfVms } from './read-left-out.ts';

const timeout = new ApiError('timeout', 'No answer.');

test.each([
  ['shows an excluded disk', [{ key: 'scsi0', value: 'tank:vm-100-disk-0,backup=0' }], 'incomplete'],
  ['shows none', [{ key: 'scsi0', value: 'tank:vm-100-disk-0' }], 'covered'],
  ['times out too', timeout, 'hidden'],
])("if a job's list of volumes times out, and the configuration %s", async (_, config, state) => {
  const call = stubCall((path) => (path.endsWith('/pending') ? config : timeout));
  const inventory = parseInventory([{ type: 'node', node: 'pve1', status: 'online' }]);
  const { data: leftOut } = await readLeftOut(call, inventory, [guest()], [job()], []);
  expect(judge({ backups: [backup(H)], leftOut }).state).toBe(state);
});

test('excluded volumes are grouped by guest, and invalid entries skipped', () => {
  const found = parseIncludedVolumes({
    children: [
      {
        id: '100',
        children: [
          { id: '100:scsi1', included: '0', reason: 'backup=no' },
          { id: '100:scsi0', included: 1 },
          { included: 0 },
          'junk',
        ],
      },
      { id: 200, children: [{ id: '200:mp1', included: 0 }] },
      { id: 201, leaf: 1 },
      { name: 'no id' },
      null,
    ],
  });
  expect([...found]).toMatchObject([
    [100, { volumes: [{ key: 'scsi1' }], loss: 'some' }],
    [200, { volumes: [{ key: 'mp1' }], loss: 'all' }],
  ]);
});

test('a backup with only an EFI disk and TPM state counts as having no disks', () => {
  const disks = (...children: unknown[]) => parseIncludedVolumes({ children: [{ id: 1000, children }] }).get(1000)?.loss;
  const out = { id: '1000:scsi0', included: 0, reason: 'backup=no' };
  expect(disks(out, { id: '1000:efidisk0', included: 1 }, { id: '1000:tpmstate0', included: 1 })).toBe('all');
  expect(disks(out, { id: '1000:scsi1', included: 1 })).toBe('some');
  expect(disks()).toBeUndefined();
});

test('rejects a response that is not a tree', () => {
  expect(() => parseIncludedVolumes(null)).toThrow('not a list');
  expect(() => parseIncludedVolumes({ children: 'x' })).toThrow('not a list');
});

test.each([
  ['no volume', []],
  ['only an EFI disk', ['efidisk0']],
  ['a disk', ['scsi0']],
])('a VM that boots from a stick is found although its job lists %s', async (_, keys) => {
  const children = keys.map((key) => ({ id: `100:${key}`, included: 1 }));
  const values = { boot: 'order=usb0', usb0: 'host=1-2' };
  const call = stubCall((path) =>
    path.endsWith('/pending')
      ? Object.entries(values).map(([key, value]) => ({ key, value }))
      : { children: [{ id: 100, type: 'qemu', children }] },
  );
  const inventory = parseInventory([{ type: 'node', node: 'pve1', status: 'online' }]);
  const guests = [guest(), guest({ vmid: 101 })];
  const { data: byJobs } = await readLeftOut(call, inventory, guests, [job()], []);
  const others = await readLeftOutOfVms(call, inventory, guests, guests);
  const leftOut = new Map([...byJobs, ...others.data]);
  expect(judge({ backups: [backup(H)], leftOut })).toMatchObject({ state: 'incomplete', leftOut: { bootDevice: 'usb0' } });
});
