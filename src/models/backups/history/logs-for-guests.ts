/**
 * The searches for the logs that show a guest's last backups. They dig deeper where the token gets no list of a storage's
 * backups, because the logs are then the only evidence.
 */

import { type BackupJob, targetStorageOn } from '../../../pve/backups/read-jobs.ts';
import type { Guest } from '../../../pve/inventory/read-inventory.ts';
import { hasSucceeded, newestTaskFirst, type Task, wasActiveAfter } from '../../../pve/tasks/read-tasks.ts';
import { latestPerTimeOfDay } from '../../../pve/tasks/streaks.ts';
import { isMultiGuestBackup, isTaskType } from '../../../pve/tasks/task-types.ts';
import { derive, derivedBy } from '../../../util/collections/derive.ts';
import { groupBy } from '../../../util/collections/group-by.ts';
import { unique } from '../../../util/collections/unique.ts';
import { allowedAge, UNKNOWN_SCHEDULE } from '../../../util/time/schedule.ts';
import { findDueJobs, isOtherJobsRun, wasDue } from './due-jobs.ts';
import { mayHaveRemoved } from './fates.ts';
import { awaitsFirstRun } from './first-run.ts';
import { type BackupHistory, type BackupRun, type GuestRun, hostNodesOf, mayHaveSaved, ownRunsOf, runsOn } from './history.ts';
import { guestExistsSince } from './lineage.ts';

import {
  DEEP_SEARCH_RUNS,
  endedBefore,
  endedSince,
  type HistoryQuery,
  isReadRunOf,
  listPossibleRuns,
  orderDueFirst,
  PATTERN_RUNS,
  type Search,
  SPOT_CHECK_RUNS,
  tasksOf,
} from './log-search.ts';

/** Guests that can be in the same runs, as most of a node's are. They are searched for together. */
export interface GuestGroup {
  readonly query: HistoryQuery;
  readonly guests: readonly Guest[];
  /** The runs that may have saved them, newest first. */
  readonly runs: readonly Task[];
}

/** The guests of a group that one job selects. */
export interface GroupInJob extends GuestGroup {
  readonly job: BackupJob;
}

export function groupGuestsByRuns(history: BackupHistory, query: HistoryQuery): readonly GuestGroup[] {
  return [...groupBy(query.guests, (guest) => listRunsOf(guest, history, query))].map(([runs, guests]) => ({
    query,
    guests,
    runs,
  }));
}

/** Returns the runs since a guest's creation, on the nodes where it has been. Guests with the same runs mostly share one array. */
function listRunsOf(guest: Guest, history: BackupHistory, { lacksList }: HistoryQuery): readonly Task[] {
  const hostNodes = hostNodesOf(history, guest.vmid, guest.node);
  // The creation time is ignored if backups can be listed, because a search then ends after a log or two anyway.
  const created = lacksList ? guestExistsSince(history, guest.vmid) : 0;
  const hasOwnRuns = history.tasksByGuest.get(guest.vmid)?.some((task) => isTaskType(task, 'backup'));
  const isReused = history.tasksByGuest.get(guest.vmid)?.some((task) => isTaskType(task, 'destroy'));
  const runs =
    hostNodes.length === 1 && !hasOwnRuns
      ? derive(runsOn(history, guest.node), listMultiGuestRuns)
      : hostNodes
          .flatMap((node) => tasksOf(runsOn(history, node)))
          .filter((task) => mayHaveSaved(task, guest, history.now))
          .sort(newestTaskFirst);
  if (created === 0) return runs;
  const countSinceCreation = runs.findLastIndex((task) => wasActiveAfter(task, created)) + 1;
  // If its VMID was used before, a few earlier runs show that the backups under it are another guest's.
  return takeNewest(runs, countSinceCreation + (isReused ? SPOT_CHECK_RUNS : 0));
}

/** Cached, so that equal slices are the same array: guests are grouped by its identity. */
const takeNewest = derivedBy((runs: readonly Task[], count: number) => (count < runs.length ? runs.slice(0, count) : runs));

function listMultiGuestRuns(runs: readonly BackupRun[]): readonly Task[] {
  return tasksOf(runs).filter(isMultiGuestBackup);
}

/** The time of the newest backup that can still exist, or 0. */
export function lastKeptBackupTime(results: readonly GuestRun[]): number {
  return results.find(({ fate }) => fate === 'kept')?.time ?? 0;
}

/** A guest of which no recent backup by a job has been found so far. */
interface MissingBackup {
  readonly guest: Guest;
  /** The time of its last known backup on the job's storage, or 0. */
  readonly last: number;
  readonly isFailing: boolean;
  /** True if no list shows the backups on that storage. */
  readonly restsOnLogs: boolean;
}

/** The time before which a backup is too old for the job. */
function dueSince({ job, query }: GroupInJob, { now }: BackupHistory): number {
  return now - (query.maxAge ?? allowedAge(job));
}

/** Returns the guests without a known recent backup by the job, except those that are waiting for its first run. */
function findMissingBackups(group: GroupInJob, history: BackupHistory): readonly MissingBackup[] {
  const { job, guests, query } = group;
  const since = dueSince(group, history);
  return guests.flatMap((guest) => {
    const target = job.directory ?? targetStorageOn(job, guest.node);
    const results = ownRunsOf(history, guest).filter(({ storage }) => target === undefined || storage === target);
    const last = lastKeptBackupTime(results);
    if (last >= since || awaitsFirstRun(history, job, guest)) return [];
    return { guest, last, isFailing: results.some(({ ok }) => !ok), restsOnLogs: query.unlisted?.has(target) === true };
  });
}

