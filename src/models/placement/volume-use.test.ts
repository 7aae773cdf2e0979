import { expect, test } from 'vitest';
import { config, definition, guest, replication } from '../../../test/support/health-facts.ts';
import { referencesIn } from './volume-references.ts';
import { createVolumeJudge, type VolumeFacts } from './volume-use.ts';

const named = (raw) => referencesIn(config('qemu', raw));
const own = named({ scsi0: 'tank:vm-100-disk-0', scsi1: 'tank:vm-900-disk-0', unused0: 'tank:vm-100-disk-1' });
const pool = { plugin: 'zfspool', place: 'tank', shared: false };
/** Guest 100 runs on n1, and the storage `alias` is defined on the same pool as `tank`. */
const usual: VolumeFacts = {
  guests: [guest(100)],
  seesAll: true,
  references: new Map([[100, own]]),
  volumes: [],
  replication: [],
  running: [],
  definitions: [definition('tank', pool), definition('alias', pool), definition('other', { ...pool, place: 'other' })],
};

test.each<[string, string, string, Partial<VolumeFacts>?]>([
  ['tank:vm-100-disk-0', 'n1', 'attached'],
  ['alias:vm-100-disk-0', 'n1', 'attached'],
  ['tank:base-7-disk-0/vm-100-disk-0', 'n1', 'attached'],
  ['tank:vm-900-disk-0', 'n1', 'attached'],
  ['tank:vm-100-disk-1', 'n1', 'detached'],
  ['other:vm-100-disk-0', 'n1', 'unlisted'],
  ['tank:vm-555-disk-0', 'n1', 'no-guest'],
  ['tank:vm-555-disk-0', 'n1', 'unknown', { seesAll: false }],
  ['tank:vm-555-state-before', 'n1', 'unknown'],
  ['tank:vm-555-disk-0', 'n1', 'unknown', { guests: [guest(100), guest(101)] }],
  ['tank:vm-555-disk-0', 'n2', 'no-guest', { guests: [guest(100), guest(101)] }],
  ['tank:vm-100-disk-5', 'n1', 'unknown', { guests: [guest(100, { lock: 'disk' })] }],
  ['tank:vm-100-disk-5', 'n1', 'unknown', { guests: [guest(100, { template: true })] }],
  ['tank:vm-100-disk-0', 'n2', 'elsewhere', { guests: [guest(100, { lock: 'migrate' })] }],
  ['tank:vm-100-disk-5', 'n1', 'unknown', { running: [{ type: 'qmmove', id: '100' }] }],
  [
    'tank:vm-100-disk-5',
    'n1',
    'unlisted',
    {
      running: [
        { type: 'qmmove', id: '101' },
        { type: 'vncproxy', id: '100' },
      ],
    },
  ],
  ['tank:vm-100-disk-5', 'n1', 'unknown', { running: undefined }],
  [
    'other:100/vm-100-disk-0.raw',
    'n1',
    'unknown',
    { references: new Map([[100, named({ scsi0: 'tank:100/vm-100-disk-0.raw' })]]) },
  ],
  [
    'other:100/vm-100-disk-0.raw',
    'n1',
    'unlisted',
    { references: new Map([[100, named({ unused0: 'tank:100/vm-100-disk-0.raw' })]]) },
  ],
  ['tank:vm-100-disk-0', 'n2', 'left-behind'],
  ['tank:vm-100-disk-0', 'n2', 'replica', { replication: [replication('100-0').job] }],
  ['tank:vm-100-disk-0', 'n3', 'left-behind', { replication: [replication('100-0').job] }],
  ['tank:vm-100-disk-0', 'n2', 'elsewhere', { replication: undefined }],
])('%s on %s is %s', (volid, node, kind, changed) => {
  const vmid = Number(/vm-(\d+)/.exec(volid)?.[1]);
  expect(createVolumeJudge({ ...usual, ...changed })({ volid, vmid, node }).kind).toBe(kind);
});

test.each([
  ['vm-555-disk-0', { scsi0: '/dev/zvol/tank/vm-555-disk-0' }, 'path'],
  ['vm-555-disk-0', { scsi0: '/dev/mapper/pve-vm--555--disk--0' }, 'path'],
  ['vm-555-disk-0', { args: '-drive file=/dev/zvol/tank/vm-555-disk-0,if=none' }, 'path'],
  ['subvol-555-disk-0', { lxc: [['lxc.mount.entry', '/tank/subvol-555-disk-0/media mnt none bind']] }, 'path'],
  ['vm-555-disk-1', { scsi0: '/dev/zvol/tank/vm-555-disk-10' }, 'no-guest'],
  ['base-555-disk-0', { scsi0: 'tank:base-555-disk-0/vm-100-disk-0' }, 'base'],
  ['base-555-disk-1', { scsi0: 'tank:base-555-disk-0/vm-100-disk-0' }, 'no-guest'],
])('%s, with a guest that has %j, is %s', (name, raw, kind) => {
  const useOf = createVolumeJudge({ ...usual, references: new Map([[100, named(raw)]]) });
  expect(useOf({ volid: `tank:${name}`, vmid: 555, node: 'n1' }).kind).toBe(kind);
});

test('a disk is attached, although a guest with a lower VMID has it as an unused one', () => {
  const references = new Map([...usual.references, [101, named({ scsi0: 'tank:vm-100-disk-1' })]]);
  const useOf = createVolumeJudge({ ...usual, guests: [guest(100), guest(101)], references });
  expect(useOf({ volid: 'tank:vm-100-disk-1', vmid: 100, node: 'n1' })).toMatchObject({
    kind: 'attached',
    users: [{ vmid: 101 }],
  });
});
