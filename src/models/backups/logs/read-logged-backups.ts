/** Searches the logs of backup tasks for each guest's last backups. Requests grow with the runs, not with the guests. */

import { sum } from '../../../answer/units.ts';
import { capFor, withinUnlessReport } from '../../../api/call.ts';
import { attemptPart, attemptReading, complete, type Gaps, gather, type Reading, withGaps } from '../../../api/reading.ts';
import type { Call } from '../../../pve/api/call.ts';
import { jobSelects } from '../../../pve/backups/job-coverage.ts';
import { type BackupLog, MAX_BACKUP_LINES, readBackupLog } from '../../../pve/backups/read-backup-log.ts';
import { readVisibleJobs, targetOf } from '../../../pve/backups/read-jobs.ts';
import type { Guest, Inventory } from '../../../pve/inventory/read-inventory.ts';
import { readStorageDefinitions } from '../../../pve/storage/read-storage.ts';
import { ALL_TASKS } from '../../../pve/tasks/read-kept-since.ts';
import { hasSucceeded, newestTaskFirst, readTasks, type Task, taskVmid } from '../../../pve/tasks/read-tasks.ts';
import { groupBy } from '../../../util/collections/group-by.ts';
import { unique } from '../../../util/collections/unique.ts';
import { DAY } from '../../../util/time/durations.ts';
import { LIMIT_MS } from '../../../util/time/limits.ts';
import { allowedAge } from '../../../util/time/schedule.ts';
import type { BackupCopy } from '../copy.ts';
import type { LogHistory } from './log-evidence.ts';
import { type BackupSettings, isConclusive, loggedCopies, type UnlistedPlace } from './logged-copies.ts';
import {
  failedRunsOfJob,
  mayHaveSaved,
  runsAnywhere,
  runsBeside,
  runsByHand,
  runsOfFormerJobs,
  runsOfJob,
  runsOfScript,
} from './runs-to-read.ts';

/** Maximum number of logs to read per node. A script makes a run for each guest. */
const MAX_LOGS = 150;

export interface LoggedBackups {
  readonly copies: readonly BackupCopy[];
  readonly history: LogHistory;
}

interface Search extends BackupSettings {
  readonly call: Call;
  readonly inventory: Inventory;
  readonly now: number;
  readonly maxAge: number | undefined;
  /** By node, newest first. */
  readonly runs: Map<string, readonly Task[]>;
  readonly listedSince: Map<string, number>;
  readonly tried: Set<Task>;
  /** The nodes that are asked for no further log. */
  readonly spent: Set<string>;
  readonly logs: BackupLog[];
  /** By vmid. */
  readonly copies: Map<number | undefined, BackupCopy[]>;
  /** The guests that a log shows to have failed. */
  readonly failing: Set<number>;
  readonly gaps: Gaps[];
}

/**
 * Source: GET /nodes/{node}/tasks?typefilter=vzdump, and GET /nodes/{node}/tasks/{upid}/log. While all is well, that is one log for
 * each job and node.
 *
 * @param listed the backups that lists have shown
 * @param maxAge in seconds; overrides the limit derived from the schedules
 */
export async function readLoggedBackups(
  call: Call,
  inventory: Inventory,
  places: readonly UnlistedPlace[],
  guests: readonly Guest[],
  listed: readonly BackupCopy[],
  maxAge?: number,
): Promise<Reading<LoggedBackups>> {
  const { data, ...gaps } = await gather({
    jobs: readVisibleJobs(call, inventory),
    definitions: attemptReading(() => readStorageDefinitions(call)),
  });
  const search: Search = {
    call,
    inventory,
    places,
    maxAge,
    now: call.now() / 1000,
    jobs: data.jobs?.filter(({ enabled }) => enabled) ?? [],
    definitions: data.definitions ?? [],
    runs: new Map(),
    listedSince: new Map(inventory.nodes.map(({ node }) => [node, Number.POSITIVE_INFINITY])),
    tried: new Set(),
    spent: new Set(),
    logs: [],
    copies: new Map(groupBy(listed, ({ vmid }) => vmid)),
    failing: new Set(),
    gaps: [gaps],
  };
  await Promise.all([...groupBy(guests, ({ node }) => node)].map(([node, own]) => searchOwnNode(search, node, own)));
  const lacking = guests.filter((guest) => lateJobsOf(search, guest).length > 0 || newestOf(search, guest) === 0);
  if (lacking.length > 0) await searchOtherNodes(search, lacking);
  const copies = guests.flatMap(({ vmid }) => search.copies.get(vmid) ?? []).filter(({ source }) => source === 'log');
  return withGaps({ copies, history: historyOf(search) }, ...search.gaps);
}

async function searchOwnNode(search: Search, node: string, guests: readonly Guest[]): Promise<void> {
  const runs = await listRuns(search, node);
  await searchRuns(search, runs, guests);
  const hasJob = (guest: Guest): boolean => search.jobs.some((job) => jobSelects(job, guest) === true);
  const withoutJob = guests.filter((guest) => !guest.template && !hasJob(guest));
  const byVmid = groupBy(runs.filter(hasSucceeded), taskVmid);
  const further = [
    ...(withoutJob.length === 0 ? [] : runsOfFormerJobs(runs, search.now)),
    ...guests.flatMap(({ vmid }) => runsBeside(byVmid.get(vmid) ?? [], search.now)),
    ...withoutJob.flatMap(({ vmid }) => runsOfScript(byVmid.get(vmid) ?? [], search.now)),
  ];
  for (const task of further) if (isReadable(search, task)) await readLog(search, task);
}

