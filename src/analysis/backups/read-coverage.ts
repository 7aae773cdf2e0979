import { ApiError } from '../../api/errors.ts';
import { fanOut } from '../../api/fan-out.ts';
import { type Gaps, mergeGaps, NO_GAPS, type Reading, withGaps } from '../../api/reading.ts';
import type { Requirement } from '../../api/requirement.ts';
import type { ServerGroup } from '../../pbs/survey/read-survey.ts';
import type { Call } from '../../pve/api/call.ts';
import { withCompletion } from '../../pve/backups/read-completion.ts';
import { type Guest, type Inventory, onlineNodes, queryableStorages } from '../../pve/inventory/read-inventory.ts';
import { type Backup, readDryRun } from '../../pve/storage/read-backups.ts';
import { readByGuest } from '../../pve/tool/guest-by-guest.ts';
import { phrase, variable } from '../../words/phrase.ts';
import { backupLocations } from './backup-locations.ts';
import type { BackupCopy, GuestId } from './copy.ts';
import { readLocations } from './read-locations.ts';
import { listedCopies, type ServerListing } from './servers/listing.ts';
import { readGuestSnapshots } from './servers/read-guest-snapshots.ts';

/** Whether the backups on a storage could be read. `guests` means that they can only be read guest by guest. */
export interface LocationReading {
  readonly storage: string;
  /** Only set if the storage is local. */
  readonly node: string | undefined;
  readonly state: 'read' | 'guests' | 'hidden' | 'unreachable';
  readonly needs: Requirement | undefined;
}

export interface ClusterBackups {
  readonly backups: readonly BackupCopy[];
  /** What the configured backup servers hold. Their backups are in `backups` too. */
  readonly listing?: ServerListing | undefined;
  readonly places: readonly LocationReading[];
  /** Backup servers that this token must query one guest at a time, with the nodes that can reach them. */
  readonly byGuest: readonly { readonly storage: string; readonly nodes: readonly string[] }[];
}

interface OneGuest {
  readonly guest: Guest;
  /** Leaves out the other nodes' local storages. */
  readonly isOwnNodeOnly: boolean;
}

/**
 * Reads the backups on every storage. Takes one request per storage (per node for local storages), or two if the token can only see
 * some backups. Backup servers are left to `readServerBackups` if the token lacks the backup privileges. Of a
 * configured backup server, it lists only the groups: `withSnapshots` reads the rest.
 *
 * Source: see readStorageBackups.
 */
export async function readClusterBackups(call: Call, inventory: Inventory, only?: OneGuest): Promise<Reading<ClusterBackups>> {
  const home = only?.guest.node ?? onlineNodes(inventory)[0] ?? '';
  const locations = backupLocations(inventory, home, only?.isOwnNodeOnly !== true);
  const { data, ...unread } = await readLocations(call, locations.places, locations.unreachable, only?.guest);
  const { listing, unreachable } = data;
  const backups: (readonly BackupCopy[])[] = listing === undefined ? [] : [listedCopies(listing)];
  const readings = (listing?.joined ?? []).map(
    ({ storage }): LocationReading => ({ storage, node: undefined, state: 'read', needs: undefined }),
  );
  const gaps: Gaps[] = [unread];
  const byGuest: { storage: string; nodes: readonly string[] }[] = [];
  for (const { place, reading } of data.readings) {
    const { storage, plugin, shared } = place;
    const at = { storage, node: shared ? undefined : place.node };
    backups.push(reading?.data ?? []);
    if (reading === undefined || reading.problems.length > 0) {
      if (reading !== undefined) gaps.push(reading);
      const forbidden = reading?.problems.find((p) => p.kind === 'forbidden');
      readings.push({ ...at, state: forbidden === undefined ? 'unreachable' : 'hidden', needs: forbidden?.needs });
    } else if (reading.hidden.length === 0) {
      readings.push({ ...at, state: 'read', needs: undefined });
    } else if (plugin === 'pbs') {
      readings.push({ ...at, state: 'guests', needs: reading.hidden[0] });
      byGuest.push({ storage, nodes: nodesOf(inventory, storage) });
    } else {
      gaps.push(reading);
      const [first] = reading.hidden;
      readings.push({ ...at, state: 'hidden', needs: first });
    }
  }
  for (const problem of unreachable) {
    const { storage, node } = problem.where;
    if (storage !== undefined) readings.push({ storage, node, state: 'unreachable', needs: undefined });
  }
  const lost: Gaps = { problems: unreachable, coverage: unreachable.length === 0 ? 'complete' : 'partial', hidden: [] };
  return { data: { backups: backups.flat(), listing, places: readings, byGuest }, ...mergeGaps(lost, ...gaps) };
}

