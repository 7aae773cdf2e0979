/** What a fault in the journal is called in an alarm, and what to do about it. */

import type { StateAdvice } from '../../findings/finding.ts';
import { FAULTS, type FaultKind } from '../../logs/faults.ts';
import type { StateKind } from '../../logs/state-lines.ts';
import { capitalise } from '../../util/words/capitalise.ts';

const SEE_ARRAYS = 'ssh <node> cat /proc/mdstat';
const SEE_ALL_LINES = 'ssh <node> journalctl --since yesterday --no-pager';
const SEE_MOUNTS = 'ssh <node> findmnt --real';
const SEE_VOLUMES = 'ssh <node> lvs -a';

const CHECK_FILE_SYSTEM =
  "rule out a failing disk or a full pool under it, copy what has no backup, then unmount it and check the file system; for btrfs, don't use the check's repair option";

const READ_ONLY: StateAdvice = {
  happened: 'File system is read-only',
  why: 'it takes no writes until it is mounted again; unmount it and check the file system first',
  remark: CHECK_FILE_SYSTEM,
  command: SEE_MOUNTS,
};

export const DISK_GONE: StateAdvice = {
  happened: 'Disk of a mounted file system is gone',
  why: 'the mount stays and its storage looks active, but reads and writes fail',
  remark: 'stop what uses it and unmount it, then reconnect the disk, check the file system and mount it again',
  command: SEE_MOUNTS,
};

export const BEING_REBUILT: StateAdvice = {
  remark: 'make sure that your backups are current, and leave all members of the array in place until its rebuild has finished',
};

/**
 * Overrides an array's advice for LVM's RAID volumes: /proc/mdstat doesn't list them, and no line says which one is
 * affected.
 */
export const LVM_RAID_ADVICE: StateAdvice = { command: SEE_VOLUMES, stopsWrites: undefined };

/** The node doesn't list a container's mounts. The links in /dev/mapper have the volumes' names, and point to their numbers. */
export const CONTAINER_VOLUME_ADVICE: StateAdvice = { command: `ssh <node> ls -l /dev/mapper; ${SEE_MOUNTS}` };

/** The advice for each lasting state of a device. `is` is the state's word in the evidence, as in `degraded for 12 min`. */
export const ADVICE_BY_STATE: Readonly<Record<StateKind, StateAdvice & { readonly is: string }>> = {
  'raid-degraded': {
    is: 'degraded',
    happened: 'RAID array is degraded',
    why: 'it lacks a member until one is added and rebuilt, and another failure may destroy its data',
    remark:
      'make sure that your backups are current, then add the missing member back to the array if it is sound, or add a new disk, with a boot loader if the node boots from the array; leave the working members in place',
    command: SEE_ARRAYS,
  },
  'raid-failed': {
    is: 'failed',
    happened: 'RAID array has failed',
    why: 'it has too few members to work, and the disks that dropped out hold data that has no other copy in it',
    remark:
      "reconnect the disks that dropped out and assemble the array again; don't replace or wipe one, or create the array anew",
    command: SEE_ARRAYS,
    stopsWrites: 'all',
  },
  'missing-member': {
    is: 'degraded',
    happened: 'Btrfs file system is degraded',
    why: 'a member is missing or loses writes, so the others may hold the only copy; the file system may be called after a sound one',
    remark:
      'make sure that your backups are current and see which member is missing or has errors; reconnect it and scrub, or replace only that one if the profile is redundant',
    command: 'ssh <node> btrfs filesystem show',
  },
  'read-only': { is: 'read-only', ...READ_ONLY, stopsWrites: 'all' },
  unreadable: { is: 'unreadable', ...DISK_GONE, stopsWrites: 'all' },
  'pool-read-only': {
    is: 'read-only',
    happened: 'Thin pool is read-only',
    why: 'its metadata is full or could not be written, so writes that need new space fail',
    remark:
      "if its metadata is full, extend that and delete nothing, and otherwise check the disk under it; repair the pool only if it still needs a check or won't activate",
    command: SEE_VOLUMES,
    stopsWrites: 'all',
  },
  'pool-failed': {
    is: 'failed',
    happened: 'Thin pool has failed',
    why: "its metadata can't be read or written, so all I/O to its volumes fails, however much space is free",
    remark:
      "check the disk under it first, then stop its guests and activate the pool again; repair it only if it won't activate",
    command: SEE_VOLUMES,
    stopsWrites: 'all',
  },
};

const CHECK_DISK =
  "make sure that your backups are current, then check the disk's cable and SMART values; replace it only if it is at fault and its data has another copy";

/** What to do about each kind of fault. Undefined for a fault that has no finding of its own, or only as a state. */
const REMARKS: Readonly<Record<FaultKind, string | undefined>> = {
  'host-oom': "give the node's guests less memory or add some, and start what was killed if it is still down",
  'limit-oom': 'raise the memory limit of the container or service, or find what in it uses so much',
  'failed-write': CHECK_DISK,
  'disk-link': "reseat or replace the disk's cable, and check its power supply and SMART values",
  disk: CHECK_DISK,
  'raid-member':
    "check the disk's cable and SMART values, and see whether its array still lacks it; if so, add it back if it is sound, or else a new disk, with a boot loader if the old one had it",
  'raid-failed': undefined,
  'raid-degraded': undefined,
  'missing-member': undefined,
  'bad-sectors': undefined,
  'read-only': CHECK_FILE_SYSTEM,
  'file-system': CHECK_FILE_SYSTEM,
  'pool-full': 'if it is still full, free space in the pool or extend it; then check the file systems of the guests on it',
  'pool-read-only': undefined,
  'pool-failed': undefined,
  hardware: "see in the journal and the hardware's own event log which part is at fault, and move important guests off the node",
  'corrected-error': 'see in the journal which part reports them, and replace it if they keep coming',
  overheating: "check the node's fans, its airflow and the room's temperature",
  hang: 'see in the trace what the task waited for; most often it is a slow disk or a storage that stopped answering',
  'kernel-crash': 'read the trace in the journal; if it happens again, try another kernel and test the memory',
  'guest-crash':
    "start the guest if it is still down, and read QEMU's lines in the journal; if it happens again, try another kernel",
  'network-card': 'check the card, its driver and its firmware; switching off its offloading often helps',
  'lost-network-card':
    "check the card's seating, its firmware and its PCIe power saving; it usually takes a reboot to bring it back",
  watchdog: undefined,
};

export function adviceOnFault(kind: FaultKind): StateAdvice {
  const advice = { happened: capitalise(FAULTS[kind].name.replace(/^(?:an?|the) /, '')), remark: REMARKS[kind] };
  return kind === 'guest-crash' ? { ...advice, command: SEE_ALL_LINES } : advice;
}
