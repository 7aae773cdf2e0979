/** Reads and judges the guests of one page of check_backup_coverage. */

import type { SortKey } from '../../answer/spec.ts';
import { attemptReading, NO_GAPS, type Reading, withGaps } from '../../api/reading.ts';
import { interleave } from '../../logs/incidents.ts';
import { type BackupCopy, type CreationTimes, NO_CREATION_TIMES } from '../../models/backups/copy.ts';
import { createBackupJudge, type GuestCoverage } from '../../models/backups/coverage.ts';
import { coverageRank } from '../../models/backups/coverage-issues.ts';
import { backupGapsForGuest } from '../../models/backups/guest-gaps.ts';
import { type BackupHistory, mayHaveSaved } from '../../models/backups/history/history.ts';
import type { Search } from '../../models/backups/history/log-search.ts';
import { readBackupHistory } from '../../models/backups/history/read-history.ts';
import { type ClusterBackups, readClusterBackups } from '../../models/backups/read-coverage.ts';
import { readCreationTimes, undatedAmong } from '../../models/backups/read-creation-times.ts';
import { readLeftOut, readRearrangedGuests } from '../../models/backups/read-left-out.ts';
import { addLoggedBackups } from '../../models/backups/read-logged-backups.ts';
import { listUnscannedGuests, SCAN_KEY_PREFIX, type ServerScan, scanBackupServers } from '../../models/backups/scan-servers.ts';
import { readPageSnapshots, type SnapshotPart } from '../../models/backups/servers/read-page-snapshots.ts';
import type { Call } from '../../pve/api/call.ts';
import { jobCoverage, selectionGaps } from '../../pve/backups/job-coverage.ts';
import { readVisibleJobs } from '../../pve/backups/read-jobs.ts';
import { type Guest, type Inventory, storageCoverage } from '../../pve/inventory/read-inventory.ts';
import { hiddenDetails } from '../../pve/storage/read-backups.ts';
import { readStorageDefinitions, type StorageDefinition } from '../../pve/storage/read-storage.ts';
import { wasActiveAfter } from '../../pve/tasks/read-tasks.ts';
import { isMultiGuestBackup } from '../../pve/tasks/task-types.ts';
import type { PageRequest } from '../../toolkit/define-tool.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { BY_DAY_HISTORY_S } from './by-day.ts';

/** Maximum number of backup logs to read for the day-by-day history. */
const MAX_LOGS = 60;

export interface CoveragePage {
  /** The verdict on each guest, whatever its state. */
  readonly covered: readonly GuestCoverage[];
  /** The order of the rows, by vmid. It is the same on every page. */
  readonly keys: ReadonlyMap<number, SortKey>;
  /** How many of all the guests asked for are in no job, on this page or another; undefined if jobs can't be read. */
  readonly withoutJob: number | undefined;
  /** The guests whose snapshots this page read. Set only if there are too many snapshots for one answer. */
  readonly part: SnapshotPart | undefined;
  readonly scan: ServerScan;
  /** The backups on the cluster's storages. */
  readonly everywhere: ClusterBackups;
  /** Every backup that was found. */
  readonly found: readonly BackupCopy[];
  readonly creationTimes: CreationTimes;
  readonly history: BackupHistory;
  readonly definitions: readonly StorageDefinition[];
}

export interface CoverageQuery {
  readonly guests: readonly Guest[];
  readonly maxAge: number | undefined;
  /** Whether to read enough backup logs for the day-by-day history. */
  readonly byDay: boolean;
}

