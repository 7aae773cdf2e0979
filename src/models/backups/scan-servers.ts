/**
 * Pages through the guests where a backup server's storage can only be listed one guest at a time. The cursor holds the
 * last VMID read, so a caller that pages with it gives the guests in that order.
 */

import type { SortKey } from '../../answer/spec.ts';
import { capFor } from '../../api/call.ts';
import type { Call } from '../../pve/api/call.ts';
import { remainingGuests, resumePoint } from '../../pve/inventory/guest-by-guest.ts';
import type { Guest, Inventory } from '../../pve/inventory/inventory.ts';
import { type ClusterBackups, NO_SERVER_BACKUPS, readServerBackups, type ServerBackups } from './read-coverage.ts';

/** Maximum number of per-guest requests to backup servers in one call; each starts a program on a node. */
const MAX_SERVER_READS = 120;
/** Sort key prefix used when a per-guest scan of backup servers spans several pages. */
export const SCAN_KEY_PREFIX = 'scan';

/** One page of results from backup servers that can only be queried per guest. */
export interface ServerScan {
  /** The backups that this page has read, and the guests that it asked about. */
  readonly server: ServerBackups;
  /** True if the rows must be sorted by VMID instead of worst first, because the scan spans several pages. */
  readonly isSortedByVmid: boolean;
  /** True if an earlier page began the scan. */
  readonly continued: boolean;
  /** Where the next page resumes, if the scan stopped early. */
  readonly unfinished: ReturnType<typeof resumePoint>;
  /** Whether the guest belongs on this page: no earlier page had it, and the scan got as far as it. */
  coversGuest(vmid: number): boolean;
}

const NO_SCAN: ServerScan = {
  server: NO_SERVER_BACKUPS,
  isSortedByVmid: false,
  continued: false,
  unfinished: undefined,
  coversGuest: () => true,
};

/** The guests that the earlier pages of a scan haven't covered. */
export function listUnscannedGuests(guests: readonly Guest[], cursor: SortKey | undefined): readonly Guest[] {
  return remainingGuests(guests, cursor, SCAN_KEY_PREFIX) ?? [];
}

/** Infinite if no backup server must be asked guest by guest. */
export function guestsPerCall({ byGuest }: ClusterBackups): number {
  return Math.max(1, Math.floor(MAX_SERVER_READS / byGuest.length));
}

/**
 * Reads the backups of one page's guests.
 *
 * @param cursor `['scan', vmid]` if an earlier page began the scan
 * @param limit the number of rows that was asked for
 */
export async function scanBackupServers(
  call: Call,
  inventory: Inventory,
  guests: readonly Guest[],
  clusterBackups: ClusterBackups,
  cursor: SortKey | undefined,
  limit: number | undefined,
): Promise<ServerScan> {
  const servers = clusterBackups.byGuest;
  if (servers.length === 0) return NO_SCAN;
  const continued = cursor?.[0] === SCAN_KEY_PREFIX;
  const pendingGuests = listUnscannedGuests(guests, cursor);
  const maxGuests = capFor(call, guestsPerCall(clusterBackups));
  // If all guests fit in one call, ignore `limit` and read them all, so that the rows can be sorted worst first.
  const spansPages = continued || pendingGuests.length > maxGuests;
  const guestLimit = spansPages && limit !== undefined ? Math.min(maxGuests, limit) : maxGuests;
  const server = await readServerBackups(call, inventory, pendingGuests, servers, guestLimit);
  const haveAllRefused = server.refused.size === servers.length;
  if (haveAllRefused && !continued) return { ...NO_SCAN, server };

  const hasStoppedEarly = server.stoppedAfter !== undefined;
  const lastVmidOfPreviousPage = continued ? Number(cursor?.[1] ?? 0) : 0;
  const wasTried = (vmid: number): boolean => server.asked.has(vmid) || server.failed.has(vmid);
  const isOnThisPage = (vmid: number): boolean => vmid > lastVmidOfPreviousPage && (!hasStoppedEarly || wasTried(vmid));
  // The next page resumes after the highest VMID. That needn't be the last one read, since a report reads in another order.
  const highestVmid = server.stoppedAfter && Math.max(...server.asked, ...server.failed.keys());
  const why = `${servers.map(({ storage }) => storage).join(', ')} can only be read one guest at a time`;
  return {
    server,
    isSortedByVmid: spansPages || hasStoppedEarly,
    continued,
    unfinished: resumePoint(SCAN_KEY_PREFIX, highestVmid, why),
    coversGuest: isOnThisPage,
  };
}
