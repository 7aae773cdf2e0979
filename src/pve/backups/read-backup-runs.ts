import { eachNode, eachOnItsNode } from '../../api/fan-out.ts';
import { attempt, type Reading, withGaps } from '../../api/reading.ts';
import { inTurns } from '../../logs/incidents.ts';
import { quoted } from '../../logs/log-excerpt.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import type { Call } from '../api/call.ts';
import { type Guest, type Inventory, onlineNodes } from '../inventory/read-inventory.ts';
import { taskExcerpt } from '../tasks/failure-reason.ts';
import { keepsTasksOf } from '../tasks/read-kept-since.ts';
import { readTaskLogForSearch } from '../tasks/read-task-log.ts';
import { hasSucceeded, ranSince, readTasks, type Task, taskVmid } from '../tasks/read-tasks.ts';
import { isVague, linesOfBackup } from '../tasks/task-failure.ts';
import {
  type BackupLog,
  type GuestRun,
  MAX_BACKUP_LINES,
  mayHaveMade,
  mayHold,
  type RunsByGuest,
  readBackupLog,
  runsByGuest,
} from './read-backup-log.ts';
import { historyQuery } from './read-last-runs.ts';

/** A longer log counts as several. */
const USUAL_LINES = 3_000;

/** Results of backup runs, including runs whose backups have since been pruned. */
export interface BackupRuns {
  readonly byGuest: RunsByGuest;
  /** Newest first. */
  readonly tasks: readonly Task[];
  readonly logs: readonly BackupLog[];
  /** The runs whose logs would have mattered, but weren't read, or only in part. */
  readonly unread: readonly Task[];
  /** The nodes that may have had failed runs besides those in `byGuest`. */
  readonly withMoreFailures: ReadonlySet<string>;
  /**
   * For each node, the time from which its run history is complete, in seconds since the epoch. A node is omitted if this is
   * uncertain.
   */
  readonly knownSince: ReadonlyMap<string, number>;
}

export interface RunsQuery {
  /** In seconds since the epoch. */
  readonly since: number;
  /** Maximum number of logs to read. */
  readonly logs: number;
  /** Also determine how far back the run history is complete, at the cost of one more request per node. */
  readonly byDay: boolean;
  /** The guests that are wanted. */
  readonly vmids: ReadonlySet<number>;
}

/**
 * Reads the backup runs since a given time.
 *
 * Source: GET /nodes/{node}/tasks?typefilter=vzdump, and GET /nodes/{node}/tasks/{upid}/log for the newest runs.
 */
export async function readBackupRuns(call: Call, inventory: Inventory, query: RunsQuery): Promise<Reading<BackupRuns>> {
  const { since, byDay, vmids } = query;
  const { data, ...gaps } = await readTasks(call, inventory, { ...historyQuery(call), completeSince: since });
  const ended = data.tasks.filter((task) => task.state !== 'running' && ranSince(task, since));
  const isCut = data.more && data.tasks.every((task) => ranSince(task, since));
  const relevant = worthReading(ended, vmids);
  const { data: logs, ...unreadLogs } = await readNewestLogs(call, relevant, query.logs);
  const logOf = new Map(logs.map((log) => [log.task, log]));
  const oldest = new Map<string, number>();
  const lost = new Set<string>();
  for (const task of ended) {
    const { node, start } = task;
    if (start === undefined) continue;
    // Only the log says which guests a multi-guest run backed up. Without it, the node's history is incomplete up to and including
    // this run.
    if (taskVmid(task) === undefined && !logOf.get(task)?.guests.length) lost.add(node);
    if (!lost.has(node)) oldest.set(node, start);
  }
  const nodes = byDay ? onlineNodes(inventory) : [];
  const reach = await eachNode(call, nodes, async (_, node) => {
    // Without this privilege, the list has only the token's own runs.
    if (!(await call.rights.has('Sys.Audit', `/nodes/${node}`))) return undefined;
    return !lost.has(node) && !isCut && (await keepsTasksOf(call, node, since)) ? since : oldest.get(node);
  });
  const knownSince = new Map(reach.results.flatMap(({ item, data: time }) => (time === undefined ? [] : [[item, time]])));
  const unread = relevant.filter((task) => logOf.get(task)?.isWhole !== true);
  const missed = [...unread, ...data.tasks.filter((task) => !ranSince(task, since))].filter((task) => !hasSucceeded(task));
  const shortened = [...data.keptSince].flatMap(([node, time]) => (isCut || time !== undefined ? [node] : []));
  const withMoreFailures = new Set([...missed.map(({ node }) => node), ...shortened]);
  const runs = { byGuest: runsByGuest(ended, logs), tasks: ended, logs, knownSince, unread, withMoreFailures };
  return withGaps(runs, gaps, unreadLogs, reach.gaps);
}

