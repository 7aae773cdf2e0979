import { inSentence } from '../../answer/units.ts';
import { byText } from '../../api/lenient.ts';
import {
  attempt,
  attemptReading,
  type Gaps,
  hiddenGaps,
  mergeGaps,
  NO_GAPS,
  type Reading,
  type ReadProblem,
  truncationGaps,
  withGaps,
} from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import { type Guest, type Inventory, storageCoverage } from '../../pve/inventory/read-inventory.ts';
import { hiddenDetails } from '../../pve/storage/read-backups.ts';
import { readStorageDefinitions } from '../../pve/storage/read-storage.ts';
import { DAY } from '../../util/time/durations.ts';
import { flawOf, flawsOf } from './backup-flaws.ts';
import { backupLocations } from './backup-locations.ts';
import { bestCopy } from './best-copy.ts';
import { type BackupCopy, copiesByGuest, countOfCopies, otherNameOn } from './copy.ts';
import { type LeftOut, NOTHING_LEFT_OUT } from './left-out.ts';
import { readLoggedBackups } from './logs/read-logged-backups.ts';
import { readCreationTimes } from './read-creation-times.ts';
import { readLeftOutOf } from './read-left-out.ts';
import { isJoined, readLocations, type SearchedStorages } from './read-locations.ts';
import { type Safety, safetyOf } from './safety.ts';
import { withServerFacts } from './server-facts.ts';
import { listedCopies, type ServerListing } from './servers/listing.ts';
import { readGuestSnapshots } from './servers/read-guest-snapshots.ts';

/** A guest's backups on one storage. */
export interface StorageBackups {
  readonly storage: string;
  /** The node that a local storage is on; undefined for a shared storage. */
  readonly node: string | undefined;
  /** True if only the tasks' logs show them. `count` is then of those that were come across. */
  readonly isByLogs?: boolean | undefined;
  readonly count: number;
  /** The newest backup with no known defects. */
  readonly newest: BackupCopy | undefined;
  /** In seconds since the epoch. */
  readonly oldest: number | undefined;
  readonly protectedCount: number;
}

export interface GuestBackups {
  /** The storages that were read, sorted by most recent backup. */
  readonly storages: readonly StorageBackups[];
  /** Backup storages that were skipped to save requests. */
  readonly notAsked: readonly string[];
  /** Number of backup storages that couldn't be read, excluding those in `notAsked`. */
  readonly unread: number;
  /** The token can't see every storage, so there may be backups on hidden ones. */
  readonly hidden: boolean;
  /** Messages about backups known to be unrestorable: `newest backup is unusable: failed verification (pbs)`. */
  readonly flaws: readonly string[];
  /** The backups of other guests that had its VMID. */
  readonly others: readonly BackupCopy[];
  /** The name on its newest good backup, if that suggests that the backup is another guest's. */
  readonly otherName: string | undefined;
  /** The one to restore from, which may be a synced copy. */
  readonly best: BackupCopy | undefined;
  readonly leftOut: LeftOut;
  /** Only set if a backup server is configured. */
  readonly safety: Safety | undefined;
}

export interface GuestBackupQuery {
  /** Maximum number of storages to query. */
  readonly limit: number;
  /** Whether to read the other nodes' local storages, and to check whether individual storages are hidden. */
  readonly thorough: boolean;
  /** The guest's configuration, if it could be read. */
  readonly config?: GuestConfig | undefined;
}

/** Maximum age of a recent backup, in seconds. If the guest has one, hidden storages aren't reported unless `thorough` is set. */
const RECENT_SECONDS = 2 * DAY;

/**
 * Reads a guest's backups from the reachable backup storages, up to the limit. If the guest's node is down, shared storages are
 * read through another node. Takes one or two requests per storage.
 *
 * Source: see readStorageBackups.
 */
