/** Judges the errors of disks and file systems in a journal. A USB stick that is pulled logs the same lines as a disk that dies. */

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

/** One that is idle or being removed fails to read on a healthy node too. */
const VOLUME = /^(?:dm-|zd|loop|rbd|md|drbd)\d/;
/** What a node itself keeps data on. A stick has FAT, NTFS or an installer. */
const NODE_USE = /^(?:LVM|ZFS|Ceph|mounted|ext\d|xfs|btrfs)/;
/** One failure reaches the port, the disk and the volumes on it within this many seconds. */
const SAME_FAILURE_S = 5 * MINUTE;
const SATA_PORT = /^ata\d/;
/** Swapping a disk resets its link on two occasions, and a few times on each. */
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

export function diskFindings(
  node: string,
  logged: LoggedFaults,
  states: readonly StateFinding[],
  map: StorageMap | undefined,
  now: number,
): readonly Finding[] {
  const all = groupByDevice(logged.faults.filter(isOfDisk));
  const real = all.filter(({ device = '' }) => REAL_DISK.test(device));
  const others = all.filter((errors) => !real.includes(errors));
  // A pool that has recovered from being read-only has no finding left to stand for its volumes' errors.
  const hasFinding = ({ kind, device }: Fault): boolean =>
    kind === 'pool-full' || states.some((state) => state.device === device);
  const fullPools = logged.faults.filter((fault) => FAULTS[fault.kind].part === 'thin pool' && hasFinding(fault));

  function ofDisk(errors: DeviceErrors): Finding {
    const { name } = onPart(node, `/dev/${errors.device}`);
    const disk = diskNamed(errors.device ?? '', logged.disks ?? []);
    const causedBy = related<Cause>({ check: 'PVE-D01', name }, { check: 'PVE-D06', name });
    const finding: Finding = {
      on: targetOf(node, errors),
      fault: 'errors',
      stake: 'data',
      reason: 'disk',
      causedBy,
      ...describeErrors(errors, now),
    };
    const adding = (words: string): Finding => ({ ...finding, evidence: `${finding.evidence}; ${words}` });
    if (errors.arrays.length > 0) return adding(`${inSentence(errors.arrays)} disabled it`);
    if (errors.faults.every(isReset) && !errors.faults.some(keepsResetting)) return { ...finding, severity: 'info' };
    const isMissed = others.some((other) => showsUse(other) && beganTogether(other, errors));
    const isNoStick = isMissed || findRelatedState(errors, states) !== undefined || errors.device?.startsWith('nvme') === true;
    if (logged.isLate === true && !isNoStick)
      return { ...adding('no time was left to see whether it is in use'), severity: 'info' };
    if (logged.disks === undefined) return adding("can't tell whether it is in use");
    if (disk === undefined) {
      const pools = others.filter((other) => beganTogether(other, errors)).flatMap((other) => poolCauses(node, other));
      if (isNoStick) return { ...adding('the node no longer lists the disk'), causedBy: [...causedBy, ...pools] };
      return { ...adding('the node lists no such disk, so it may have been unplugged'), severity: 'info' };
    }
    const load = map && loadOnDisk(map, node, disk);
    const hasLoad = load !== undefined && load.guests.length + load.storages.length > 0;
    const isUsed = hasLoad || isInUse(disk) || findRelatedState(errors, states) !== undefined;
    return isUsed ? withLoad(finding, load) : { ...adding('the node does not use it'), severity: 'info' };
  }

  const disks = real.map((errors) => ({ errors, finding: ofDisk(errors) }));
  const failing = disks.filter(({ finding }) => finding.severity !== 'info');

  /** A port, a volume or a pool. Its errors are most often those of a disk, or of a full thin pool, seen from another level. */
  function ofOther(errors: DeviceErrors): readonly Finding[] {
    const isPort = SATA_PORT.test(errors.device ?? '');
    const isAlarm = isPort ? isFailingPort(errors) : harmsData(errors);
    // The kernel doesn't say which disk is on a port. If one had errors with it, that disk's use decides.
    const origins = isAlarm && !isPort ? failing.map((disk) => disk.errors) : real;
    if ([...origins, ...fullPools].some((origin) => beganTogether(origin, errors))) return [];
    const earlier = failing.filter((disk) => disk.errors.first <= errors.first);
    const causedBy = related(
      ...earlier.map(({ finding }): Cause => ({ check: 'PVE-N18', name: finding.on.name })),
      ...fullPools.filter(({ first }) => first <= errors.first).map((pool): Cause => thinPoolCause(node, pool)),
    );
    return [
      {
        on: errors.device === undefined ? onNode(node) : onPart(node, errors.device),
        fault: 'errors',
        stake: 'data',
        reason: 'volume',
        ...describeErrors(errors, now),
        // ZFS has checks of its own, and a volume that is being removed logs read errors.
        severity: isAlarm ? 'warning' : 'info',
        causedBy,
      },
    ];
  }

  const ofOthers = others.flatMap((errors) => ofOther(errors).map((finding) => ({ errors, finding })));
  return [...disks, ...ofOthers].map(({ errors, finding }) => linkToState(finding, findRelatedState(errors, states)));
}

/** A pool can't point to a disk that is no longer listed. What ties them is that the pool, or a volume, failed with the disk. */
function poolCauses(node: string, { device = '' }: DeviceErrors): readonly Cause[] {
  if (device.startsWith('dm-')) return related<Cause>({ check: 'PVE-D13', node });
  const { name } = onPart(node, device);
  return related<Cause>({ check: 'PVE-D03', name }, { check: 'PVE-D10', name }, { check: 'PVE-D09', name });
}

/** A disk is blamed only if a line names it, and not merely a file system that is called after it. */
function targetOf(node: string, { device, faults }: DeviceErrors): FindingTarget {
  if (faults.every(isOfFileSystem)) return onFileSystem(node, faults[0]?.volume ?? '');
  const labels = unique(faults.flatMap(({ label }) => label ?? []));
  const formerNames = labels.flatMap((label) => onFileSystem(node, label).formerNames ?? []);
  return { ...onPart(node, `/dev/${device}`), formerNames };
}

/** The state of the array or file system that the device is, holds or was a member of. */
function findRelatedState({ device, faults }: DeviceErrors, states: readonly StateFinding[]): StateFinding | undefined {
  const containers = faults.flatMap(({ array, label }) => array ?? label ?? []);
  const namedState = states.find((state) => containers.includes(state.device) || withoutPartition(state.device) === device);
  // A member that an array leaves out at its start is logged without the array's name.
  const leftOut = faults.find(({ kind, array }) => kind === 'raid-member' && array === undefined);
  return (
    namedState ?? states.find(({ layer, state }) => layer === 'array' && leftOut !== undefined && beganTogether(leftOut, state))
  );
}

/** The state heads the row, and decides what to do: the disk that a failed array has dropped must not be replaced. */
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
  // An NVMe controller stands for its disk.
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

/** Errors of a SATA port, a ZFS pool or a mounted volume show that a disk which vanished with them was more than a stick. */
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

/** A port recovers from a single reset, and the kernel repeats the commands that failed with it. */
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
