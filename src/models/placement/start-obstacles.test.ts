import { expect, test } from 'vitest';
import { config, GIB, storage } from '../../../test/support/health-facts.ts';
import { parseInventory } from '../../pve/inventory/parse-inventory.ts';
import { parseStorageDefinitions } from '../../pve/storage/read-storage.ts';
import { describeStartObstacles, type StartFacts } from './start-obstacles.ts';

const inventory = parseInventory([
  { type: 'node', node: 'a', status: 'online', mem: 20 * GIB, maxmem: 32 * GIB, maxcpu: 8 },
  { type: 'qemu', vmid: 100, name: 'web', node: 'a', status: 'stopped', maxmem: 4 * GIB },
  { type: 'qemu', vmid: 101, node: 'a', status: 'running' },
]);
const [guest, other] = inventory.guests;
if (guest === undefined || other === undefined) throw new Error('two guests');
const own = config('qemu', { scsi0: 'nas:100/vm-100-disk-0.raw', sockets: 2, cores: 4 });
const { disks } = own;
const facts: StartFacts = {
  guest,
  node: inventory.nodes[0],
  config: own,
  missingVolumes: [],
  definitions: parseStorageDefinitions([{ storage: 'nas', type: 'nfs' }]),
  storages: [storage('nas', { nodes: ['a'] })],
  devicesInUse: [],
  failure: undefined,
};
const NOW = 1_700_000_000;

test.each<[string, Partial<StartFacts>, string | undefined]>([
  ['nothing prevents the guest from starting', {}, undefined],
  ['locked', { guest: { ...guest, lock: 'backup' } }, "it can't start: locked (backup)"],
  ['suspended to disk, so a start resumes it', { guest: { ...guest, lock: 'suspended' } }, undefined],
  [
    'in the HA error state',
    { guest: { ...guest, haState: 'error' } },
    "it can't start: HA keeps it in the error state until someone clears it",
  ],
  [
    'HA error after a failed start',
    { guest: { ...guest, haState: 'error' }, failure: { start: NOW - 7_200, why: 'got timeout' } },
    "it can't start: HA keeps it in the error state until someone clears it; its last start failed 2 h ago: got timeout",
  ],
  ['no such storage', { definitions: [] }, "it can't start: scsi0 is on nas, which is not defined"],
  ['storages hidden from the token', { definitions: undefined }, undefined],
  [
    'a storage that is not responding',
    { storages: [storage('nas', { nodes: ['a'], state: 'inactive' })] },
    "it can't start: scsi0 is on nas, which is not reachable",
  ],
  ['a missing disk', { missingVolumes: disks }, "it can't start: scsi0 nas:100/vm-100-disk-0.raw does not exist"],
  [
    'a device that another guest uses',
    { devicesInUse: [{ device: { key: 'hostpci0', device: '0000:01:00,pcie=1', mapping: undefined }, by: other }] },
    "it can't start: hostpci0 (0000:01:00) is in use by 101",
  ],
  [
    'more memory than installed',
    { guest: { ...guest, maxMem: 64 * GIB } },
    "it can't start: needs 64 GiB of memory but a has only 32 GiB",
  ],
  [
    'more memory than is free',
    { guest: { ...guest, maxMem: 16 * GIB } },
    'it may not start: it needs 16 GiB of memory but a has only 12 GiB free',
  ],
  [
    'memory that the ZFS cache gives back',
    { guest: { ...guest, maxMem: 16 * GIB }, zfsCaches: new Map([['a', 10 * GIB]]) },
    undefined,
  ],
  [
    'more CPUs than installed, though few are plugged in',
    { config: config('qemu', { sockets: 2, cores: 8, vcpus: 2 }) },
    "it can't start: needs 16 CPUs but a has only 8",
  ],
  ['a container takes memory as it needs it', { guest: { ...guest, type: 'lxc', maxMem: 64 * GIB } }, undefined],
  [
    'a file was missing at the last start, and nothing shows that it still is',
    { failure: { start: NOW - 7_200, why: 'Could not open: No such file' } },
    'its last start failed 2 h ago (Could not open: No such file)',
  ],
  [
    'the last start failed for a reason that may no longer apply',
    { failure: { start: NOW - 7_200, why: 'got timeout' } },
    'its last start failed 2 h ago: got timeout',
  ],
  [
    'several obstacles at once',
    { guest: { ...guest, lock: 'migrate' }, missingVolumes: disks },
    "it can't start: locked (migrate), scsi0 nas:100/vm-100-disk-0.raw does not exist",
  ],
])('%s', (_, change, expected) => {
  expect(describeStartObstacles({ ...facts, ...change }, NOW * 1000)).toBe(expected);
});

test('a device that is in use rules out a start only if no hook script can free it', () => {
  const devicesInUse = [{ device: { key: 'hostpci0', device: '01:00', mapping: undefined }, by: other }];
  const isRuledOut = (raw: Readonly<Record<string, string>>) =>
    describeStartObstacles({ ...facts, devicesInUse, config: config('qemu', raw) }, NOW)?.startsWith("it can't start");
  expect([isRuledOut({}), isRuledOut({ hookscript: 'nas:snippets/gpu.sh' })]).toEqual([true, false]);
});
