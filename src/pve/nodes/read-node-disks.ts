import { attemptReading } from '../../api/attempt.ts';
import { fanOut } from '../../api/fan-out.ts';
import { hiddenAs } from '../../api/make-gaps.ts';
import { complete, gather, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../api/call.ts';
import { readAllDisks } from './read-awake-disks.ts';
import { type Disk, type MountedDirectory, readDirectories, readDisks } from './read-disks.ts';
import { readThinPools, readVolumeGroups, type ThinPool, type VolumeGroup } from './read-lvm.ts';
import { readSmart } from './read-smart.ts';
import { readZfsPools, type ZfsPool } from './read-zfs.ts';

export const DISK_SECTIONS = ['disks', 'lvm', 'lvmthin', 'zfs', 'directories'] as const;
export type DiskSection = (typeof DISK_SECTIONS)[number];

export const DISK_SECTION_LABELS: Readonly<Record<DiskSection, string>> = {
  disks: 'disks',
  lvm: 'volume groups',
  lvmthin: 'thin pools',
  zfs: 'ZFS pools',
  directories: 'directories',
};

/** A node's disks and the storage built on them. A field is undefined if it wasn't requested or couldn't be read. */
export interface NodeDisks {
  readonly node: string;
  readonly asked: ReadonlySet<DiskSection>;
  readonly disks: readonly Disk[] | undefined;
  readonly groups: readonly VolumeGroup[] | undefined;
  readonly thin: readonly ThinPool[] | undefined;
  readonly zfs: readonly ZfsPool[] | undefined;
  readonly directories: readonly MountedDirectory[] | undefined;
}

/** @param health whether to query SMART health, which can wake sleeping disks */
export async function readNodeDisks(
  call: Call,
  node: string,
  wanted: ReadonlySet<DiskSection>,
  health: boolean,
): Promise<Reading<NodeDisks>> {
  const read = async <T>(section: DiskSection, reader: () => Promise<Reading<T>>): Promise<Reading<T | undefined>> => {
    if (!wanted.has(section)) return complete(undefined);
    return hiddenAs(DISK_SECTION_LABELS[section], attemptReading(reader, { node }));
  };
  const { data, ...gaps } = await gather({
    disks: read('disks', () => (health ? readDisksWithSmart(call, node) : readDisks(call, node, false).then(complete))),
    groups: read('lvm', () => readVolumeGroups(call, node).then(complete)),
    thin: read('lvmthin', () => readThinPools(call, node).then(complete)),
    zfs: read('zfs', () => readZfsPools(call, node)),
    directories: read('directories', () => readDirectories(call, node).then(complete)),
  });
  return { data: { node, asked: wanted, ...data }, ...gaps };
}

async function readDisksWithSmart(call: Call, node: string): Promise<Reading<readonly Disk[]>> {
  const diskList = await readAllDisks(call, node);
  const { data, ...gaps } = await withSmart(call, node, diskList.data);
  return withGaps(data, diskList, gaps);
}

/** Reads the missing SMART values of the disks that have reported their health. Other disks have no such values. */
export async function withSmart(call: Call, node: string, disks: readonly Disk[]): Promise<Reading<readonly Disk[]>> {
  const disksToRead = disks.filter((disk) => disk.health !== undefined && disk.smart === undefined);
  const perDisk = await fanOut(
    call,
    disksToRead,
    () => ({ node }),
    (disk) => readSmart(call, node, disk.path),
  );
  return withGaps(
    disks.map((disk) => ({ ...disk, smart: disk.smart ?? perDisk.byItem.get(disk) })),
    perDisk.gaps,
  );
}