/** Reads these guests' snapshots on the configured backup servers or, if those are too many, the first guests' snapshots. */
export async function withSnapshots(
  call: Call,
  found: ClusterBackups,
  guests: readonly GuestId[],
  opens?: (group: ServerGroup) => boolean,
): Promise<Reading<ClusterBackups>> {
  if (found.listing === undefined) return withGaps(found);
  const { data: listing, ...gaps } = await readGuestSnapshots(call, found.listing, guests, opens);
  const backups = [...found.backups.filter(({ source }) => source !== 'group'), ...listedCopies(listing)];
  return withGaps({ ...found, listing, backups }, gaps);
}

function nodesOf(inventory: Inventory, storage: string): readonly string[] {
  return queryableStorages(inventory)
    .filter((s) => s.storage === storage)
    .map((s) => s.node);
}

export interface ServerBackups {
  readonly backups: readonly Backup[];
  /** Guests whose backups were queried; see `failed` for errors. */
  readonly asked: ReadonlySet<number>;
  /** Servers from which a guest's backups could not be read, by vmid. */
  readonly failed: ReadonlyMap<number, readonly string[]>;
  /** Set if the scan stopped early: guests up to this vmid were read. */
  readonly stoppedAfter: number | undefined;
  readonly gaps: Gaps;
}

/** The empty result, for when no backup server was queried about individual guests. */
export const NO_SERVER: ServerBackups = {
  backups: [],
  asked: new Set(),
  failed: new Map(),
  stoppedAfter: undefined,
  gaps: NO_GAPS,
};

/**
 * Queries backup servers one guest at a time. Each request starts a client process on a node, so the requests are spread across the
 * nodes.
 *
 * Source: GET /nodes/{node}/storage/{storage}/prunebackups?prune-backups=keep-all=1&vmid=N (a dry run, which never deletes
 * anything).
 */
export async function readServerBackups(
  call: Call,
  guests: readonly Guest[],
  servers: ClusterBackups['byGuest'],
  most: number,
): Promise<ServerBackups> {
  const quiet: Call = { ...call, progress: () => undefined };
  const { results, gaps, stoppedAfter } = await readByGuest(
    call,
    guests,
    async (guest) => {
      const places = servers.flatMap(({ storage, nodes }) => {
        const node = nodes[guest.vmid % Math.max(1, nodes.length)];
        return node === undefined ? [] : [{ node, storage, vmid: guest.vmid }];
      });
      const out = await fanOut(
        quiet,
        places,
        (place) => place,
        async (place) => withCompletion(quiet, await readDryRun(call, place)),
      );
      if (out.left.length > 0) throw new ApiError('timeout', phrase`Guest ${variable('vmid', guest.vmid)} was not read in time.`);
      return out;
    },
    { most },
  );
  const unread = mergeGaps(gaps, ...results.map(({ data }) => data.gaps));
  const failed = new Map<number, readonly string[]>();
  for (const { where } of unread.problems) {
    if (where.vmid === undefined) continue;
    // If the error doesn't identify a storage, assume that all backup servers failed for this guest.
    const here = where.storage === undefined ? servers.map((s) => s.storage) : [where.storage];
    failed.set(where.vmid, [...(failed.get(where.vmid) ?? []), ...here]);
  }
  return {
    backups: results.flatMap(({ data }) => data.results.flatMap((r) => r.data)),
    asked: new Set(results.map(({ guest }) => guest.vmid)),
    failed,
    stoppedAfter,
    gaps: unread,
  };
}
