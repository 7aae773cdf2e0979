/** Reads and judges the guests of one page of check_backup_coverage. */

import type { SortKey } from '../../answer/spec.ts';
import { capFor } from '../../api/call.ts';
import { attemptReading, NO_GAPS, type Reading, withGaps } from '../../api/reading.ts';
import { type BackupCopy, type CreationTimes, NO_CREATION_TIMES } from '../../models/backups/copy.ts';
import { backupJudge, type GuestCoverage } from '../../models/backups/coverage.ts';
import { coverageRank } from '../../models/backups/coverage-issues.ts';
import { gapsAbout } from '../../models/backups/guest-gaps.ts';
import { type ClusterBackups, readClusterBackups, withLogs } from '../../models/backups/read-coverage.ts';
import { readCreationTimes, undatedAmong } from '../../models/backups/read-creation-times.ts';
import { readLeftOut } from '../../models/backups/read-left-out.ts';
import { readServers, SCAN, type ServerScan, unscanned } from '../../models/backups/scan-servers.ts';
import { readPageSnapshots, type SnapshotPart } from '../../models/backups/servers/read-page-snapshots.ts';
import type { CoverageOptions } from '../../models/backups/verdict.ts';
import type { Call } from '../../pve/api/call.ts';
import { jobCoverage, selectionGaps } from '../../pve/backups/job-coverage.ts';
import {
  type BackupRuns,
  isLastLogUnread,
  type NewestBackup,
  readBackupRuns,
  withRunsThatMade,
} from '../../pve/backups/read-backup-runs.ts';
import { withRefusedRuns } from '../../pve/backups/read-failed-runs.ts';
import { readVisibleJobs } from '../../pve/backups/read-jobs.ts';
import { type Guest, type Inventory, storageCoverage } from '../../pve/inventory/read-inventory.ts';
import { hiddenDetails } from '../../pve/storage/read-backups.ts';
import { readStorageDefinitions, type StorageDefinition } from '../../pve/storage/read-storage.ts';
import type { PageRequest } from '../../toolkit/define-tool.ts';
import { UNKNOWN_SCHEDULE } from '../../util/time/schedule.ts';
import { RUNS_SPAN } from './by-day.ts';

/** Maximum number of backup logs to read for the day-by-day history. */
const MAX_LOGS = 60;
/** Maximum number of backup logs to read if only each guest's last run matters. */
const MAX_LAST_LOGS = 10;
/** Maximum number of further logs to read for the guests whose newest backup wasn't among those. */
const MAX_FURTHER_LOGS = 3;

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
  readonly runs: BackupRuns;
  /** The number of guests whose recent backup's log wasn't searched for errors. */
  readonly unsearched: number;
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
  const reach = byDay
    ? { since: page.asked - RUNS_SPAN, logs: MAX_LOGS }
    : { since: page.asked - UNKNOWN_SCHEDULE, logs: MAX_LAST_LOGS };
  const [latest, { data: reading, ...gaps }] = await Promise.all([
    readBackupRuns(call, inventory, { ...reach, byDay, vmids: new Set(guests.map(({ vmid }) => vmid)) }),
    readPageFacts(call, inventory, guests, page, options),
  ]);
  const { facts, wanted, ...rest } = reading;
  const { withMoreFailures } = latest.data;
  const judgedBy = (read: BackupRuns) =>
    wanted.map(backupJudge({ ...facts, withMoreFailures, runs: withRefusedRuns(read, facts.jobs ?? [], wanted) }, options));
  const atFirst = judgedBy(latest.data);
  const newest = atFirst.flatMap(newestIfRecent);
  const further = await withRunsThatMade(call, latest.data, newest, capFor(call, MAX_FURTHER_LOGS));
  const runs = withGaps(further.data, latest, further);
  const covered = runs.data.logs.length > latest.data.logs.length ? judgedBy(runs.data) : atFirst;
  const unsearched = newest.filter((backup) => isLastLogUnread(backup, runs.data)).length;
  const { creationTimes, definitions, jobs } = facts;
  const withoutJob = jobs && jobCoverage(jobs, guests).uncovered.length;
  const keys = rest.part?.keys ?? keysOf(covered, rest.scan);
  const data = { ...rest, covered, keys, withoutJob, creationTimes, definitions, runs: runs.data, unsearched };
  const { listing } = rest.everywhere;
  const [only] = covered;
  if (only !== undefined && guests.length === 1) return withGaps(data, await gapsAbout(call, only, listing, [gaps, runs]));
  return withGaps(data, gaps, listing?.gaps ?? NO_GAPS, await hiddenDetails(call, rest.found), runs);
}

function newestIfRecent({ guest, isRecent, good: [newest] }: GuestCoverage): readonly NewestBackup[] {
  return isRecent && newest?.time !== undefined ? [{ guest, time: newest.time }] : [];
}

/** Reads everything but the runs, on which nothing else depends. */
async function readPageFacts(
  call: Call,
  inventory: Inventory,
  guests: readonly Guest[],
  page: PageRequest,
  options: CoverageOptions,
) {
  const settingsRead = Promise.all([readVisibleJobs(call, inventory), attemptReading(() => readStorageDefinitions(call))]);
  const [[jobs, definitions], listed, storages, leftOut] = await Promise.all([
    settingsRead,
    readClusterBackups(call, inventory),
    storageCoverage(call),
    settingsRead.then(([known, defined]) =>
      readLeftOut(call, inventory, unscanned(guests, page.after), known.data, defined.data ?? []),
    ),
  ]);
  const scan = await readServers(call, guests, listed.data, page.after, page.limit);
  const wanted = guests.filter(({ vmid }) => scan.looksAt(vmid));
  const logged = await withLogs(call, inventory, listed.data, scan.server, wanted, options.maxAge);
  const known = {
    jobs: jobs.data,
    server: scan.server,
    definitions: definitions.data ?? [],
    allStorages: storages.coverage === 'complete',
    leftOut: leftOut.data,
    nodes: inventory.nodes,
  };
  const byGroups = { ...known, everywhere: { ...logged.data, listing: undefined }, creationTimes: NO_CREATION_TIMES };
  const keysByGroups = () => keysOf(wanted.map(backupJudge(byGroups, options)), scan);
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
  return withGaps(
    { facts: { ...known, everywhere, creationTimes: creationTimes.data, undated }, wanted, part, scan, everywhere, found },
    ...[jobs, leftOut, creationTimes, listed, logged, unread, definitions, storages, scan.server.gaps],
    selectionGaps(jobs.data ?? [], wanted),
  );
}

function keysOf(covered: readonly GuestCoverage[], { byNumber }: ServerScan): ReadonlyMap<number, SortKey> {
  return new Map(
    covered.map((c) => [c.guest.vmid, byNumber ? [SCAN, c.guest.vmid] : [coverageRank(c), c.good[0]?.time ?? 0, c.guest.vmid]]),
  );
}
