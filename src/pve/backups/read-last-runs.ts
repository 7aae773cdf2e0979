/** The last run of each of a node's backup jobs and scripts, with what its log says. */

import { eachOnItsNode } from '../../api/fan-out.ts';
import { type Gaps, type Reading, withGaps } from '../../api/reading.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { DAY } from '../../util/time/durations.ts';
import { UNKNOWN_SCHEDULE } from '../../util/time/schedule.ts';
import type { Call } from '../api/call.ts';
import type { Guest, Inventory } from '../inventory/read-inventory.ts';
import { newestTaskFirst, ranSince, readTasks, type Task, type TaskQuery, taskVmid } from '../tasks/read-tasks.ts';
import { latestPerTimeOfDay } from '../tasks/streaks.ts';
import { type BackupLog, mayHaveMade, mayHold, type RunsByGuest, readBackupLog, runsByGuest } from './read-backup-log.ts';

/** How far back a node's backup tasks are listed, in seconds. */
const BACKUP_HISTORY = 60 * DAY;
const PER_NODE = 500;

export interface LastRuns {
  /** Newest first. */
  readonly logs: readonly BackupLog[];
  readonly byGuest: RunsByGuest;
  /** The guests whose last backup may be in a log that the limit left unread. */
  readonly unsearched: readonly Guest[];
}

export interface LastRunsQuery {
  readonly nodes: readonly string[];
  /** Leaves out the runs that name another guest. */
  readonly vmids?: readonly number[];
  /** Maximum number of logs to read for each node, unless the call reads everything. */
  readonly logs: number;
}

/** The request stays the same all day, so that its readers share the response. */
export function historyQuery(call: Call): TaskQuery & { readonly since: number } {
  const today = Math.floor(call.now() / 1000 / DAY) * DAY;
  return { type: 'vzdump', since: today - BACKUP_HISTORY, perNode: PER_NODE };
}

interface BackupHistory {
  readonly tasks: readonly Task[];
  /** How far back the list reaches, in seconds since the epoch. */
  readonly since: number;
}

/**
 * Lists a node's backup tasks, newest first.
 *
 * Source: GET /nodes/{node}/tasks?typefilter=vzdump.
 */
export async function readBackupHistory(call: Call, inventory: Inventory, node: string): Promise<Reading<BackupHistory>> {
  const query = historyQuery(call);
  // The older runs only say for how long a job has been failing.
  const completeSince = query.since + BACKUP_HISTORY + DAY - UNKNOWN_SCHEDULE;
  const { data, ...gaps } = await readTasks(call, inventory, { ...query, node, completeSince });
  const cutAt = data.more ? data.tasks.at(-1)?.start : data.keptSince.get(node);
  return { data: { tasks: data.tasks, since: cutAt ?? query.since }, ...gaps };
}

/** Reads the last runs of the past eight days. Takes one request for each node, and usually one for each job. */
export async function readLastRuns(call: Call, inventory: Inventory, query: LastRunsQuery): Promise<Reading<LastRuns>> {
  const { nodes, vmids } = query;
  const lists = await Promise.all(nodes.map((node) => readBackupHistory(call, inventory, node)));
  const perNode = lists.map(({ data }) => recentOf(data.tasks, call.now() / 1000, vmids));
  const wanted = perNode.map(lastOfEachJob);
  const out = await eachOnItsNode(
    call,
    wanted.flatMap((tasks) => tasks.slice(0, query.logs)).sort(newestTaskFirst),
    readBackupLog,
  );
  const usual = out.results.map(({ data }) => data);
  const guests = inventory.guests.filter(({ vmid, template }) => !template && vmids?.includes(vmid) !== false);
  const beyond = wanted.map((tasks) => tasks.slice(query.logs));
  const further = call.readsAll
    ? await Promise.all(beyond.map((tasks) => readUntilFound(call, tasks, missingFrom(usual, guests))))
    : [];
  const logs = [...usual, ...further.flatMap(({ data }) => data)].sort((a, b) => newestTaskFirst(a.task, b.task));
  const byGuest = runsByGuest(perNode.flat().sort(newestTaskFirst), logs);
  const skipped = call.readsAll ? [] : beyond.flat();
  const unsearched = inventory.guests.filter((guest) => isUnsearched(guest, byGuest, skipped));
  return withGaps({ logs, byGuest, unsearched }, ...lists, out.gaps, ...further);
}

