/** What to do about a ZFS pool that isn't ONLINE, be it a node's or a backup server's. */

import type { StateAdvice } from './finding.ts';

/** Whether a pool in this state can be neither read nor written. */
function hasStopped(health: string | undefined): boolean {
  return health === 'SUSPENDED' || health === 'FAULTED' || health === 'UNAVAIL';
}

/** Undefined unless the pool has stopped. What a running pool needs depends on its devices. */
export function stoppedPoolAdvice(health: string | undefined): StateAdvice | undefined {
  if (!hasStopped(health)) return undefined;
  const why = "the pool has stopped: it can't be read, written or backed up, and a new disk can't bring its data back";
  const remark =
    health === 'FAULTED'
      ? "check that all its disks are connected, and don't replace or wipe any; copy them before you try a recovery that ZFS suggests"
      : "reconnect its disks, then resume the pool; don't replace or wipe any, as they hold the only copy";
  return { why, remark, stopsWrites: 'all' };
}