/** Reads fewer logs of a node whose newest is long, or its older runs would use up the time that the verdicts need. */
async function readNewestLogs(call: Call, tasks: readonly Task[], most: number): Promise<Reading<readonly BackupLog[]>> {
  const byNode = groupBy(nodeByNode(tasks).slice(0, most), ({ node }) => node);
  const reads = [...byNode.values()].map(async (own) => {
    const newest = await readLogs(call, own.slice(0, 1));
    const affordable = Math.floor((most * USUAL_LINES) / (newest.data[0]?.length || 1));
    return [newest, await readLogs(call, own.slice(1, affordable))];
  });
  const readings = (await Promise.all(reads)).flat();
  return withGaps(
    readings.flatMap(({ data }) => data),
    ...readings,
  );
}

async function readLogs(call: Call, tasks: readonly Task[]): Promise<Reading<readonly BackupLog[]>> {
  const { results, gaps } = await eachOnItsNode(call, tasks, readBackupLog);
  return withGaps(
    results.map(({ data }) => data),
    gaps,
  );
}

/**
 * Of a single guest's runs, at most two logs matter: that of the latest success, which shows its storage and its errors, and that of
 * the latest run if it failed without a clear reason.
 */
function worthReading(tasks: readonly Task[], vmids: ReadonlySet<number>): readonly Task[] {
  const seen = new Set<number>();
  const good = new Set<number>();
  return tasks.filter((task) => {
    const vmid = taskVmid(task);
    if (vmid === undefined) return true;
    if (!vmids.has(vmid)) return false;
    const isLast = !seen.has(vmid);
    seen.add(vmid);
    return hasSucceeded(task) ? !good.has(vmid) && good.add(vmid) : isLast && isVague(task);
  });
}

/** Each node's newest run comes before any node's second, so that one with an hourly job doesn't take all the requests. */
function nodeByNode(tasks: readonly Task[]): readonly Task[] {
  return inTurns([...groupBy(tasks, ({ node }) => node).values()]);
}

/** A guest, with the time of its newest backup in seconds since the epoch. */
export interface NewestBackup {
  readonly guest: Guest;
  readonly time: number;
}

/** Whether that backup may be in a log that wasn't read, or in the part of one that wasn't. */
export function isLastLogUnread({ guest, time }: NewestBackup, { byGuest, unread }: BackupRuns): boolean {
  const read = byGuest.get(guest.vmid)?.find(({ errors }) => errors !== undefined);
  if (read !== undefined && time <= (read.task.end ?? 0)) return false;
  return unread.some((task) => mayHold(task, guest) && (task.start ?? 0) > (read?.time ?? 0));
}

/** Adds the logs of at most `max` runs that made these backups, but lay beyond the limit: behind an hourly job's, for example. */
export async function withRunsThatMade(
  call: Call,
  runs: BackupRuns,
  backups: readonly NewestBackup[],
  max: number,
): Promise<Reading<BackupRuns>> {
  const missed = backups.filter((backup) => isLastLogUnread(backup, runs));
  const makers = runs.unread
    .filter((task) => runs.logs.every((log) => log.task !== task))
    .filter((task) => missed.some(({ guest, time }) => mayHaveMade(task, guest, time)));
  const further = await readLogs(call, makers.slice(0, max));
  const logs = [...runs.logs, ...further.data];
  const unread = runs.unread.filter((task) => !logs.some((log) => log.task === task && log.isWhole));
  return withGaps({ ...runs, byGuest: runsByGuest(runs.tasks, logs), logs, unread }, further);
}

/** Quotes a guest's part of the log of a run that failed to back it up. */
export async function readRunExcerpt(call: Call, vmid: number, run: GuestRun | undefined): Promise<Reading<string | undefined>> {
  if (!call.logExcerpts || run?.ok !== false) return withGaps(undefined);
  const { node, upid } = run.task;
  return attempt({ node }, async () => {
    const { lines } = await readTaskLogForSearch(call, node, upid, MAX_BACKUP_LINES);
    return quoted(taskExcerpt(linesOfBackup(lines, vmid)));
  });
}