/** Searches for a job's last backup of each guest. The runs that other jobs account for aren't read. */
export function searchLastJobBackups(group: GroupInJob, initialHistory: BackupHistory): Search {
  const { job } = group;
  const likeliest = orderDueFirst(job, group.runs, initialHistory);
  const nodes = unique(group.runs.map(({ node }) => node));
  return (history) => {
    const missing = findMissingBackups(group, history);
    if (missing.length === 0) return [];
    const nodeRuns = nodes.flatMap((node) => runsOn(history, node));
    const otherJobsRuns = new Set(tasksOf(nodeRuns.filter((run) => isOtherJobsRun(run, job))));
    const runs = likeliest.filter((task) => !otherJobsRuns.has(task));
    // Guests that were last saved by the same run need the same logs.
    const byNeededLogs = groupBy(missing, ({ isFailing, last }) => `${isFailing} ${last && endedSince(last, runs).length}`);
    return [...byNeededLogs.values()].flatMap(([first]) => chooseRuns(first, endedSince(first.last, runs), group, history));
  };
}

/**
 * Chooses the logs to read for one missing backup.
 *
 * @param runs those since the guest's last known backup
 */
function chooseRuns(missing: MissingBackup, runs: readonly Task[], group: GroupInJob, history: BackupHistory): readonly Task[] {
  const recent = endedSince(dueSince(group, history), runs);
  const older = endedBefore(dueSince(group, history), runs);
  if (missing.restsOnLogs) {
    // Only a log can date its last backup. If it is failing, that is likeliest in a run that succeeded, and can lie far back.
    const depth = missing.isFailing ? DEEP_SEARCH_RUNS : 2 * PATTERN_RUNS;
    return [...recent, ...older.filter(hasSucceeded).slice(0, SPOT_CHECK_RUNS), ...older.slice(0, depth)];
  }
  // The list has its backups, so the logs need only show why the job fails, and whether that lasts.
  if (missing.isFailing) return [...recent, ...older.slice(0, SPOT_CHECK_RUNS)];
  const nodes = unique(recent.map(({ node }) => node));
  const nodesWithReadRun = nodes.filter((node) =>
    runsOn(history, node).some((run) => run.log?.command && isReadRunOf(group.job, run)),
  );
  return recent.filter(({ node }) => !nodesWithReadRun.includes(node));
}

/**
 * Searches a job's runs on all nodes for the backups that are still missing, because HA moves the guests of a dead node
 * without a task there. A few more runs show which guests the job selected last, and that it isn't new.
 */
export function searchOtherNodes(group: GroupInJob): Search {
  const { job } = group;
  return (history) => {
    const missing = findMissingBackups(group, history);
    const [first] = missing;
    if (first === undefined) return [];
    const possibleRuns = endedSince(
      guestExistsSince(history, first.guest.vmid),
      orderDueFirst(job, listPossibleRuns(job, history.runs), history),
    );
    const recent = endedSince(dueSince(group, history), possibleRuns);
    const isJobKnown = history.runs.some((run) => run.log?.command && isReadRunOf(job, run));
    const runsShowingJobsGuests = isJobKnown ? [] : recent.filter((task) => wasDue(job, task)).slice(0, SPOT_CHECK_RUNS);
    if (!first.restsOnLogs) return runsShowingJobsGuests;
    // For a moment after a move, a guest still shows its former uptime. Only a logged failure proves where it was.
    const beforeMove = recent.filter((task) =>
      missing.some(({ guest, isFailing }) => !isFailing || mayHaveSaved(task, guest, history.now)),
    );
    return [
      ...runsShowingJobsGuests,
      ...beforeMove,
      ...endedBefore(dueSince(group, history), possibleRuns).slice(0, SPOT_CHECK_RUNS),
    ];
  };
}

/**
 * Searches for a few backups by hand or by a script, which can be newer than the jobs'. Without a list, they also show a
 * second copy.
 */
export function searchManualBackups({ query, guests, runs }: GuestGroup): Search {
  const singleGuestRuns = runs.filter((task) => task.id !== undefined && hasSucceeded(task));
  return (history) => {
    const allSavedAt = Math.min(...guests.map((guest) => lastKeptBackupTime(ownRunsOf(history, guest))));
    const weekAgo = history.now - UNKNOWN_SCHEDULE;
    const newerSince = Math.max(allSavedAt, weekAgo);
    const manualRuns = endedSince(query.lacksList ? Math.min(allSavedAt, weekAgo) : newerSince, singleGuestRuns);
    const newest = endedSince(newerSince, runs.slice(0, SPOT_CHECK_RUNS));
    // A list shows what a job made while the guest was still in it, so only the unscheduled runs can add anything.
    const scheduledRuns = findDueJobs(
      newest.filter(hasSucceeded),
      query.lacksList ? [] : history.jobs.filter(({ enabled }) => enabled),
    );
    return [...newest.filter((task) => !scheduledRuns.has(task)), ...latestPerTimeOfDay(manualRuns).slice(0, SPOT_CHECK_RUNS)];
  };
}

/** Searches the deletions that may have removed a guest's known backups. Returns undefined if the guest has had none. */
export function searchDeletions({ tasksByGuest }: BackupHistory, vmid: number): Search | undefined {
  const deletions = tasksByGuest.get(vmid)?.filter((task) => isTaskType(task, 'delete-volume')) ?? [];
  if (deletions.length === 0) return undefined;
  return (history) => {
    const unsure = history.byGuest.get(vmid)?.filter(({ fate }) => fate === 'unsure') ?? [];
    return unsure.flatMap((run) => deletions.filter((task) => mayHaveRemoved(task, run, history)));
  };
}