export async function readGuestBackups(
  call: Call,
  guest: Guest,
  inventory: Inventory,
  query: GuestBackupQuery,
): Promise<Reading<GuestBackups>> {
  const { places, unreachable: all } = backupLocations(inventory, guest.node, query.thorough);
  const asked = places.slice(0, Math.max(0, query.limit));
  const { config } = query;
  const [{ data: searched, ...unread }, known, leftOut] = await Promise.all([
    readLocations(call, asked, all, guest),
    query.thorough ? storageCoverage(call) : undefined,
    readGuestLeftOut(call, guest, config),
  ]);
  const { unreachable } = searched;
  const { data: listing, ...snapshots } = searched.listing
    ? await readGuestSnapshots(call, searched.listing, [guest])
    : withGaps(undefined);
  const listed = [...placesRead(searched), ...placesListed(listing, guest)];
  const logged = await readPlacesLogged(call, inventory, guest, searched, listed);
  const read = [...listed, ...logged.data].map((place) => ({
    ...place,
    copies: withServerFacts(place.copies, listing, []),
  }));
  const now = call.now() / 1000;
  const found = read.flatMap(({ copies }) => copies);
  const creationTimes = await readCreationTimes(
    call,
    inventory,
    [guest],
    found,
    listing,
    config && new Map([[guest.vmid, config]]),
  );
  const { own: copies, others } = copiesByGuest(found, creationTimes.data)(guest);
  const good = copies.filter((copy) => flawOf(copy, now) === undefined);
  const storages = read.map((place) =>
    summarize({ ...place, copies: copies.filter((copy) => place.copies.includes(copy)) }, now),
  );
  storages.sort(
    (a, b) => (b.newest?.time ?? 0) - (a.newest?.time ?? 0) || byText(a.storage, b.storage) || byText(a.node, b.node),
  );
  const recent = storages.some((s) => s.newest?.time !== undefined && s.newest.time > now - RECENT_SECONDS);
  // Hidden storages matter even beside a recent backup if the answer says whether there is a second copy.
  const coverage = known ?? (recent && listing === undefined ? NO_GAPS : await storageAuditGaps(call));
  const notAsked = places
    .slice(asked.length)
    .filter(({ storage }) => !isJoined(listing, storage))
    .map(({ storage, shared, node }) => (shared ? storage : `${storage} (${node})`));
  // Finding no backups is inconclusive unless the other nodes' local storages were also read.
  const isInconclusive = !query.thorough && inventory.nodes.length > 1 && storages.every((s) => s.count === 0);
  const left = searchGaps(unreachable, notAsked, isInconclusive);
  const failed = unreachable.length + searched.readings.length - placesRead(searched).length - logged.data.length;
  // As in the coverage, what another node keeps on its own disks is no second copy to count on.
  const offNode = unreachable.filter(({ where }) => (where.node ?? guest.node) !== guest.node).length;
  const isAllRead = failed - offNode + notAsked.length + coverage.hidden.length + logged.data.length === 0;
  const safety = listing && safetyOf(guest, good, { listing, creationTimes: creationTimes.data, now, isAllRead });
  return withGaps(
    {
      storages,
      notAsked,
      unread: failed,
      hidden: coverage.hidden.length > 0,
      flaws: flawsOf(copies, guest.lock, now),
      others,
      otherName: good[0] && otherNameOn(good[0], guest),
      leftOut: leftOut.data,
      best: bestCopy(safety?.everywhere ?? good),
      safety,
    },
    mergeGaps(
      left,
      unread,
      ...searched.readings.flatMap(({ reading }) => (reading === undefined || reading.isRefused ? [] : reading)),
      logged,
      listing?.gaps ?? NO_GAPS,
      snapshots,
      coverage,
      creationTimes,
      leftOut,
      await hiddenDetails(call, good.slice(0, 1)),
    ),
  );
}

