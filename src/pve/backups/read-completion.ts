/**
 * Whether a snapshot on a backup server was written whole. A prune dry run lists every snapshot's directory, and with keep-all it
 * marks the unfinished ones like the rest, so only the run that made a snapshot can tell. A file gets its name once it is complete.
 */

import { oncePerCall } from '../../api/ask-once.ts';
import { capFor, withinUnlessReport } from '../../api/call.ts';
import { attemptPart, complete, type Reading } from '../../api/reading.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import type { Call } from '../api/call.ts';
import { type Guest, type Inventory, isOnline, onlineNodes, readInventory } from '../inventory/read-inventory.ts';
import type { Backup } from '../storage/read-backups.ts';
import { hasSucceeded, readClusterTasks, type Task, taskVmid, timeOfTask } from '../tasks/read-tasks.ts';
import { does } from '../tasks/task-types.ts';
import { type BackupLog, readBackupLog } from './read-backup-log.ts';
import { readBackupHistory } from './read-last-runs.ts';

/** Maximum number of logs read in one call: two months of failed nights. None is read while all runs succeed. */
const MAX_LOGS = 64;

const SNAPSHOT = /:backup\/(?:vm|ct)\//;

/** `untraced`: no visible run made it. It may have been synced, or be older than the task list. */
type Completion = 'whole' | 'running' | 'failed' | 'unconfirmed' | 'untraced';

const MARKS: Readonly<Record<Completion, Partial<Backup>>> = {
  whole: {},
  untraced: {},
  running: { unfinished: true, isBeingWritten: true },
  failed: { unfinished: true },
  unconfirmed: { isDoubtful: true, mayBeUnfinished: true },
};

/**
 * Marks the snapshots from a dry run that aren't complete, or may not be. Keeps their order.
 *
 * Source: GET /nodes/{node}/tasks?typefilter=vzdump, GET /cluster/tasks, and the logs of the runs that haven't succeeded.
 *
 * @param backups those on one storage; a backup server's dry run is always of one VMID
 */
export async function withCompletion(call: Call, backups: readonly Backup[]): Promise<readonly Backup[]> {
  const snapshots = backups.filter(({ source, volid }) => source === 'dry-run' && SNAPSHOT.test(volid));
  if (snapshots.length === 0) return backups;
  const inventory = await readInventory(call);
  const guest = inventory.guests.find(({ vmid }) => vmid === snapshots[0]?.vmid);
  const search = { call, inventory, guest };
  const found = new Map<Backup, Completion>();
  let hasUsable = false;
  let hasFailed = false;
  for (const snapshot of snapshots.sort((a, b) => (b.time ?? 0) - (a.time ?? 0))) {
    const runs = await readRunsDuring(search, snapshot, !hasUsable);
    let completion = await readCompletion(search, snapshot, runs);
    if (completion === 'untraced' && !hasUsable) {
      if (hasFailed || (found.size === 0 && (await isBackedUpUnseen(search)))) completion = 'unconfirmed';
    } else if (completion === 'failed' || completion === 'unconfirmed') {
      hasFailed ||= runs.some(({ state }) => state !== 'running');
    }
    found.set(snapshot, completion);
    hasUsable ||= completion === 'whole' || completion === 'untraced';
    // A job that always fails on another guest would cost a log for each older snapshot.
    if (hasUsable && completion !== 'failed' && !runs.every(hasSucceeded)) break;
  }
  return backups.map((backup) => ({ ...backup, ...MARKS[found.get(backup) ?? 'untraced'] }));
}

interface Search {
  readonly call: Call;
  readonly inventory: Inventory;
  /** Undefined if it was deleted or is hidden. */
  readonly guest: Guest | undefined;
}

/** Whether the guest's lock shows a backup whose task can't be read. */
async function isBackedUpUnseen({ call, inventory, guest }: Search): Promise<boolean> {
  if (guest?.lock !== 'backup') return false;
  const { hidden, problems } = await readRunsOn(call, guest.node, inventory);
  return hidden.length + problems.length > 0;
}

/**
 * The runs that may have made a snapshot, those on the guest's node first. The guest may have moved since.
 *
 * @param isDecisive whether the snapshot is worth a request to every node
 */
