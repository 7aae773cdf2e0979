/** What `zpool status` of OpenZFS 2.3.2 prints, as Proxmox VE's API passes it on. */

type Row = Readonly<Record<string, unknown>>;

/** A line of `zpool status`: a disk, or a group such as `mirror-0` if it has children. */
export function vdev(name: string, fields: Row = {}, ...children: readonly Row[]): Row {
  const place = children.length === 0 ? { leaf: 1 } : { leaf: 0, children };
  return { name, state: 'ONLINE', read: 0, write: 0, cksum: 0, msg: '', ...place, ...fields };
}

const STILL_WORKS = 'Sufficient replicas exist for the pool to continue functioning in a degraded state.';
const MESSAGES = 'https://openzfs.github.io/openzfs-docs/msg';

/** The remarks above the tree of devices. ZFS prints only one. */
export const REMARKS = {
  resilvering: {
    status:
      'One or more devices is currently being resilvered.  The pool will continue to function, possibly in a degraded state.',
    action: 'Wait for the resilver to complete.',
  },
  suspended: {
    status: 'One or more devices are faulted in response to IO failures.',
    action: "Make sure the affected devices are connected, then run 'zpool clear'.",
    see: `${MESSAGES}/ZFS-8000-HC`,
  },
  damaged: {
    status: 'One or more devices has experienced an error resulting in data corruption.  Applications may be affected.',
    action: 'Restore the file in question if possible.  Otherwise restore the entire pool from backup.',
    see: `${MESSAGES}/ZFS-8000-8A`,
  },
  faulted: {
    status: `One or more devices are faulted in response to persistent errors. ${STILL_WORKS}`,
    action: "Replace the faulted device, or use 'zpool clear' to mark the device repaired.",
  },
  errorsCounted: {
    status:
      'One or more devices has experienced an unrecoverable error.  An attempt was made to correct the error.  Applications are unaffected.',
    action:
      "Determine if the device needs to be replaced, and clear the errors using 'zpool clear' or replace the device with 'zpool replace'.",
    see: `${MESSAGES}/ZFS-8000-9P`,
  },
  offline: {
    status: `One or more devices has been taken offline by the administrator. ${STILL_WORKS}`,
    action: "Online the device using 'zpool online' or replace the device with 'zpool replace'.",
  },
  /** ZFS blames the administrator for any disk that has vanished. The missing quotation mark is its own. */
  removed: {
    status: `One or more devices has been removed by the administrator. ${STILL_WORKS}`,
    action: "Online the device using zpool online' or replace the device with 'zpool replace'.",
  },
} as const;

/** The forms of the line about the last scan. Times are in seconds since the epoch. */
export const SCAN_LINES = {
  scrubbing: (since: number): string =>
    `scrub in progress since ${dateText(since)} 0B / 25.0M scanned, 0B / 25.0M issued 0B repaired, 0.00% done, no estimated completion time`,
  scrubbed: (at: number, errors: number, took = '00:00:02'): string =>
    `scrub repaired 0B in ${took} with ${errors} errors on ${dateText(at)}`,
  cancelled: (at: number): string => `scrub canceled on ${dateText(at)}`,
  resilvering: (since: number): string =>
    `resilver in progress since ${dateText(since)} 0B / 25.0M scanned, 0B / 25.0M issued 0B resilvered, 0.00% done, no estimated completion time`,
  resilvered: (at: number): string => `resilvered 25.0M in 00:00:13 with 0 errors on ${dateText(at)}`,
} as const;

/** For example, `Mon Jan  4 05:07:14 2027`, in UTC. */
function dateText(time: number): string {
  const [weekday, day, month, year, clock] = new Date(time * 1000).toUTCString().split(/,? /);
  return `${weekday} ${month} ${day?.replace(/^0/, ' ')} ${clock} ${year}`;
}
