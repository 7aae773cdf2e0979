/** Reads and judges the guests of one page of check_backup_coverage. */

import type { SortKey } from '../../answer/spec.ts';
import { attemptReading, NO_GAPS, type Reading, withGaps } from '../../api/reading.ts';
import { interleave } from '../../logs/incidents.ts';
import { type BackupCopy, type CreationTimes, NO_CREATION_TIMES } from '../../models/backups/copy.ts';
import { backupJudge, type GuestCoverage } from '../../models/backups/coverage.ts';
import { coverageRank } from '../../models/backups/coverage-issues.ts';
import { gapsAbout } from '../../models/backups/guest-gaps.ts';
import { type BackupHistory, mayHaveSaved } from '../../models/backups/history/history.ts';
import type { Search } from '../../models/backups/history/log-search.ts';
import { readBackupHistory } from '../../models/backups/history/read-history.ts';
import { type ClusterBackups, readClusterBackups } from '../../models/backups/read-coverage.ts';
import { readCreationTimes, undatedAmong } from '../../models/backups/read-creation-times.ts';
import { readLeftOut, readRearrangedGuests } from '../../models/backups/read-left-out.ts';
import { withLogs } from '../../models/backups/read-logged-backups.ts';
import { readServers, SCAN, type ServerScan, unscanned } from '../../models/backups/scan-servers.ts';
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
import { RUNS_SPAN } from './by-day.ts';

/** Maximum number of backup logs to read for the day-by-day history. */
const MAX_LOGS = 60;

export interface CoveragePage {
  readonly covered: readonly GuestCoverage[];
  /** The order of the rows, by vmid. It is the same on every page. */
  readonly keys: ReadonlyMap<number, SortKey>;
  /** How many of all the guests asked for are in no job, on this page or another; undefined if jobs can't be read. */
  readonly withoutJob: number | undefined;
  /** Set if there are too many snapshots for one answer. */
  readonly part: SnapshotPart | undefined;
  readonly scan: ServerScan;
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
  { guests, maxAge, byDay }: CoverageQuery,
  page: PageRequest,
): Promise<Reading<CoveragePage>> {
  const options = { now: page.asked, maxAge };
  const settingsRead = Promise.all([readVisibleJobs(call, inventory), attemptReading(() => readStorageDefinitions(call))]);
  const [[jobs, definitions], listed, storages, leftOut] = await Promise.all([
    settingsRead,
    readClusterBackups(call, inventory),
    storageCoverage(call),
    settingsRead.then(([known, defined]) =>
      readLeftOut(call, inventory, unscanned(guests, page.after), known.data, defined.data ?? []),
    ),
    // The latest logs are read now, because slow lists can use up the time. Their gaps come with the later search.
    readBackupHistory(call, inventory, { guests: unscanned(guests, page.after) }),
  ]);
  const scan = await readServers(call, inventory, guests, listed.data, page.after, page.limit);
  const wanted = guests.filter(({ vmid }) => scan.looksAt(vmid));
  const logged = await withLogs(call, inventory, listed.data, scan.server, {
    guests: wanted,
    maxAge,
    also: byDay ? [recentRunsSearch(wanted)] : [],
  });
  const { history, historyGaps } = logged.data;
  const rearranged = await readRearrangedGuests(call, inventory, wanted, history, leftOut.data);
  const known = {
    jobs: jobs.data,
    server: scan.server,
    definitions: definitions.data ?? [],
    allStorages: storages.coverage === 'complete',
    leftOut: new Map([...leftOut.data, ...rearranged.data]),
    nodes: inventory.nodes,
  };
  const byGroups = { ...known, everywhere: { ...logged.data, listing: undefined }, creationTimes: NO_CREATION_TIMES };
  const keysByGroups = () => sortKeysByVmid(wanted.map(backupJudge(byGroups, options)), scan);
  const { data: read, ...unread } = await readPageSnapshots(
    call,
    logged.data,
    wanted,
    page,
    scan.byNumber ? undefined : keysByGroups,
  );
  const { everywhere, part } = read;
  const found = [...everywhere.backups, ...scan.server.backups];
  const creationTimes = await readCreationTimes(call, inventory, wanted, found, everywhere.listing);
  const undated = undatedAmong(wanted, creationTimes);
  const covered = wanted.map(backupJudge({ ...known, everywhere, creationTimes: creationTimes.data, undated }, options));
  const data = {
    ...{ covered, part, scan, everywhere, found, history },
    keys: part?.keys ?? sortKeysByVmid(covered, scan),
    withoutJob: jobs.data && jobCoverage(jobs.data, guests).uncovered.length,
    creationTimes: creationTimes.data,
    definitions: known.definitions,
  };
  const undecided = selectionGaps(jobs.data ?? [], wanted);
  const gaps = [
    jobs,
    leftOut,
    rearranged,
    creationTimes,
    logged,
    listed,
    unread,
    definitions,
    storages,
    scan.server.gaps,
    undecided,
  ];
  const { listing } = everywhere;
  const [only] = covered;
  if (only !== undefined && guests.length === 1)
    return withGaps(data, await gapsAbout(call, only, listing, [...gaps, historyGaps]));
  return withGaps(data, ...gaps, listing?.gaps ?? NO_GAPS, await hiddenDetails(call, found), historyGaps);
}

/** Each node's newest run comes before any node's second, so that one with an hourly job doesn't take all the requests. */
function recentRunsSearch(guests: readonly Guest[]): Search {
  return ({ tasks, now }) => {
    const runs = tasks.filter((task) => isMultiGuestBackup(task) && wasActiveAfter(task, now - RUNS_SPAN));
    const relevant = runs.filter((task) => guests.some((guest) => mayHaveSaved(task, guest, now)));
    return interleave([...groupBy(relevant, ({ node }) => node).values()]).slice(0, MAX_LOGS);
  };
}

function sortKeysByVmid(covered: readonly GuestCoverage[], { byNumber }: ServerScan): ReadonlyMap<number, SortKey> {
  return new Map(
    covered.map((coverage) => [
      coverage.guest.vmid,
      byNumber ? [SCAN, coverage.guest.vmid] : [coverageRank(coverage), coverage.good[0]?.time ?? 0, coverage.guest.vmid],
    ]),
  );
}