async function readRunsDuring(search: Search, { vmid, time = 0 }: Backup, isDecisive: boolean): Promise<readonly Task[]> {
  const { call, inventory, guest } = search;
  const mayHaveMadeIt = (task: Task): boolean => {
    const { from, to } = timeOfTask(task);
    return (taskVmid(task) ?? vmid) === vmid && from <= time && (task.state === 'running' || time <= to);
  };
  const readOn = async (nodes: readonly string[]): Promise<readonly Task[]> => {
    const lists = await Promise.all(nodes.map((node) => readRunsOn(call, node, inventory)));
    return lists.flatMap(({ data }) => data?.tasks.filter(mayHaveMadeIt) ?? []);
  };
  const own = await readOn(guest === undefined ? [] : [guest.node]);
  if (!isDecisive || (own.length > 0 && inventory.nodes.length === 1)) return own;
  const listed = own.length > 0 ? own : await readOn(onlineNodes(inventory));
  const { data: latest = [] } = await readLatestTasks(call);
  const others = latest.filter((task) => does(task, 'backup') && mayHaveMadeIt(task));
  return [...listed, ...others.filter(({ upid }) => listed.every((task) => task.upid !== upid))];
}

/** Several runs can span a snapshot's time: one on each node, and those that wait for their turn. */
async function readCompletion(search: Search, snapshot: Backup, runs: readonly Task[]): Promise<Completion> {
  if (runs.length > 0 && runs.every(hasSucceeded)) return 'whole';
  let likeliest: Completion = 'untraced';
  for (const task of runs) {
    const log = await readLog(search, task);
    const outcome = log?.guests.find(({ vmid }) => vmid === snapshot.vmid);
    const isNamed = outcome?.snapshotTime !== undefined && outcome.snapshotTime === snapshot.time;
    if (!isNamed && (log?.storage ?? snapshot.storage) !== snapshot.storage) continue;
    if (outcome === undefined) {
      if (likeliest === 'untraced') likeliest = withoutOutcome(task, log, search.guest);
      continue;
    }
    if (!isNamed && outcome.snapshotTime !== undefined && runs.length > 1) continue;
    if (outcome.result === 'ok' || outcome.isSaved) return 'whole';
    likeliest = outcome.result === 'unfinished' && task.state === 'running' ? 'running' : 'failed';
    if (isNamed) break;
  }
  return likeliest;
}

/** For a run whose log doesn't name the guest, or wasn't read. */
function withoutOutcome(task: Task, log: BackupLog | undefined, guest: Guest | undefined): Completion {
  const isOwn = task.id !== undefined || task.node === guest?.node;
  // A node that crashes loses the end of the log.
  const isLogComplete = log?.isWhole === true && log.head.length > 0 && task.state !== 'unknown';
  if (isLogComplete && task.id === undefined) return 'untraced';
  if (hasSucceeded(task)) return isOwn ? 'whole' : 'untraced';
  const isWriting = task.id !== undefined || (isOwn && guest?.lock === 'backup');
  return task.state === 'running' && isWriting ? 'running' : 'unconfirmed';
}

const readRunsOn = oncePerCall(
  (call: Call, node: string, inventory: Inventory) => soon(call, readBackupHistory(call, inventory, node)),
  (node) => node,
);

const readLatestTasks = oncePerCall((call: Call) => soon(call, readClusterTasks(call).then(complete)));

const logsOf = oncePerCall((_: Call) => ({
  byUpid: new Map<string, Promise<Reading<BackupLog | undefined>>>(),
  lateNodes: new Set<string>(),
}));

/** A log that can't be read leaves its snapshots unconfirmed, which the answer says. */
async function readLog({ call, inventory }: Search, task: Task): Promise<BackupLog | undefined> {
  const { byUpid, lateNodes } = logsOf(call);
  const isAnswering = isOnline(inventory.nodes, task.node) && !lateNodes.has(task.node);
  const isAffordable = byUpid.size < capFor(call, MAX_LOGS) && call.remaining() > LIMIT_MS.backupRun;
  if (!byUpid.has(task.upid) && isAnswering && isAffordable)
    byUpid.set(task.upid, soon(call, readBackupLog(call, task).then(complete)));
  const log = await byUpid.get(task.upid);
  if (log?.problems.some(({ kind }) => kind === 'timeout')) lateNodes.add(task.node);
  return log?.data;
}

function soon<T>(call: Call, read: Promise<Reading<T>>): Promise<Reading<T | undefined>> {
  return attemptPart(withinUnlessReport(call, LIMIT_MS.backupRun), 'the backup run', read);
}
