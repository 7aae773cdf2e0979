/** The states that a ZFS pool's findings can be in, each with its advice. */

import type { Change, StateAdvice } from '../../findings/finding.ts';
import { stoppedPoolAdvice } from '../../findings/zfs-advice.ts';
import type { ZfsDevice, ZfsPool } from '../../pve/nodes/read-zfs.ts';
import { expansionOf, isExpendable, judgePool } from './zfs-health.ts';

const RESUME: Change = {
  steps: ['ssh <node> zpool clear <name>'],
  risk: 'This resumes the pending writes and resets the error counts. It works only once the disks are back; if it hangs, reboot the node',
};

const REDUCED = 'redundancy is reduced or lost: the next disk failure may destroy data';

const RESILVERING: StateAdvice = {
  why: REDUCED,
  remark: 'make sure that your backups are current, and let the resilver finish before you remove any disk',
};

const EXPENDABLE: StateAdvice = {
  why: 'the pool keeps its data without this log, cache or spare device, but may be slower or less protected',
  remark: 'check that device and its cable; if it is dead, replace it or remove it from the pool',
};

const LOST: StateAdvice = {
  why: REDUCED,
  remark: 'make sure that your backups are current, then reconnect or replace the failed disk',
};

/** By the state of a disk that holds data. With several, the first row that fits decides. */
const BY_DISK_STATE: readonly (readonly [string, StateAdvice])[] = [
  ['FAULTED', LOST],
  ['UNAVAIL', LOST],
  ['REMOVED', LOST],
  ['OFFLINE', { why: REDUCED, remark: 'the disk was taken offline: bring it back online, or finish replacing it' }],
  [
    'DEGRADED',
    {
      why: 'a disk has had too many errors, but is still in use and may hold the only good copy of some data',
      remark:
        'make sure that your backups are current, and check the cables and memory; if you replace the disk, leave it connected until the resilver has finished',
    },
  ],
];

/** For a pool that isn't ONLINE. Empty if its devices don't show what is wrong. */
export function unhealthyPoolAdvice(pool: ZfsPool): StateAdvice {
  const stopped = stoppedPoolAdvice(pool.health);
  if (stopped !== undefined) return { ...stopped, change: pool.health === 'FAULTED' ? undefined : RESUME };
  const { resilvering, faults } = judgePool(pool);
  if (resilvering) return RESILVERING;
  const disks = faults.filter(({ children }) => children.length === 0);
  const withData = disks.filter((disk) => !isExpendable(pool, disk));
  if (disks.length > 0 && disks.length === faults.length && withData.length === 0) return EXPENDABLE;
  return BY_DISK_STATE.find(([wanted]) => withData.some(({ state }) => state === wanted))?.[1] ?? {};
}

/** For a device with faults in a pool that is ONLINE. Empty for a data disk, which the check's own advice is about. */
export function deviceAdvice(pool: ZfsPool, device: ZfsDevice): StateAdvice {
  if (judgePool(pool).resilvering) return { remark: RESILVERING.remark };
  if (device.state === 'INUSE')
    return {
      why: "it stands in for another disk, and can't replace a further one",
      remark: 'check the disk that it stands in for, then detach one of the two',
    };
  if (device.children.length > 0)
    return {
      why: "ZFS can't tell which disk returned the bad data; the memory or the controller may be at fault",
      remark: 'scrub the pool, and check the memory, the controller and the cables before you replace any disk',
    };
  return isExpendable(pool, device) ? EXPENDABLE : {};
}

/** For a pool that is filling up. An expansion adds its space only when it has finished. */
export function fullPoolAdvice(pool: ZfsPool): StateAdvice {
  const remarks = {
    running: 'its expansion adds space only when it has finished; until then, delete snapshots and disks that you no longer need',
    paused: "its expansion adds no space until the resilver has finished or the disks' errors are cleared, so see to those first",
  };
  const expansion = expansionOf(pool);
  return expansion === undefined ? {} : { remark: remarks[expansion] };
}
