import { expect, test } from 'vitest';
import { config, guest, NOW, node, task } from '../../../test/support/health-facts.ts';
import { leftDiskOf } from './guest-left-disk.ts';

const GONE = 'no such logical volume pve/vm-100-disk-1';
const NO_ZVOL = "timeout: no zvol device link for 'vm-100-disk-1' found after 300 sec";

function ran(type, on, ago, part = {}) {
  return task(type, { node: on, start: NOW - ago, end: NOW - ago + 5, ...part });
}

function found({
  status = GONE,
  earlier = [],
  storage = {},
  nodes = ['n1', 'n2'],
  state = 'stopped',
  obstacles = [],
  on = 'n1',
  last = {},
  cause = undefined,
}) {
  const failed = ran('qmstart', on, 60, { state: 'failed', status, ...last });
  const left = leftDiskOf({
    guest: guest(100, { node: 'n1', status: state }),
    inventory: {
      nodes: nodes.map((name) => node(name)),
      storages: [{ node: 'n1', storage: 'lvm', shared: false, status: 'available', ...storage }],
    },
    dossier: {
      config: config('qemu', { scsi0: 'lvm:vm-100-disk-0', scsi1: 'lvm:vm-100-disk-1', ide2: 'lvm:iso/a.iso,media=cdrom' }),
      tasks: [failed, ...earlier],
    },
    open: [failed],
    causes: new Map(cause === undefined ? [] : [[failed.upid, cause]]),
    obstacles,
  });
  return left && [left.disk.key, left.cameFrom];
}

const ON_N2 = ran('qmstart', 'n2', 9000);

test.each([
  ['it last ran on another node', { earlier: [ON_N2] }, ['scsi1', 'n2']],
  ['its tasks show no other node', {}, ['scsi1', undefined]],
  ['it has run here since', { earlier: [ran('qmstart', 'n1', 600), ON_N2] }, undefined],
  ['it has been stopped here since', { earlier: [ran('qmstop', 'n1', 600), ON_N2] }, ['scsi1', undefined]],
  ['it ran here before it ran on another node', { earlier: [ON_N2, ran('qmstart', 'n1', 20_000)] }, ['scsi1', 'n2']],
  ['it was last stopped on another node', { earlier: [ran('qmstop', 'n2', 600), ran('qmstart', 'n1', 9000)] }, ['scsi1', 'n2']],
  [
    'it has migrated since it ran here',
    { earlier: [ran('qmigrate', 'n1', 600), ran('qmstart', 'n1', 9000)] },
    ['scsi1', undefined],
  ],
  ['an earlier migration took it to that node', { earlier: [ON_N2, ran('qmigrate', 'n3', 20_000)] }, ['scsi1', 'n2']],
  ['a migration back was aborted', { earlier: [ran('qmigrate', 'n1', 600, { state: 'failed' }), ON_N2] }, ['scsi1', 'n2']],
  [
    'a migration brought it, but ended with problems',
    { earlier: [ran('qmigrate', 'n2', 600, { state: 'failed', status: 'migration problems' }), ON_N2] },
    ['scsi1', undefined],
  ],
  ['only the log names the volume', { status: 'exit code 1', cause: GONE }, ['scsi1', undefined]],
  ['a migration brought it', { earlier: [ran('qmigrate', 'n2', 600), ON_N2] }, ['scsi1', undefined]],
  [
    'a migration that failed had started it on another node',
    { earlier: [ran('qmstart', 'n2', 598), ran('qmigrate', 'n1', 600, { state: 'failed' })] },
    ['scsi1', undefined],
  ],
  ['another node only passed on a request to HA', { earlier: [ran('hastart', 'n2', 70)] }, ['scsi1', undefined]],
  ['its storage does not list it', { status: 'x', obstacles: [{ kind: 'volume', key: 'scsi1' }] }, ['scsi1', undefined]],
  ['it waited for a zvol after a move', { status: NO_ZVOL, earlier: [ON_N2] }, ['scsi1', 'n2']],
  ['it waited for a zvol without a move', { status: NO_ZVOL }, undefined],
  ['the error is about another volume', { status: `${GONE}0`, earlier: [ON_N2] }, undefined],
  ['an image is missing', { status: "volume 'lvm:iso/a.iso' does not exist" }, undefined],
  ['the storage is shared', { storage: { shared: true } }, undefined],
  ['only another node has the storage', { storage: { node: 'n2' } }, undefined],
  ['only another storage is local', { storage: { storage: 'tank' } }, undefined],
  ['the obstacle is not a missing volume', { status: 'x', obstacles: [{ kind: 'storage', key: 'scsi0' }] }, undefined],
  ['it was a backup that failed', { last: { type: 'vzdump' } }, undefined],
  ['the start has not ended', { last: { state: 'running' }, earlier: [ON_N2] }, undefined],
  ['the storage is down', { storage: { status: 'unknown' } }, undefined],
  ['the start failed on another node', { on: 'n2' }, undefined],
  ['there is one node', { nodes: ['n1'] }, undefined],
  ['it runs', { state: 'running' }, undefined],
])('a disk that a guest lacks, if %s', (_, situation, expected) => {
  expect(found(situation)).toEqual(expected);
});
