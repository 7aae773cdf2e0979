import { attemptReading } from '../../api/attempt.ts';
import { capGaps, deniedAsHidden, unreadGaps } from '../../api/make-gaps.ts';
import { mergeGaps, type Reading } from '../../api/reading.ts';
import { whyUnusable } from '../../models/backups/backup-flaws.ts';
import { bestCopy } from '../../models/backups/best-copy.ts';
import { type BackupCopy, copiesByGuest } from '../../models/backups/copy.ts';
import { readClusterBackups, readServerBackups, usesLogs, withSnapshots } from '../../models/backups/read-coverage.ts';
import { readCreationTimes } from '../../models/backups/read-creation-times.ts';
import { addLoggedBackups } from '../../models/backups/read-logged-backups.ts';
import { withServerFacts } from '../../models/backups/server-facts.ts';
import type { Call } from '../../pve/api/call.ts';
import { type Replication, readReplication } from '../../pve/ha/read-replication.ts';
import type { Guest, Inventory } from '../../pve/inventory/inventory.ts';
import { storageCoverage } from '../../pve/inventory/inventory-gaps.ts';
import { hiddenDetails } from '../../pve/storage/read-backups.ts';
import { type GuestVolumes, readGuestVolumes } from '../../pve/storage/read-guest-volumes.ts';

/** Recovery options for a guest whose node is down. */
export interface LostGuest {
  readonly guest: Guest;
  /** The newest usable backup that is currently reachable. */
  readonly backup: BackupCopy | undefined;
  /** True if a storage wasn't listed for this guest. It may hold a backup newer than `backup`. */
  readonly hasUncheckedStorage: boolean;
  /** Locations of the guest's disks or their copies; undefined if hidden from the token. */
  readonly disks: ReturnType<GuestVolumes['of']> | undefined;
  /**
   * The guest's replication jobs; undefined if they couldn't be read. Their status is unavailable while the guest's node is down.
   */
  readonly replication: readonly Replication['job'][] | undefined;
}

/** Maximum number of guests looked up individually on a backup server where the token can't list all backups. */
const MAX_SERVER_READS = 50;

/**
 * Finds the backups and disk copies of the guests on an offline node. Sends up to four requests per storage and one for the
 * replication jobs. Backup servers may also need one request per guest, for at most `MAX_SERVER_READS` guests.
 */
export async function readLostGuests(call: Call, inventory: Inventory, node: string): Promise<Reading<readonly LostGuest[]>> {
  const guests = inventory.guests.filter((g) => g.node === node);
  const [storageGaps, clusterBackups, replication, volumes] = await Promise.all([
    storageCoverage(call),
    readClusterBackups(call, inventory),
    attemptReading(() => readReplication(call, inventory, node)),
    attemptReading(() => readGuestVolumes(call, inventory)),
  ]);
  const backups = await completeBackups(call, inventory, guests, clusterBackups.data);
  // The offline node's failure only hides the jobs' status. After any other failure, the list of jobs may be incomplete.
  const onlyThisNodeFailed = replication.problems.every(({ where }) => where.node === node);
  const jobs = onlyThisNodeFailed ? replication.data?.jobs : undefined;
  const data = guests.map((guest) => ({
    guest,
    backup: backups.findBest(guest),
    hasUncheckedStorage: backups.wasSkippedOnServer(guest) || backups.dependsOnLostLogs(guest),
    disks: volumes.data?.of(guest.vmid),
    replication: jobs?.flatMap(({ job }) => (job.vmid === guest.vmid ? [job] : [])),
  }));
  const bestBackups = data.flatMap(({ backup }) => backup ?? []);
  const hiddenDetailGaps = await hiddenDetails(call, bestBackups);
  const { serverLookups } = backups;
  return {
    data,
    ...mergeGaps(
      storageGaps,
      clusterBackups,
      ...backups.gaps,
      unreadGaps(
        guests.some(backups.dependsOnLostLogs),
        `this token can't list all backups, and the logs of the last ones are on ${node}`,
      ),
      serverLookups.gaps,
      hiddenDetailGaps,
      capGaps(
        serverLookups.stoppedAfter !== undefined,
        "some guests' backups",
        `${guests.length - serverLookups.asked.size} guests were not checked on backup servers; use check_backup_coverage node=${node}`,
      ),
      deniedAsHidden(replication, 'replication jobs'),
      deniedAsHidden(volumes, 'guest disks'),
    ),
  };
}

type StorageListings = Awaited<ReturnType<typeof readClusterBackups>>['data'];

/**
 * Adds three sources to the backups that the storages list: lookups on the backup servers that must be asked guest by guest
 * (`byGuest`), the backup servers' own snapshots, and task logs, which show the backups that the token can't list.
 */
async function completeBackups(call: Call, inventory: Inventory, guests: readonly Guest[], listings: StorageListings) {
  const [serverLookups, afterSnapshots] = await Promise.all([
    readServerBackups(call, inventory, guests, listings.byGuest, MAX_SERVER_READS),
    withSnapshots(call, listings, guests),
  ]);
  const afterLogs = await addLoggedBackups(call, inventory, afterSnapshots.data, serverLookups, { guests });
  const { backups, byGuest: serversNeedingLookups, places: backupStorages, listing } = afterLogs.data;
  const allBackups = [...backups, ...serverLookups.backups];
  const creationTimes = await readCreationTimes(call, inventory, guests, allBackups, listing);
  const backupsOf = copiesByGuest(allBackups, creationTimes.data);
  const ownBackupsOf = (guest: Guest) => withServerFacts(backupsOf(guest).ownCopies, listing, []);
  const isUsable = (backup: BackupCopy): boolean => whyUnusable(backup, call.now() / 1000) === undefined;
  return {
    serverLookups,
    gaps: [afterSnapshots, afterLogs, creationTimes],
    findBest: (guest: Guest) => bestCopy(ownBackupsOf(guest).filter(isUsable)),
    wasSkippedOnServer: ({ vmid }: Guest): boolean =>
      serversNeedingLookups.length > 0 && (!serverLookups.asked.has(vmid) || serverLookups.failed.has(vmid)),
    /** Whether only task logs show the guest's backups on some storage. The latest logs are on the node that is down. */
    dependsOnLostLogs: ({ vmid }: Guest): boolean =>
      backupStorages.some((storage) => usesLogs(storage) && !storage.listed?.has(vmid)),
  };
}
