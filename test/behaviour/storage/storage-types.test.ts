import { expect, test } from 'vitest';
import { judgeMigration } from '../../../src/models/placement/migration.ts';
import { parseStorageDefinitions } from '../../../src/pve/storage/read-storage.ts';
import { modelFrom, type SmallGuest } from '../../support/small-cluster.ts';

const VM: SmallGuest = { config: { scsi0: 'new:100/vm-100-disk-0.raw,size=8G' } };
const CONTAINER: SmallGuest = { type: 'lxc', config: { rootfs: 'new:100/vm-100-disk-0.raw,size=8G' } };
const SAVED_MEMORY: SmallGuest = { snapshots: { before: { vmstate: 'new:100/vm-100-state-before.raw' } } };

test.each<[string, string, string, SmallGuest]>([
  ['vm-vol', "a VM's disk", 'yes', VM],
  ['ct-vol', "a VM's disk", 'no', VM],
  ['vm-state', "a VM's disk", 'no', VM],
  ['ct-vol', 'a container', 'yes', CONTAINER],
  ['vm-vol', 'a container', 'no', CONTAINER],
  ['vm-state', 'saved memory', 'yes', SAVED_MEMORY],
  ['images', 'saved memory', 'yes', SAVED_MEMORY],
])('a storage for %s allows %s: %s', (content, _, verdict, guest) => {
  const model = modelFrom({ storages: [{ storage: 'new', type: 'nfs', shared: 1, content }], guests: { 100: guest } });
  expect(model.facts.inventory.guests.map((one) => judgeMigration(model, one).offline)).toEqual([verdict]);
});

test('the inventory names each kind of content once', () => {
  const { facts } = modelFrom({ storages: [{ storage: 'new', type: 'dir', content: 'vm-vol,vm-state,images,ct-vol' }] });
  expect(facts.inventory.storages.find(({ storage }) => storage === 'new')?.content).toEqual(['images', 'rootdir']);
});

test('an NVMe-oF storage is shared, and has its portals for a place', () => {
  const row = { storage: 'san', type: 'nvmeof', portals: '192.0.2.5,192.0.2.6', subsysnqn: 'nqn.2026-01.example:vms' };
  expect(parseStorageDefinitions([row])).toMatchObject([{ shared: true, place: '192.0.2.5,192.0.2.6:nqn.2026-01.example:vms' }]);
});