function searchGaps(problems: readonly ReadProblem[], notAsked: readonly string[], isInconclusive: boolean): Gaps {
  const gaps: Gaps = { problems, coverage: problems.length > 0 ? 'partial' : 'complete', hidden: [] };
  if (notAsked.length > 0)
    return mergeGaps(
      gaps,
      truncationGaps(true, `backups on ${inSentence(notAsked)} were not checked`, `backups on ${inSentence(notAsked)}`),
    );
  if (!isInconclusive) return gaps;
  return mergeGaps(gaps, {
    ...truncationGaps(true, "backups on other nodes' local storages were not checked", "backups on other nodes' local storages"),
    coverage: 'unknown',
  });
}

async function readGuestLeftOut(call: Call, guest: Guest, config: GuestConfig | undefined): Promise<Reading<LeftOut>> {
  if (config === undefined) return withGaps(NOTHING_LEFT_OUT);
  // Only the storages' definitions show whether a bind mount lies on a file server.
  const hasBind = config.disks.some(({ kind }) => kind === 'bind');
  const { data = [], ...gaps } = hasBind ? await attemptReading(() => readStorageDefinitions(call)) : withGaps([]);
  const leftOut = await readLeftOutOf(call, [{ guest, config }], data);
  return withGaps(leftOut.get(guest.vmid) ?? NOTHING_LEFT_OUT, gaps);
}

/**
 * If the token lacks Datastore.Audit on /storage, reports that some storages may be hidden. To save time, it doesn't work out which
 * ones.
 */
async function storageAuditGaps(call: Call): Promise<Gaps> {
  const privilege = 'Datastore.Audit';
  const path = '/storage';
  const held = await attempt({}, () => call.rights.has(privilege, path));
  if (held.data !== false) return NO_GAPS;
  return hiddenGaps([{ what: 'storages', privilege, path }]);
}

interface PlacedCopies extends Pick<StorageBackups, 'storage' | 'node' | 'isByLogs'> {
  readonly copies: readonly BackupCopy[];
}

/** Leaves out storages that couldn't be read, which would otherwise appear to have no backups. */
function placesRead({ readings }: SearchedStorages): readonly PlacedCopies[] {
  return readings.flatMap(({ place: { storage, shared, node }, reading }) =>
    reading !== undefined && !reading.isRefused && (reading.data.length > 0 || reading.problems.length === 0)
      ? [{ storage, node: shared ? undefined : node, copies: reading.data }]
      : [],
  );
}

async function readPlacesLogged(
  call: Call,
  inventory: Inventory,
  guest: Guest,
  { readings }: SearchedStorages,
  listed: readonly PlacedCopies[],
): Promise<Reading<readonly PlacedCopies[]>> {
  const refused = readings.filter(({ reading }) => reading?.isRefused);
  const places = refused.map(({ place }) => ({ ...place, node: place.shared ? undefined : place.node }));
  if (places.length === 0) return withGaps([]);
  const known = listed.flatMap(({ copies }) => copies);
  const { data, ...gaps } = await readLoggedBackups(call, inventory, places, [guest], known);
  const logged = places.map(({ storage, node }) => ({
    storage,
    node,
    isByLogs: true,
    copies: data.copies.filter((copy) => copy.storage === storage && copy.node === node),
  }));
  return withGaps(logged, gaps);
}

function placesListed(listing: ServerListing | undefined, { vmid }: Guest): readonly PlacedCopies[] {
  const own = listing === undefined ? [] : listedCopies(listing).filter((copy) => copy.vmid === vmid);
  return (listing?.joined ?? []).map(({ storage }) => ({
    storage,
    node: undefined,
    copies: own.filter((c) => c.storage === storage),
  }));
}

/** Expects the newest copy first. */
export function summarize({ storage, node, isByLogs, copies }: PlacedCopies, now: number): StorageBackups {
  const finished = copies.filter(({ unfinished }) => unfinished !== true);
  return {
    storage,
    node,
    isByLogs,
    count: countOfCopies(finished),
    newest: copies.find((copy) => flawOf(copy, now) === undefined),
    oldest: finished.findLast(({ time, standsFor = 1 }) => time !== undefined && standsFor === 1)?.time,
    protectedCount: copies.filter((copy) => copy.protected === true).length,
  };
}