/** Reads one log after the other, skipping those that can only hold guests that have been found. */
async function readUntilFound(
  call: Call,
  tasks: readonly Task[],
  guests: readonly Guest[],
): Promise<Reading<readonly BackupLog[]>> {
  const logs: BackupLog[] = [];
  const gaps: Gaps[] = [];
  let missing = guests;
  for (const task of tasks.toSorted(newestTaskFirst)) {
    if (!missing.some((guest) => mayHold(task, guest))) continue;
    const out = await eachOnItsNode(call, [task], readBackupLog);
    logs.push(...out.results.map(({ data }) => data));
    gaps.push(out.gaps);
    missing = missingFrom(logs, missing);
  }
  return withGaps(logs, ...gaps);
}

function missingFrom(logs: readonly BackupLog[], guests: readonly Guest[]): readonly Guest[] {
  const found = new Set(logs.flatMap((log) => log.guests).map(({ vmid }) => vmid));
  return guests.filter(({ vmid }) => !found.has(vmid));
}

/**
 * Reads the last runs on a guest's node one by one, until it finds the guest's. A token without Sys.Audit sees only its own runs.
 *
 * @param maxLogs maximum number of logs to read, besides those of the runs that may have made its newest backup
 * @param newest the time of that backup, in seconds since the epoch
 */
export async function readLastRunOf(
  call: Call,
  inventory: Inventory,
  guest: Guest,
  maxLogs: number,
  newest?: number,
): Promise<Reading<LastRuns>> {
  const { node, vmid } = guest;
  const now = call.now() / 1000;
  const listed = await readBackupHistory(call, inventory, node);
  const tasks = recentOf(listed.data.tasks, now, [vmid]);
  const wanted = lastOfEachJob(tasks);
  const makers = newest === undefined ? [] : tasks.filter((task) => mayHaveMade(task, guest, newest));
  const chosen = new Set([...wanted.slice(0, maxLogs), ...makers.slice(0, maxLogs)]);
  const logs: BackupLog[] = [];
  for (const task of [...chosen].sort(newestTaskFirst)) {
    const log = await readBackupLog(call, task);
    logs.push(log);
    if (task.id !== undefined || log.guests.some((saved) => saved.vmid === vmid)) break;
  }
  const byGuest = runsByGuest(tasks, logs);
  const skipped = wanted.filter((task) => !chosen.has(task));
  return withGaps({ logs, byGuest, unsearched: isUnsearched(guest, byGuest, skipped) ? [guest] : [] }, listed);
}

/** A guest that was found in a log is taken as searched. Otherwise every node with an hourly job would have a gap. */
function isUnsearched(guest: Guest, byGuest: RunsByGuest, skipped: readonly Task[]): boolean {
  const [last] = byGuest.get(guest.vmid) ?? [];
  return !guest.template && last?.errors === undefined && skipped.some((task) => mayHold(task, guest));
}

/** The runs that ended in the past eight days, without those that name a guest other than `vmids`. */
function recentOf(tasks: readonly Task[], now: number, vmids: readonly number[] | undefined): readonly Task[] {
  return tasks.filter((task) => {
    const vmid = taskVmid(task);
    const isOthers = vmid !== undefined && vmids?.includes(vmid) === false;
    return task.state !== 'running' && ranSince(task, now - UNKNOWN_SCHEDULE) && !isOthers;
  });
}

/**
 * The newest run comes first, then the runs of several guests, which a few backups by hand must not crowd out. Nor must an hourly
 * job crowd out the nightly one, which is usually the longest run of the day.
 */
function lastOfEachJob(tasks: readonly Task[]): readonly Task[] {
  const named = tasks.filter(({ id }) => id !== undefined);
  const ofOne = [...groupBy(named, ({ id }) => id).values()].map(([newest]) => newest);
  const ofSeveral = latestPerTimeOfDay(tasks.filter(({ id }) => id === undefined));
  const ofLastDay = ofSeveral.filter(({ start = 0 }) => start > (tasks[0]?.start ?? 0) - DAY);
  const longest = ofLastDay.toSorted((a, b) => durationOf(b) - durationOf(a)).slice(0, 1);
  return [...new Set([...tasks.slice(0, 1), ...longest, ...ofSeveral, ...ofOne])];
}

function durationOf({ start = 0, end = start }: Task): number {
  return end - start;
}
