/** Reads the health of disks. Proxmox VE runs smartctl without `-n standby`, which spins a hard disk up. */

import { counted } from '../../answer/units.ts';
import { addToBacklog, backlogFirst } from '../../api/backlog.ts';
import { toApiError } from '../../api/errors.ts';
import { fanOut, lateGaps } from '../../api/fan-out.ts';
import { capGaps, problemGaps } from '../../api/make-gaps.ts';
import { complete, mergeGaps, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../api/call.ts';
import { type Disk, readDisks } from './read-disks.ts';
import { isUnreadable, readSmart } from './read-smart.ts';

export interface CheckedDisk extends Disk {
  /** True if smartctl wasn't run on the disk, or its result didn't arrive. `health` then says nothing about the disk. */
  readonly smartSkipped?: boolean;
  /** True if `smartSkipped` is set because time ran out. */
  readonly isLate?: boolean;
}

/** Whether a disk may be spun down. SSDs never are, and Ceph keeps its OSDs busy all the time. */
export function canSleep({ type, use }: Disk): boolean {
  return type !== 'ssd' && type !== 'nvme' && use?.startsWith('Ceph OSD') !== true;
}

/** Maximum number of disks per node whose SMART values a quick answer reads, one request each. */
const MAX_SMART_READS = 24;

/** Lists all disks of a node, and runs smartctl once on each that can't sleep. */
export async function readAwakeDisks(call: Call, node: string): Promise<Reading<readonly CheckedDisk[]>> {
  const disks = await readDisks(call, node, false);
  const awake = disks.filter((disk) => !canSleep(disk));
  const { data, ...gaps } = await readHealthPerDisk(call, node, disks, awake.slice(0, MAX_SMART_READS));
  return withGaps(
    data,
    gaps,
    capGaps(
      awake.length > MAX_SMART_READS,
      'the other disks',
      `SMART was not read for ${awake.length - MAX_SMART_READS} disks on ${node}`,
    ),
  );
}

/**
 * The most disks whose health is read in a single request, and how many of them may be able to sleep. That request runs
 * smartctl on one disk after the other, and holds up the node's storages meanwhile.
 */
const SINGLE_REQUEST_LIMITS = { disks: 4, sleeping: 1 };

/**
 * Lists all disks of a node with their health, which wakes them. Many disks get a request each, so that none takes long.
 *
 * @param from how many disks earlier pages have read
 */
export async function readAllDisks(call: Call, node: string, from = 0): Promise<Reading<readonly CheckedDisk[]>> {
  const disks = await readDisks(call, node, false);
  const fitsOneRequest =
    disks.length <= SINGLE_REQUEST_LIMITS.disks && disks.filter(canSleep).length <= SINGLE_REQUEST_LIMITS.sleeping;
  return fitsOneRequest && from === 0
    ? complete(await readDisks(call, node, true))
    : readHealthPerDisk(call, node, disks, disks.slice(from));
}

/**
 * Returns all `disks`, with the health of `disksToCheck`. A report saves the names of the disks that it had no time for (its
 * backlog), and the next report reads those first.
 */
async function readHealthPerDisk(
  call: Call,
  node: string,
  disks: readonly Disk[],
  disksToCheck: readonly Disk[],
): Promise<Reading<readonly CheckedDisk[]>> {
  const nameOf = ({ path }: Disk): string => `${node} ${path}`;
  const perDisk = await fanOut(
    call,
    backlogFirst(call.backlog, 'disks', disksToCheck, nameOf),
    () => ({ node }),
    (disk) => withHealth(call, node, disk),
  );
  const { byItem: checkedDisks, left: lateDisks, gaps } = perDisk;
  addToBacklog(call.backlog, 'disks', lateDisks.map(nameOf));
  const asSkipped = (disk: Disk): CheckedDisk => ({ ...disk, smartSkipped: true, isLate: lateDisks.includes(disk) || undefined });
  const lateReason = `time ran out for ${lateDisks.length} of the ${counted(disks.length, 'disk')} on ${node}`;
  return withGaps(
    disks.map((disk) => checkedDisks.get(disk) ?? asSkipped(disk)),
    lateDisks.length === 0 ? gaps : mergeGaps(problemGaps(gaps.problems), lateGaps(lateReason)),
  );
}

async function withHealth(call: Call, node: string, disk: Disk): Promise<Disk> {
  try {
    const smart = await readSmart(call, node, disk.path);
    if (smart.health === undefined) return disk;
    return { ...disk, smart, health: smart.health };
  } catch (thrown) {
    // Leave the health unknown without reporting an error, as the API's own list of disks does.
    if (isUnreadable(toApiError(thrown))) return disk;
    throw thrown;
  }
}
