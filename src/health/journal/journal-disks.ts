/**
 * Turns the errors of disks and file systems in a journal into findings of PVE-N18. The difficulty is that a USB stick that
 * is pulled logs the same lines as a disk that dies.
 */

import { formatDuration, inSentence } from '../../answer/units.ts';
import { type Cause, type Finding, type FindingTarget, onNode, onPart, related } from '../../findings/finding.ts';
import type { Fault } from '../../logs/digest.ts';
import { FAULTS, isOfFileSystem, withoutPartition } from '../../logs/faults.ts';
import { loadOnDisk, type StorageMap } from '../../models/storage-map/storage-map.ts';
import { type Disk, diskNamed } from '../../pve/nodes/read-disks.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';
import { MINUTE } from '../../util/time/durations.ts';
import { withLoad } from '../storage/storage-users.ts';
import type { LoggedFaults } from './facts.ts';
import { adviceOnFault } from './journal-advice.ts';
import { onFileSystem, REAL_DISK, type StateFinding } from './journal-states.ts';

/**
 * Matches a virtual block device, such as `dm-3` or `zd16`. A volume that is idle or being removed fails to read on a
 * healthy node too.
 */
const VOLUME = /^(?:dm-|zd|loop|rbd|md|drbd)\d/;
/** Matches the uses of a disk on which a node itself keeps data. A USB stick has FAT, NTFS or an installer. */
const NODE_USE = /^(?:LVM|ZFS|Ceph|mounted|ext\d|xfs|btrfs)/;
/** One failure reaches the port, the disk and the volumes on it within this many seconds. */
const SAME_FAILURE_S = 5 * MINUTE;
const SATA_PORT = /^ata\d/;
/** Link resets are a fault from these numbers on. Swapping a disk resets its link on two occasions, and a few times on each. */
const REPEATED_RESETS = { occasions: 3, count: 10 };

const CHECK_CABLE = 'find the disk on that port with ls -l /sys/block, check its SMART values, and reseat or replace its cables';
const CHECK_POOL = "see the pool's state, and what ZFS advises for it, before you replace any disk";
const CHECK_VOLUME = 'find the volume with lsblk, and check the storage under it before you repair anything on it';

/** All errors of one device. */
interface DeviceErrors extends Pick<Fault, 'count' | 'first' | 'last'> {
  readonly device: string | undefined;
  readonly faults: readonly Fault[];
  /** The RAIDs that have dropped it. */
  readonly arrays: readonly string[];
}

export function isOfDisk({ kind }: Fault): boolean {
  return FAULTS[kind].part === 'disk';
}

export function whenText({ count, last }: Pick<Fault, 'count' | 'last'>, now: number): string {
  const ago = `${formatDuration(Math.max(0, now - last))} ago`;
  return count === 1 ? ago : `${count} times, last ${ago}`;
}

/** What is known about the node whose devices are judged. */
interface NodeErrors {
  readonly node: string;
  readonly logged: LoggedFaults;
  readonly states: readonly StateFinding[];
  readonly storageMap: StorageMap | undefined;
  readonly now: number;
  /** The errors of physical disks. */
  readonly diskErrors: readonly DeviceErrors[];
  /** The errors of ports, volumes and pools. */
  readonly otherErrors: readonly DeviceErrors[];
  /** The faults of thin pools that have a finding, which stands for the errors of their volumes. */
  readonly poolFaults: readonly Fault[];
}

interface DeviceFinding {
  readonly errors: DeviceErrors;
  readonly finding: Finding;
}

/** Returns a finding for each disk with errors, and for each other device whose errors no disk or thin pool explains. */
export function diskFindings(
  node: string,
  logged: LoggedFaults,
  states: readonly StateFinding[],
  storageMap: StorageMap | undefined,
  now: number,
): readonly Finding[] {
  const allErrors = groupByDevice(logged.faults.filter(isOfDisk));
  const diskErrors = allErrors.filter(({ device = '' }) => REAL_DISK.test(device));
  const otherErrors = allErrors.filter((errors) => !diskErrors.includes(errors));
  // A pool that has recovered from being read-only has no finding left.
  const hasFinding = ({ kind, device }: Fault): boolean =>
    kind === 'pool-full' || states.some((state) => state.device === device);
  const poolFaults = logged.faults.filter((fault) => FAULTS[fault.kind].part === 'thin pool' && hasFinding(fault));
  const nodeErrors: NodeErrors = { node, logged, states, storageMap, now, diskErrors, otherErrors, poolFaults };

  const disks = diskErrors.map((errors) => ({ errors, finding: judgeDisk(errors, nodeErrors) }));
  const failingDisks = disks.filter(({ finding }) => finding.severity !== 'info');
  const otherDevices = otherErrors.flatMap((errors) => judgeOtherDevice(errors, failingDisks, nodeErrors) ?? []);
  return [...disks, ...otherDevices].map(({ errors, finding }) => linkToState(finding, findRelatedState(errors, states)));
}

