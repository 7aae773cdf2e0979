/** The last run of each of a node's backup jobs and scripts, with what its log says. */

import { DAY } from '../../answer/durations.ts';
import { fanOut } from '../../api/fan-out.ts';
import { groupBy } from '../../api/group-by.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import { UNKNOWN_SCHEDULE } from '../../tool/schedule.ts';
import type { Call } from '../api/call.ts';
import type { Guest, Inventory } from '../inventory/read-inventory.ts';
import { newestTaskFirst, parseTasks, ranSince, readTasks, type Task, taskVmid } from '../tasks/read-tasks.ts';
import { latestPerTimeOfDay } from '../tasks/streaks.ts';
import { type BackupLog, type RunsByGuest, readBackupLog, runsByGuest } from './read-backup-log.ts';

/** How far back a node's backup tasks are listed, in seconds. */
export const BACKUP_HISTORY = 60 * DAY;
const PER_NODE = 500;

export interface LastRuns {
  /** Newest first. */
  readonly logs: readonly BackupLog[];
  readonly byGuest: RunsByGuest;
}

export interface LastRunsQuery {
  readonly nodes: readonly string[];
  /** Leaves out the runs that name another guest. */
  readonly vmids?: readonly number[];
  /** Maximum number of logs to read for each node. */
  readonly logs: number;
}

/**
 * Lists a node's ended backup tasks, newest first. The request stays the same all day, so that its readers share the response.
 *
 * Source: GET /nodes/{node}/tasks?typefilter=vzdump.
 */
export async function readBackupTasks(call: Call, inventory: Inventory, node: string): Promise<Reading<readonly Task[]>> {
  const since = Math.floor(call.now() / 1000 / DAY) * DAY - BACKUP_HISTORY;
  const { data, ...gaps } = await readTasks(call, inventory, { node, type: 'vzdump', since, perNode: PER_NODE });
  return { data: data.tasks.filter(({ state }) => state !== 'running'), ...gaps };
}

/** Reads the last runs of the past eight days. Takes one request for each node, and usually one for each job. */
export async function readLastRuns(call: Call, inventory: Inventory, query: LastRunsQuery): Promise<Reading<LastRuns>> {
  const { nodes, vmids } = query;
  const lists = await Promise.all(nodes.map((node) => readBackupTasks(call, inventory, node)));
  const perNode = lists.map(({ data }) => recentOf(data, call.now() / 1000, vmids));
  const out = await fanOut(
    call,
    perNode.flatMap((tasks) => lastOfEachJob(tasks).slice(0, query.logs)).sort(newestTaskFirst),
    ({ node }) => ({ node }),
    (task) => readBackupLog(call, task),
  );
  const logs = out.results.map(({ data }) => data);
  return withGaps({ logs, byGuest: runsByGuest(perNode.flat().sort(newestTaskFirst), logs) }, ...lists, out.gaps);
}

/**
 * Reads the last runs on a guest's node one by one, until it finds the guest's. A token without Sys.Audit sees only its own runs.
 *
 * @param maxLogs maximum number of logs to read
 */
export async function readLastRunOf(call: Call, { node, vmid }: Guest, maxLogs: number): Promise<LastRuns> {
  const now = call.now() / 1000;
  const since = Math.floor(now / DAY) * DAY - UNKNOWN_SCHEDULE;
  const { data } = await call.get('/nodes/{node}/tasks', { node }, { typefilter: 'vzdump', since, limit: PER_NODE });
  const tasks = recentOf(parseTasks(data), now, [vmid]).toSorted(newestTaskFirst);
  const logs: BackupLog[] = [];
  for (const task of lastOfEachJob(tasks).slice(0, maxLogs).sort(newestTaskFirst)) {
    const log = await readBackupLog(call, task);
    logs.push(log);
    if (task.id !== undefined || log.guests.some((guest) => guest.vmid === vmid)) break;
  }
  return { logs, byGuest: runsByGuest(tasks, logs) };
}

/** The runs that ended in the past eight days, without those that name a guest other than `vmids`. */
function recentOf(tasks: readonly Task[], now: number, vmids: readonly number[] | undefined): readonly Task[] {
  return tasks.filter((task) => {
    const vmid = taskVmid(task);
    const isOthers = vmid !== undefined && vmids?.includes(vmid) === false;
    return task.state !== 'running' && ranSince(task, now - UNKNOWN_SCHEDULE) && !isOthers;
  });
}

/** The newest run comes first, then the runs of several guests, which a few backups by hand must not crowd out. */
function lastOfEachJob(tasks: readonly Task[]): readonly Task[] {
  const named = tasks.filter(({ id }) => id !== undefined);
  const ofOne = [...groupBy(named, ({ id }) => id).values()].map(([newest]) => newest);
  const ofSeveral = latestPerTimeOfDay(tasks.filter(({ id }) => id === undefined));
  return [...new Set([...tasks.slice(0, 1), ...ofSeveral, ...ofOne])];
}