/** The guests may have been migrated since their last backup. */
async function searchOtherNodes(search: Search, guests: readonly Guest[]): Promise<void> {
  const lists = await Promise.all(search.inventory.nodes.map(({ node }) => search.runs.get(node) ?? listRuns(search, node)));
  await searchRuns(search, lists.flat().sort(newestTaskFirst), guests);
}

/** Each round reads the likeliest run for each guest, which is mostly the same one. */
async function searchRuns(search: Search, runs: readonly Task[], guests: readonly Guest[]): Promise<void> {
  let open = guests;
  while (open.length > 0) {
    const next = open.map((guest) => nextRunFor(search, guest, runs));
    open = open.filter((_, at) => next[at] !== undefined);
    await Promise.all(unique(next).map((task) => task && isReadable(search, task) && readLog(search, task)));
  }
}

function nextRunFor(search: Search, guest: Guest, runs: readonly Task[]): Task | undefined {
  const { now, failing } = search;
  const since = (time: number) => runs.filter((task) => (task.end ?? now) > time);
  const ownSince = (time: number) => since(time).filter((task) => mayHaveSaved(task, guest, now));
  const ofJobs = lateJobsOf(search, guest).flatMap(({ job, newest, dueSince }) => [
    ...runsOfJob(ownSince(newest), job, dueSince),
    ...(failing.has(guest.vmid) ? failedRunsOfJob(ownSince(newest), job) : []),
    ...runsAnywhere(since(newest), job, dueSince),
  ]);
  const isOpen = (task: Task): boolean => isReadable(search, task);
  return ofJobs.find(isOpen) ?? runsByHand(ownSince(newestOf(search, guest))).find(isOpen);
}

/** The guest's jobs whose storage can't be listed on some node, and whose recent backup hasn't been found. */
function lateJobsOf(search: Search, guest: Guest) {
  return search.jobs.flatMap((job) => {
    const target = targetOf(job, guest.node);
    const isUnlisted = search.places.some(({ storage, listed }) => storage === target && !listed?.has(guest.vmid));
    if (!isUnlisted || jobSelects(job, guest) !== true) return [];
    const newest = newestOf(search, guest, target);
    const dueSince = search.now - (search.maxAge ?? allowedAge(job));
    return newest < dueSince ? [{ job, newest, dueSince }] : [];
  });
}

/** The time of the newest backup found so far, or 0. */
function newestOf({ copies }: Search, { vmid }: Guest, storage?: string): number {
  const there = copies.get(vmid)?.filter((copy) => (storage ?? copy.storage) === copy.storage) ?? [];
  return Math.max(0, ...there.map(({ time = 0 }) => time));
}

/** Lists all that the node has kept, because a job may have stopped months ago. */
async function listRuns(search: Search, node: string): Promise<readonly Task[]> {
  const { call, inventory, now, jobs, maxAge = DAY } = search;
  const completeSince = now - Math.max(maxAge, ...jobs.map(allowedAge));
  const read = readTasks(call, inventory, { node, type: 'vzdump', perNode: ALL_TASKS, completeSince });
  const { data, ...gaps } = await attemptPart(withinUnlessReport(call, LIMIT_MS.backupRun), 'the list of backup tasks', read, {
    node,
  });
  const isListed = data?.answered === 1 && gaps.problems.length === 0;
  // Without this privilege, the list has only the token's own runs.
  if (isListed && (await call.rights.has('Sys.Audit', `/nodes/${node}`)))
    search.listedSince.set(node, data.keptSince.get(node) ?? 0);
  else search.gaps.push(gaps);
  search.runs.set(node, data?.tasks ?? []);
  return data?.tasks ?? [];
}

function isReadable({ call, tried, spent }: Search, task: Task): boolean {
  return !tried.has(task) && !spent.has(task.node) && call.remaining() > LIMIT_MS.afterBackupLogs;
}

async function readLog(search: Search, task: Task): Promise<void> {
  const { call, tried, spent, logs, copies } = search;
  const { node } = task;
  tried.add(task);
  if ([...tried].filter((one) => one.node === node).length >= capFor(call, MAX_LOGS)) spent.add(node);
  const read = readBackupLog(call, task).then(complete);
  const ms = Math.min(LIMIT_MS.backupLog, call.remaining() - LIMIT_MS.afterBackupLogs);
  const { data: log, ...gaps } = await attemptPart(withinUnlessReport(call, ms), 'the log of a backup task', read, { node });
  search.gaps.push(gaps);
  if (gaps.problems.some(({ kind, broken }) => kind === 'timeout' || kind === 'forbidden' || broken)) spent.add(node);
  if (log === undefined) return;
  logs.push(log);
  for (const { vmid, result } of log.guests) if (result === 'failed') search.failing.add(vmid);
  for (const copy of loggedCopies(log, search)) copies.set(copy.vmid, [...(copies.get(copy.vmid) ?? []), copy]);
  const lines = sum(logs.filter((one) => one.task.node === node).map(({ length }) => length));
  if (lines >= capFor(call, MAX_BACKUP_LINES)) spent.add(node);
}

function historyOf(search: Search): LogHistory {
  const { runs, listedSince, logs } = search;
  const read = new Set(logs.filter((log) => isConclusive(log, search)).map(({ task }) => task));
  return { logs, listedSince, unread: [...runs.values()].flat().filter((task) => !read.has(task)) };
}