/** Grades a disk's errors by whether the disk is in use, or may only be a USB stick. */
function judgeDisk(errors: DeviceErrors, { node, logged, states, storageMap, now, otherErrors }: NodeErrors): Finding {
  const { name } = onPart(node, `/dev/${errors.device}`);
  // The findings about the disk's SMART values.
  const causedBy = related<Cause>({ check: 'PVE-D01', name }, { check: 'PVE-D06', name });
  const finding: Finding = {
    on: targetOf(node, errors),
    fault: 'errors',
    stake: 'data',
    reason: 'disk',
    causedBy,
    ...describeErrors(errors, now),
  };
  const withNote = (words: string): Finding => ({ ...finding, evidence: `${finding.evidence}; ${words}` });
  if (errors.arrays.length > 0) return withNote(`${inSentence(errors.arrays)} disabled it`);
  if (errors.faults.every(isReset) && !errors.faults.some(keepsResetting)) return { ...finding, severity: 'info' };

  const simultaneousErrors = otherErrors.filter((other) => beganTogether(other, errors));
  const hasState = findRelatedState(errors, states) !== undefined;
  const mayBeStick = !simultaneousErrors.some(showsUse) && !hasState && !errors.device?.startsWith('nvme');
  if (logged.isLate === true && mayBeStick)
    return { ...withNote('no time was left to see whether it is in use'), severity: 'info' };
  if (logged.disks === undefined) return withNote("can't tell whether it is in use");

  const disk = diskNamed(errors.device ?? '', logged.disks);
  if (disk === undefined) {
    if (mayBeStick) return { ...withNote('the node lists no such disk, so it may have been unplugged'), severity: 'info' };
    const pools = simultaneousErrors.flatMap((other) => poolCauses(node, other));
    return { ...withNote('the node no longer lists the disk'), causedBy: [...causedBy, ...pools] };
  }
  const load = storageMap && loadOnDisk(storageMap, node, disk);
  const holdsData = load !== undefined && load.guests.length + load.storages.length > 0;
  if (holdsData || isInUse(disk) || hasState) return withLoad(finding, load);
  return { ...withNote('the node does not use it'), severity: 'info' };
}

/**
 * Judges a port, a volume or a pool. Returns undefined if its errors began with those of a disk or a thin pool: most often they
 * are the same failure, seen from another level.
 */
function judgeOtherDevice(
  errors: DeviceErrors,
  failingDisks: readonly DeviceFinding[],
  { node, now, diskErrors, poolFaults }: NodeErrors,
): DeviceFinding | undefined {
  const isPort = SATA_PORT.test(errors.device ?? '');
  const isAlarm = isPort ? isFailingPort(errors) : harmsData(errors);
  // The kernel doesn't say which disk is on a port. If one had errors with it, that disk's use decides.
  const origins = isAlarm && !isPort ? failingDisks.map((disk) => disk.errors) : diskErrors;
  if ([...origins, ...poolFaults].some((origin) => beganTogether(origin, errors))) return undefined;
  const earlierDisks = failingDisks.filter((disk) => disk.errors.first <= errors.first);
  const causedBy = related(
    ...earlierDisks.map(({ finding }): Cause => ({ check: 'PVE-N18', name: finding.on.name })),
    ...poolFaults.filter(({ first }) => first <= errors.first).map((pool): Cause => thinPoolCause(node, pool)),
  );
  const finding: Finding = {
    on: errors.device === undefined ? onNode(node) : onPart(node, errors.device),
    fault: 'errors',
    stake: 'data',
    reason: 'volume',
    ...describeErrors(errors, now),
    // ZFS has checks of its own, and a volume that is being removed logs read errors.
    severity: isAlarm ? 'warning' : 'info',
    causedBy,
  };
  return { errors, finding };
}

/**
 * Points to the findings about a volume group (D13) or ZFS pool that had errors together with a disk that has vanished. Only
 * the timing ties them: a pool can't point to a disk that is no longer listed.
 */
function poolCauses(node: string, { device = '' }: DeviceErrors): readonly Cause[] {
  if (device.startsWith('dm-')) return related<Cause>({ check: 'PVE-D13', node });
  const { name } = onPart(node, device);
  // The ZFS pool is unhealthy, has a faulty device, or has data errors.
  return related<Cause>({ check: 'PVE-D03', name }, { check: 'PVE-D10', name }, { check: 'PVE-D09', name });
}

/**
 * Returns the disk or the file system as a finding's target. A disk is blamed only if a line names it, and not merely a file
 * system that is called after it.
 */
function targetOf(node: string, { device, faults }: DeviceErrors): FindingTarget {
  if (faults.every(isOfFileSystem)) return onFileSystem(node, faults[0]?.volume ?? '');
  const labels = unique(faults.flatMap(({ label }) => label ?? []));
  const formerNames = labels.flatMap((label) => onFileSystem(node, label).formerNames ?? []);
  return { ...onPart(node, `/dev/${device}`), formerNames };
}

