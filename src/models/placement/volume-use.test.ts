import { expect, test } from 'vitest';
import { config, definition, guest, replication } from '../../../test/support/health-facts.ts';
import { createVolumeJudge, type VolumeFacts } from './volume-use.ts';

const { disks } = config('qemu', { scsi0: 'tank:vm-100-disk-0', scsi1: 'tank:vm-900-disk-0', unused0: 'tank:vm-100-disk-1' });
const pool = { plugin: 'zfspool', place: 'tank' };
/** Guest 100 runs on n1, and the storage `alias` is defined on the same pool as `tank`. */
const usual: VolumeFacts = {
  guests: [guest(100)],
  seesAll: true,
  disks: new Map([[100, disks]]),
  replication: [],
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
  ['tank:vm-100-disk-0', 'n2', 'left-behind'],
  ['tank:vm-100-disk-0', 'n2', 'replica', { replication: [replication('100-0').job] }],
  ['tank:vm-100-disk-0', 'n3', 'left-behind', { replication: [replication('100-0').job] }],
  ['tank:vm-100-disk-0', 'n2', 'elsewhere', { replication: undefined }],
])('%s on %s is %s', (volid, node, kind, changed) => {
  const vmid = Number(/vm-(\d+)/.exec(volid)?.[1]);
  expect(createVolumeJudge({ ...usual, ...changed })({ volid, vmid, node }).kind).toBe(kind);
});