export async function readCoveragePage(
  call: Call,
  inventory: Inventory,
  query: CoverageQuery,
  page: PageRequest,
): Promise<Reading<CoveragePage>> {
  const { guests, maxAge } = query;
  const options = { now: page.asked, maxAge };
  const settings = await readSettingsAndLists(call, inventory, listUnscannedGuests(guests, page.after));
  const { jobs, definitions, listed, storages, leftOut } = settings;

  // Some backup servers can only be asked guest by guest, and that scan decides which guests this page covers.
  const scan = await scanBackupServers(call, inventory, guests, listed.data, page.after, page.limit);
  const pageGuests = guests.filter(({ vmid }) => scan.looksAt(vmid));
  const withLoggedBackups = await addLoggedBackups(call, inventory, listed.data, scan.server, {
    guests: pageGuests,
    maxAge,
    extraSearches: query.byDay ? [recentRunsSearch(pageGuests)] : [],
  });
  const { history, historyGaps } = withLoggedBackups.data;
  const rearranged = await readRearrangedGuests(call, inventory, pageGuests, history, leftOut.data);
  const commonFacts = {
    jobs: jobs.data,
    server: scan.server,
    definitions: definitions.data ?? [],
    allStorages: storages.coverage === 'complete',
    leftOut: new Map([...leftOut.data, ...rearranged.data]),
    nodes: inventory.nodes,
  };

  // The guests must have the same order on every page, so a provisional verdict sorts them before any snapshots are read.
  const provisionalFacts = {
    ...commonFacts,
    everywhere: { ...withLoggedBackups.data, listing: undefined },
    creationTimes: NO_CREATION_TIMES,
  };
  const provisionalKeys = () => buildSortKeys(pageGuests.map(createBackupJudge(provisionalFacts, options)), scan);
  const { data: snapshots, ...snapshotGaps } = await readPageSnapshots(
    call,
    withLoggedBackups.data,
    pageGuests,
    page,
    scan.byNumber ? undefined : provisionalKeys,
  );
  const { everywhere, part } = snapshots;

  const allBackups = [...everywhere.backups, ...scan.server.backups];
  const creationTimes = await readCreationTimes(call, inventory, pageGuests, allBackups, everywhere.listing);
  const undated = undatedAmong(pageGuests, creationTimes);
  const covered = pageGuests.map(
    createBackupJudge({ ...commonFacts, everywhere, creationTimes: creationTimes.data, undated }, options),
  );
  const data = {
    covered,
    part,
    scan,
    everywhere,
    found: allBackups,
    history,
    keys: part?.keys ?? buildSortKeys(covered, scan),
    withoutJob: jobs.data && jobCoverage(jobs.data, guests).uncovered.length,
    creationTimes: creationTimes.data,
    definitions: commonFacts.definitions,
  };

  const undecided = selectionGaps(jobs.data ?? [], pageGuests);
  const gaps = [
    jobs,
    leftOut,
    rearranged,
    creationTimes,
    withLoggedBackups,
    listed,
    snapshotGaps,
    definitions,
    storages,
    scan.server.gaps,
    undecided,
  ];
  const { listing } = everywhere;
  const [onlyGuest] = covered;
  if (onlyGuest !== undefined && guests.length === 1)
    return withGaps(data, await backupGapsForGuest(call, onlyGuest, listing, [...gaps, historyGaps]));
  return withGaps(data, ...gaps, listing?.gaps ?? NO_GAPS, await hiddenDetails(call, allBackups), historyGaps);
}

/** Reads in parallel the jobs, the storages with their lists of backups, and the volumes that the guests' backups leave out. */
async function readSettingsAndLists(call: Call, inventory: Inventory, guests: readonly Guest[]) {
  const settingsRead = Promise.all([readVisibleJobs(call, inventory), attemptReading(() => readStorageDefinitions(call))]);
  const [[jobs, definitions], backupLists, storageGaps, leftOut] = await Promise.all([
    settingsRead,
    readClusterBackups(call, inventory),
    storageCoverage(call),
    settingsRead.then(([jobs, definitions]) => readLeftOut(call, inventory, guests, jobs.data, definitions.data ?? [])),
    // Fetch the latest logs ahead, because slow lists can use up the time. `withLogs` uses them, and reports their gaps.
    readBackupHistory(call, inventory, { guests }),
  ]);
  return { jobs, definitions, listed: backupLists, storages: storageGaps, leftOut };
}

/**
 * Chooses the logs to read for the day-by-day history. Each node's newest run comes before any node's second, so that one
 * with an hourly job doesn't take all the requests.
 */
function recentRunsSearch(guests: readonly Guest[]): Search {
  return ({ tasks, now }) => {
    const runs = tasks.filter((task) => isMultiGuestBackup(task) && wasActiveAfter(task, now - BY_DAY_HISTORY_S));
    const relevant = runs.filter((task) => guests.some((guest) => mayHaveSaved(task, guest, now)));
    return interleave([...groupBy(relevant, ({ node }) => node).values()]).slice(0, MAX_LOGS);
  };
}

/** Sorts the worst guest first, or by VMID if the scan spans several pages. */
function buildSortKeys(covered: readonly GuestCoverage[], { byNumber }: ServerScan): ReadonlyMap<number, SortKey> {
  return new Map(
    covered.map((coverage) => [
      coverage.guest.vmid,
      byNumber
        ? [SCAN_KEY_PREFIX, coverage.guest.vmid]
        : [coverageRank(coverage), coverage.good[0]?.time ?? 0, coverage.guest.vmid],
    ]),
  );
}