/** The state of the array or file system that the device is, holds or was a member of. */
function findRelatedState({ device, faults }: DeviceErrors, states: readonly StateFinding[]): StateFinding | undefined {
  const arraysAndFileSystems = faults.flatMap(({ array, label }) => array ?? label ?? []);
  const namedState = states.find(
    (state) => arraysAndFileSystems.includes(state.device) || withoutPartition(state.device) === device,
  );
  // A member that an array leaves out at its start is logged without the array's name.
  const leftOut = faults.find(({ kind, array }) => kind === 'raid-member' && array === undefined);
  if (namedState !== undefined || leftOut === undefined) return namedState;
  return states.find(({ layer, state }) => layer === 'array' && beganTogether(leftOut, state));
}

/**
 * Relates a device's finding to that of its array or file system, and gives it that advice. For example, the disk that a
 * failed array has dropped must not be replaced.
 */
function linkToState(finding: Finding, state: StateFinding | undefined): Finding {
  if (state === undefined) return finding;
  const { on, fault, why, remark, command } = state.finding;
  const causedBy = [...related<Cause>({ check: 'PVE-N18', name: on.name, fault }), ...(finding.causedBy ?? [])];
  return { ...finding, why, remark, command, causedBy };
}

/** The `fault` of a finding about lines that keep coming. */
export function faultKey({ kind, device }: Pick<Fault, 'kind' | 'device'>): string {
  return device === undefined ? kind : `${kind} ${device}`;
}

function thinPoolCause(node: string, pool: Fault): Cause {
  if (pool.device !== undefined) return { check: 'PVE-N18', name: onPart(node, `thin pool ${pool.device}`).name };
  return { check: 'PVE-N18', node, fault: faultKey(pool) };
}

function groupByDevice(faults: readonly Fault[]): readonly DeviceErrors[] {
  // An NVMe controller (`nvme0`) stands for its disk (`nvme0n1`).
  const groups = groupBy(faults, ({ device }) => device?.replace(/^nvme\d+$/, '$&n1'));
  return [...groups].map(([device, deviceFaults]) => ({
    device,
    faults: deviceFaults,
    arrays: [...new Set(deviceFaults.flatMap(({ array }) => array ?? []))],
    // One failure is logged as several kinds of fault.
    count: Math.max(...deviceFaults.map(({ count }) => count)),
    first: Math.min(...deviceFaults.map(({ first }) => first)),
    last: Math.max(...deviceFaults.map(({ last }) => last)),
  }));
}

function beganTogether(a: Pick<Fault, 'first'>, b: Pick<Fault, 'first'>): boolean {
  return Math.abs(a.first - b.first) <= SAME_FAILURE_S;
}

/**
 * Whether these errors show that a disk which vanished with them was in use. Those of a SATA port, a ZFS pool or a mounted
 * volume do.
 */
function showsUse(errors: DeviceErrors): boolean {
  return harmsData(errors) || !VOLUME.test(errors.device ?? '');
}

function harmsData({ faults }: DeviceErrors): boolean {
  return faults.some(({ kind }) => kind === 'failed-write' || FAULTS[kind].grade === 'serious');
}

function isReset({ kind }: Fault): boolean {
  return kind === 'disk-link';
}

function keepsResetting({ device = '', occasions, count }: Fault): boolean {
  // A USB disk logs a line for each command that one reset aborts.
  return occasions >= REPEATED_RESETS.occasions || (SATA_PORT.test(device) && count >= REPEATED_RESETS.count);
}

/**
 * Whether a SATA port's errors deserve an alarm. A port recovers from a single reset, and the kernel repeats the commands
 * that failed with it.
 */
function isFailingPort(errors: DeviceErrors): boolean {
  const resets = errors.faults.find(isReset);
  if (resets !== undefined && keepsResetting(resets)) return true;
  if (errors.faults.some((fault) => !isReset(fault) && fault.occasions > 1)) return true;
  return harmsData(errors) && resets?.count !== 1;
}

function isInUse({ type, use }: Disk): boolean {
  return use !== undefined && (type !== 'usb' || NODE_USE.test(use));
}

function describeErrors(errors: DeviceErrors, now: number): Pick<Finding, 'evidence' | 'happened' | 'remark'> {
  const { faults, device = '' } = errors;
  const evidence = `${inSentence(unique(faults.map(({ kind }) => FAULTS[kind].name)))}, ${whenText(errors, now)}`;
  const serious = faults.find(({ kind }) => FAULTS[kind].grade === 'serious');
  const mainFault =
    serious ?? faults.filter(isReset).find(keepsResetting) ?? faults.find((fault) => !isReset(fault)) ?? faults[0];
  const advice = adviceOnFault(mainFault?.kind ?? 'disk');
  if (SATA_PORT.test(device)) return { evidence, ...advice, remark: CHECK_CABLE };
  if (REAL_DISK.test(device) || faults.every(isOfFileSystem)) return { evidence, ...advice };
  return { evidence, ...advice, remark: VOLUME.test(device) || device === '' ? CHECK_VOLUME : CHECK_POOL };
}
