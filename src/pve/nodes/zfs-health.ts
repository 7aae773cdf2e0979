/** Judges a ZFS pool. ZFS calls a pool ONLINE as long as it has all its data disks, whatever else is wrong. */

import { inSentence, sum } from '../../answer/units.ts';
import { groupBy } from '../../collections/group-by.ts';
import { type Disk, diskNamed } from './read-disks.ts';
import type { ZfsDevice, ZfsPool } from './read-zfs.ts';

export interface ZfsVerdict {
  /** The pool's state, unless it is ONLINE. */
  readonly badState: string | undefined;
  readonly resilvering: boolean;
  /** What ZFS says about data that it couldn't repair, e.g. `2 data errors`. */
  readonly dataErrors: string | undefined;
  /** Devices that aren't online or have errors, and spares that are in use or unusable. */
  readonly faults: readonly ZfsDevice[];
  /** Single disks in a pool whose other parts are redundant. If one of them fails, the whole pool is lost. */
  readonly unprotected: readonly ZfsDevice[];
}

export function judgePool({ health, detail }: ZfsPool): ZfsVerdict {
  const tree = detail?.tree ?? [];
  return {
    badState: health === 'ONLINE' ? undefined : health,
    resilvering: detail?.scan?.startsWith('resilver in progress') === true,
    dataErrors: /^(?:\d+ data errors?|Permanent errors)/.exec(detail?.errors ?? '')?.[0],
    faults: tree.flatMap((top) => top.children.flatMap(faultsIn)),
    unprotected: unprotectedIn(tree),
  };
}

/** Whether a pool in this state can be neither read nor written. */
export function hasStopped(health: string | undefined): boolean {
  return health === 'SUSPENDED' || health === 'FAULTED' || health === 'UNAVAIL';
}

function faultsIn(device: ZfsDevice): readonly ZfsDevice[] {
  const { state, children } = device;
  const below = children.flatMap(faultsIn);
  if (below.length > 0) return below;
  // A group counts errors itself if ZFS can't tell which of its disks returned the bad data.
  const isOut = children.length === 0 && state !== undefined && state !== 'ONLINE' && state !== 'AVAIL';
  return isOut || errorCounts(device).length > 0 ? [device] : [];
}

/** Headings whose devices a pool can live without. */
const EXPENDABLE: ReadonlySet<string> = new Set(['logs', 'cache', 'spares']);

function unprotectedIn(tree: readonly ZfsDevice[]): readonly ZfsDevice[] {
  const isRedundant = ({ name }: ZfsDevice): boolean => /^(?:mirror|raidz|draid)/.test(name);
  // A pool whose data disks are all single has no redundancy on purpose.
  if (tree[0]?.children.some(isRedundant) !== true) return [];
  return tree
    .filter(({ name, state }) => state !== undefined || !EXPENDABLE.has(name))
    .flatMap(({ children }) => children)
    .filter((device) => !isRedundant(device) && !device.name.startsWith('indirect-'));
}

/**
 * When the last scrub or resilver ended, in seconds since the epoch: `never` if none is recorded, and undefined if one is running
 * or the pool's details weren't read. ZFS prints the node's local time, so the result can be off by some hours.
 */
export function lastScan({ detail }: ZfsPool): number | 'never' | undefined {
  if (detail === undefined) return undefined;
  if (detail.scan === undefined || detail.scan === 'none requested') return 'never';
  const ended = Date.parse(`${/ errors on (.+)$/.exec(detail.scan)?.[1]} UTC`);
  return Number.isNaN(ended) ? undefined : ended / 1000;
}

/** How a pool is built, e.g. `2 × mirror of 2` and `logs: single disk`. That decides its speed, and what it survives. */
export function layoutOf({ detail }: ZfsPool): readonly string[] {
  return (detail?.tree ?? []).flatMap(({ name, state, children }) => {
    const heading = state === undefined ? `${name}: ` : '';
    const kinds = children.map((one) =>
      one.children.length === 0 ? 'single disk' : `${one.name.replace(/-\d+$/, '')} of ${one.children.length}`,
    );
    return [...groupBy(kinds, (kind) => kind)].map(
      ([kind, { length }]) => `${heading}${length > 1 ? `${length} × ` : ''}${kind}`,
    );
  });
}

function errorCounts({ readErrors, writeErrors, checksumErrors }: ZfsDevice): readonly string[] {
  return Object.entries({ read: readErrors, write: writeErrors, checksum: checksumErrors }).flatMap(([kind, count = 0]) =>
    count > 0 ? `${count} ${kind}` : [],
  );
}

/** Describes a device's fault, e.g. `FAULTED, 38 read and 217 checksum errors`. */
export function faultText(device: ZfsDevice): string {
  const { state, message = '' } = device;
  const counts = errorCounts(device);
  const total = sum([device.readErrors, device.writeErrors, device.checksumErrors]);
  // A device that is gone is listed by its GUID, which doesn't help to find the disk.
  const former = /^was (?:\S*\/)?(\S+)$/.exec(message)?.[1];
  return [
    ...(state === undefined || state === 'ONLINE' ? [] : [state === 'INUSE' ? 'is a spare in use' : state]),
    ...(counts.length === 0 ? [] : [`${inSentence(counts)} ${total === 1 ? 'error' : 'errors'}`]),
    ...(former === undefined ? [] : [`was ${former}`]),
  ].join(', ');
}

/** A device's short name, such as `/dev/sdb`, for the long one that ZFS may use. */
export function deviceName({ name }: ZfsDevice, disks: readonly Disk[]): string {
  if (/^\/dev\/\w+$/.test(name)) return name;
  return diskNamed(name, disks)?.path ?? name.replace(/^.*\//, '');
}
