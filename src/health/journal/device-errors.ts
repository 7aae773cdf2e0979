/**
 * Groups a journal's disk errors by device, and says what one device's errors amount to. A `Fault` sums up the lines of one
 * kind: their `count`, on how many separate `occasions` they came, and the times of the `first` and the `last`.
 */

import { formatElapsed, inSentence } from '../../answer/units.ts';
import type { Finding } from '../../findings/finding.ts';
import type { Fault } from '../../logs/digest.ts';
import { FAULTS, isOfFileSystem } from '../../logs/faults.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';
import { MINUTE } from '../../util/time/durations.ts';
import { adviceOnFault } from './journal-advice.ts';
import { REAL_DISK } from './journal-states.ts';

/**
 * Matches a virtual block device, such as `dm-3` or `zd16`. A volume that is idle or being removed fails to read on a
 * healthy node too.
 */
const VOLUME = /^(?:dm-|zd|loop|rbd|md|drbd)\d/;
/** One failure reaches the port, the disk and the volumes on it within this many seconds. */
const SAME_FAILURE_S = 5 * MINUTE;
export const SATA_PORT = /^ata\d/;
/** Link resets are a fault from these numbers on. Swapping a disk resets its link on two occasions, and a few times on each. */
const REPEATED_RESETS = { occasions: 3, count: 10 };

const CHECK_CABLE = 'find the disk on that port with ls -l /sys/block, check its SMART values, and reseat or replace its cables';
const CHECK_POOL = "see the pool's state, and what ZFS advises for it, before you replace any disk";
const CHECK_VOLUME = 'find the volume with lsblk, and check the storage under it before you repair anything on it';

/** All errors of one device. */
export interface DeviceErrors extends Pick<Fault, 'count' | 'first' | 'last'> {
  readonly device: string | undefined;
  readonly faults: readonly Fault[];
  /** The RAIDs that have dropped it. */
  readonly arrays: readonly string[];
}

export function groupByDevice(faults: readonly Fault[]): readonly DeviceErrors[] {
  // An NVMe controller (`nvme0`) stands for its disk (`nvme0n1`).
  const groups = groupBy(faults, ({ device }) => device?.replace(/^nvme\d+$/, '$&n1'));
  return [...groups].map(([device, deviceFaults]) => ({
    device,
    faults: deviceFaults,
    arrays: unique(deviceFaults.flatMap(({ array }) => array ?? [])),
    // Take the highest count and not the sum, because one failure is logged as several kinds of fault.
    count: Math.max(...deviceFaults.map(({ count }) => count)),
    first: Math.min(...deviceFaults.map(({ first }) => first)),
    last: Math.max(...deviceFaults.map(({ last }) => last)),
  }));
}

export function beganTogether(a: Pick<Fault, 'first'>, b: Pick<Fault, 'first'>): boolean {
  return Math.abs(a.first - b.first) <= SAME_FAILURE_S;
}

/** Whether these are mere read errors of a virtual volume, which don't prove that anything used it. */
export function mayBeIdleVolume(errors: DeviceErrors): boolean {
  return !harmsData(errors) && VOLUME.test(errors.device ?? '');
}

export function harmsData({ faults }: DeviceErrors): boolean {
  return faults.some(({ kind }) => kind === 'failed-write' || FAULTS[kind].seriousness === 'serious');
}

function isReset({ kind }: Fault): boolean {
  return kind === 'disk-link';
}

function keepsResetting({ device = '', occasions, count }: Fault): boolean {
  // The number of lines counts only on a SATA port: a USB disk logs one for each command that a single reset aborts.
  return occasions >= REPEATED_RESETS.occasions || (SATA_PORT.test(device) && count >= REPEATED_RESETS.count);
}

export function hasOnlyRareResets({ faults }: DeviceErrors): boolean {
  return faults.every(isReset) && !faults.some(keepsResetting);
}

/** Whether a SATA port's errors deserve an alarm. */
export function isFailingPort(errors: DeviceErrors): boolean {
  const resets = errors.faults.find(isReset);
  if (resets !== undefined && keepsResetting(resets)) return true;
  if (errors.faults.some((fault) => !isReset(fault) && fault.occasions > 1)) return true;
  // A port recovers from a single reset, and the kernel repeats the commands that failed with it.
  const hasRecovered = resets?.count === 1;
  return harmsData(errors) && !hasRecovered;
}

export function describeErrors(errors: DeviceErrors, now: number): Pick<Finding, 'evidence' | 'happened' | 'remark'> {
  const { faults, device = '' } = errors;
  const evidence = `${inSentence(unique(faults.map(({ kind }) => FAULTS[kind].name)))}, ${whenText(errors, now)}`;
  const advice = adviceOnFault(findWorstFault(faults)?.kind ?? 'disk');
  if (SATA_PORT.test(device)) return { evidence, ...advice, remark: CHECK_CABLE };
  if (REAL_DISK.test(device) || faults.every(isOfFileSystem)) return { evidence, ...advice };
  return { evidence, ...advice, remark: VOLUME.test(device) || device === '' ? CHECK_VOLUME : CHECK_POOL };
}

function findWorstFault(faults: readonly Fault[]): Fault | undefined {
  const serious = faults.find(({ kind }) => FAULTS[kind].seriousness === 'serious');
  const repeatedReset = faults.filter(isReset).find(keepsResetting);
  return serious ?? repeatedReset ?? faults.find((fault) => !isReset(fault)) ?? faults[0];
}

export function whenText({ count, last }: Pick<Fault, 'count' | 'last'>, now: number): string {
  const ago = `${formatElapsed(last, now)} ago`;
  return count === 1 ? ago : `${count} times, last ${ago}`;
}
