/**
 * Reads the history of backups: first the nodes' task lists, and then those of the tasks' logs that a question needs.
 *
 * A log that isn't cached costs at least one request, so logs are read in rounds. A *search* is a function that looks at the
 * history so far, and returns the tasks whose logs it wants next. Say that the question is when VM 101 was last backed up:
 *
 *     round 1   the search asks for last night's backup task, whose log shows that 101 failed
 *     round 2   it asks for the task of the night before, whose log shows a backup of 101
 *     round 3   it asks for nothing more
 *
 * The searches come in *stages*, and each stage begins once the earlier ones want no more logs. What couldn't be read is
 * returned as *gaps*, beside the history. A *report* is a scheduled health check, and gets more time and more logs.
 */

import { compareNatural } from '../../../answer/sort-key.ts';
import { shortList } from '../../../answer/units.ts';
import { attempt, attemptPart, attemptReading } from '../../../api/attempt.ts';
import { withTimeoutUnlessReport } from '../../../api/call.ts';
import { oncePerCall } from '../../../api/call-cache.ts';
import { isFailure } from '../../../api/errors.ts';
import { lateGaps } from '../../../api/fan-out.ts';
import { problemGaps, truncationGaps } from '../../../api/make-gaps.ts';
import { complete, type Gaps, mergeGaps, NOT_ASKED, type Reading, withGaps } from '../../../api/reading.ts';
import type { Call } from '../../../pve/api/call.ts';
import { MAX_BACKUP_LINES, readBackupLog, type TaskRecord } from '../../../pve/backups/read-backup-log.ts';
import { readVisibleJobs } from '../../../pve/backups/read-jobs.ts';
import { type Inventory, isOnline, onlineNodes } from '../../../pve/inventory/inventory.ts';
import { readStorageDefinitions } from '../../../pve/storage/read-storage.ts';
import { ALL_TASKS_LIMIT } from '../../../pve/tasks/read-kept-since.ts';
import { newestTaskFirst, readClusterTasks, readTasks, type Task } from '../../../pve/tasks/read-tasks.ts';
import { unique } from '../../../util/collections/unique.ts';
import { LIMIT_MS } from '../../../util/time/limits.ts';
import { DEFAULT_ALLOWED_AGE_S } from '../../../util/time/schedule.ts';
import { createHistoryBuilder } from './build-history.ts';
import type { BackupHistory, HistorySources } from './history.ts';
import type { HistoryQuery, Search } from './log-search.ts';
import { planSearchStages } from './logs-to-read.ts';

/** Maximum number of logs per node. It is this high because a script may start a task for each guest. */
const MAX_LOGS = 150;
/** A report, a deep health check or a question about a period reads this many times as many logs and lines. */
const REPORT_FACTOR = 4;
/** After every this many rounds, each search reads one more log per round, so that a long search speeds up. */
const ROUNDS_PER_SPEED_UP = 4;

/**
 * Lists the nodes' tasks, and reads the logs that the query needs. While all is well, this takes one list for each node, and
 * one log for each job and node. Each query searches anew, but a call lists a node's tasks once, and a session reads a log
 * once.
 *
 * Source: GET /nodes/{node}/tasks and /nodes/{node}/tasks/{upid}/log; GET /cluster/tasks for the nodes that aren't listed.
 *
 * @param extraNodes nodes to list besides those that the query is about
 */
export async function readBackupHistory(
  call: Call,
  inventory: Inventory,
  query: HistoryQuery,
  extraNodes: readonly string[] = [],
): Promise<Reading<BackupHistory>> {
  const nodesInScope = unique([...(query.nodes ?? []), ...query.guests.map(({ node }) => node), ...extraNodes]);
  const sources = await readSources(call, inventory, nodesInScope, query);
  const plan = (history: BackupHistory) => planSearchStages(history, query);
  const searched = await runSearches(call, inventory, { ...sources.data, unlisted: query.unlisted }, plan, query.isThorough);
  return withGaps(searched.data, sources, searched);
}

/** Adds to a history the tasks of the online nodes that it lacks. */
export async function readOtherNodes(call: Call, inventory: Inventory, history: BackupHistory): Promise<Reading<BackupHistory>> {
  const { data, problems } = await readSources(call, inventory, onlineNodes(inventory), { guests: [], followsMoves: true });
  const { unlisted, unreadable, records } = history;
  return withGaps(createHistoryBuilder({ ...data, unlisted, unreadable })(records), problemGaps(problems));
}

/** Adds the logs that further searches want to a history. */
export function readMoreLogs(
  call: Call,
  inventory: Inventory,
  history: BackupHistory,
  searches: readonly Search[],
): Promise<Reading<BackupHistory>> {
  return runSearches(call, inventory, history, () => [searches]);
}

/**
 * Lists a node's tasks, once per call. It asks for all types, because the API can filter by only one at a time, and the node
 * reads its whole list anyway.
 */
const listTasks = oncePerCall(
  async (call: Call, node: string, inventory: Inventory, timeLimitMs: number) => {
    const read = readTasks(call, inventory, {
      node,
      maxPerNode: ALL_TASKS_LIMIT,
      // The last eight days, which is how old a job's result may be if its schedule is unknown.
      completeSince: call.now() / 1000 - DEFAULT_ALLOWED_AGE_S,
    });
    const list = await attemptPart(withTimeoutUnlessReport(call, timeLimitMs), 'the list of backup tasks', read, { node });
    const answeredNodeCount = list.data?.answered;
    const hasAnswered = answeredNodeCount === 1;
    // Without Sys.Audit, the list has only the token's own tasks. Metrics show that the token can see the node.
    const isVisible = inventory.nodes.some((listed) => listed.node === node && listed.hasMetrics);
    const held = hasAnswered
      ? await attempt({ node }, () => call.rights[isVisible ? 'atVisible' : 'at'](`/nodes/${node}`))
      : NOT_ASKED;
    return { ...list, hasAnswered, seesAllTasks: held.data?.has('Sys.Audit') };
  },
  (node) => node,
);

/**
 * Reads all that the history is built from, except the logs: the jobs, the storages and the task lists.
 *
 * Say that the question is about VM 101 on pve1, which is thus *in scope*. If 101 may have come from pve2, that node is *asked*
 * for its tasks too. But only pve1 is *required*: its failure is reported in full, whereas an unread pve2 is just named.
 */
async function readSources(
  call: Call,
  inventory: Inventory,
  nodesInScope: readonly string[],
  query: HistoryQuery,
): Promise<Reading<HistorySources>> {
  const allNodes = inventory.nodes.map(({ node }) => node);
  const nodesToAsk = doOtherNodesMatter(query) ? allNodes : nodesInScope;
  // A node that the question isn't about gets less time, so that it can't hold up the answer.
  const timeLimitMs = (node: string): number => (nodesInScope.includes(node) ? LIMIT_MS.backupLog : LIMIT_MS.backupRun);
  const hasUnaskedNodes = allNodes.some((node) => !nodesToAsk.includes(node) || !isOnline(inventory.nodes, node));
  // A guest may have migrated from a node that is offline or isn't asked. If that matters (`followsMoves`), the cluster's own
  // list of tasks stands in for that node's.
  const needsClusterTasks = hasUnaskedNodes && query.followsMoves;
  const readStandIn = () => attempt({}, () => readClusterTasks(call));
  const [jobs, definitions, earlyTasks, lists] = await Promise.all([
    attemptReading(() => readVisibleJobs(call, inventory)),
    attemptReading(() => readStorageDefinitions(call)),
    needsClusterTasks ? readStandIn() : NOT_ASKED,
    Promise.all(nodesToAsk.map(async (node) => ({ node, ...(await listTasks(call, node, inventory, timeLimitMs(node))) }))),
  ]);
  const unlistedNodes = onlineNodes(inventory).filter((node) => !lists.some((list) => list.node === node && list.hasAnswered));
  // It also stands in for a list that has failed.
  const clusterTasks = !needsClusterTasks && query.followsMoves && unlistedNodes.length > 0 ? await readStandIn() : earlyTasks;
  const { tasks, listedSince } = mergeTaskLists(allNodes, lists, clusterTasks.data ?? []);

  const requiredNodes = query.isAboutCluster ? nodesToAsk : nodesInScope;
  const optionalNodes = nodesToAsk.filter((node) => !requiredNodes.includes(node));
  const unreadOptionalNodes = optionalNodes.filter((node) => !Number.isFinite(listedSince.get(node)));
  const unreadText = `backups made or deleted on ${shortList(unreadOptionalNodes)}`;
  const settings = { guests: inventory.guests, jobs: jobs.data ?? [], definitions: definitions.data ?? [] };
  return withGaps(
    { ...settings, now: call.now() / 1000, tasks, listedSince, unlistedNodes, records: new Map(), unreadable: [] },
    ...lists.filter(({ node }) => requiredNodes.includes(node)),
    clusterTasks,
    // The jobs and storages decide which logs are read. What is hidden of them is left to the answers that show them.
    problemGaps([...jobs.problems, ...definitions.problems].filter(({ kind }) => isFailure(kind))),
    truncationGaps(unreadOptionalNodes.length > 0, unreadText, `${unreadText} were not read`),
  );
}

/**
 * Whether all nodes' tasks are needed. With `followsMoves`, they are if a guest has less than eight days' uptime, because it may
 * have come from any node. They also are if a storage gives no list of backups, because any node may have deleted one there.
 */
function doOtherNodesMatter({ followsMoves, guests, unlisted: unlistedStorages }: HistoryQuery): boolean {
  const mayHaveMoved = followsMoves === true && guests.some(({ uptime = 0 }) => uptime < DEFAULT_ALLOWED_AGE_S);
  return mayHaveMoved || (unlistedStorages !== undefined && unlistedStorages.size > 0);
}

type NodeTaskList = Awaited<ReturnType<typeof listTasks>> & { readonly node: string };

/**
 * Merges the nodes' lists, and fills in from the cluster's list for the nodes that gave none. `listedSince` says from when each
 * node's tasks are complete, and is infinite if they never are.
 */
function mergeTaskLists(
  allNodes: readonly string[],
  lists: readonly NodeTaskList[],
  clusterTasks: readonly Task[],
): Pick<HistorySources, 'tasks' | 'listedSince'> {
  const answeredLists = lists.filter(({ hasAnswered }) => hasAnswered);
  const listedSince = new Map(allNodes.map((node) => [node, Number.POSITIVE_INFINITY]));
  for (const { node, data, seesAllTasks } of answeredLists)
    if (seesAllTasks) listedSince.set(node, data?.keptSince.get(node) ?? 0);
  const otherNodesTasks = clusterTasks.filter((task) => answeredLists.every(({ node }) => node !== task.node));
  const tasks = [...answeredLists.flatMap(({ data }) => data?.tasks ?? []), ...otherNodesTasks].sort(newestTaskFirst);
  return { tasks, listedSince };
}

/** Reads logs in rounds until no search wants another. A round reads the likeliest log of each search, mostly the same one. */
async function runSearches(
  call: Call,
  inventory: Inventory,
  sources: HistorySources,
  planStages: (history: BackupHistory) => readonly (readonly Search[])[],
  isThorough = false,
): Promise<Reading<BackupHistory>> {
  const reader = createLogReader(call, inventory, call.readsAll || isThorough ? REPORT_FACTOR : 1, sources.records);
  const buildHistory = createHistoryBuilder(sources);
  let history = buildHistory(reader.records);
  const stages = planStages(history);
  let lastRoundsSearches: readonly Search[] = [];
  for (let round = 0; ; round += 1) {
    const logsPerSearch = 1 + Math.floor(round / ROUNDS_PER_SPEED_UP);
    const nextTasks = (search: Search) => unique(search(history).filter(reader.canRead)).slice(0, logsPerSearch);
    // The last round's searches go on first. Once they have ended, all stages are asked again, because a new log can give an
    // ended search more to ask for.
    const steps = planRound([lastRoundsSearches, ...stages], nextTasks);
    if (steps.length === 0)
      return withGaps(reader.unreadable.length === 0 ? history : withUnreadable(history, reader), reader.gaps());
    lastRoundsSearches = steps.map(({ search }) => search);
    await Promise.all(unique(steps.flatMap(({ tasks }) => tasks)).map(reader.read));
    history = buildHistory(reader.records);
  }
}

function withUnreadable(history: BackupHistory, { unreadable }: LogReader): BackupHistory {
  return { ...history, unreadable: [...history.unreadable, ...unreadable] };
}

/** A search, with the tasks whose logs it reads in this round. */
interface SearchStep {
  readonly search: Search;
  readonly tasks: readonly Task[];
}

/** Returns the steps of the first stage that still wants a log. */
function planRound(
  stages: readonly (readonly Search[])[],
  nextTasks: (search: Search) => readonly Task[],
): readonly SearchStep[] {
  for (const stage of stages) {
    const steps = stage.map((search) => ({ search, tasks: nextTasks(search) })).filter(({ tasks }) => tasks.length > 0);
    if (steps.length > 0) return steps;
  }
  return [];
}

interface LogReader {
  /** The logs read so far, by UPID. */
  readonly records: ReadonlyMap<string, TaskRecord>;
  readonly unreadable: readonly Task[];
  /** Whether the task's log hasn't been tried yet, and its node is still being asked. */
  canRead(task: Task): boolean;
  read(task: Task): Promise<void>;
  gaps(): Gaps;
}

/**
 * Creates a reader with a budget of logs and lines for each node. It gives up on a node once that is spent, or a request has
 * failed for a lasting reason. A spent budget becomes the gap `further backup logs on pve1 were not read`.
 */
function createLogReader(call: Call, inventory: Inventory, factor: number, known: LogReader['records']): LogReader {
  const budgets = new Map(
    onlineNodes(inventory).map((node) => [node, { logs: factor * MAX_LOGS, lines: factor * MAX_BACKUP_LINES }]),
  );
  const records = new Map(known);
  const attemptedUpids = new Set(known.keys());
  const exhaustedNodes = new Set<string>();
  const gaps: Gaps[] = [];
  const unreadable: Task[] = [];
  // A node without a budget is no longer asked.
  const giveUpOn = (node: string) => budgets.delete(node);

  async function read(task: Task): Promise<void> {
    const { node, upid } = task;
    const budget = budgets.get(node);
    if (budget === undefined || budget.logs <= 0 || budget.lines <= 0) {
      exhaustedNodes.add(node);
      giveUpOn(node);
      return;
    }
    attemptedUpids.add(upid);
    budget.logs -= 1;
    // The read is tried even if no time is left, because the session may have the log in its cache.
    const timeLeftMs = Math.min(LIMIT_MS.backupLog, call.remaining() - LIMIT_MS.afterBackupLogs);
    const timedCall = withTimeoutUnlessReport(call, timeLeftMs);
    const { data: record, ...readGaps } = await attemptPart(
      timedCall,
      'the log of a backup task',
      readBackupLog(timedCall, task).then(complete),
      { node },
    );
    const hasRunOutOfTime = record === undefined && timeLeftMs <= 0;
    gaps.push(hasRunOutOfTime ? lateGaps('time ran out while reading the logs of backups') : readGaps);
    const wouldFailAgain = readGaps.problems.some(({ kind, outage }) => kind === 'timeout' || kind === 'forbidden' || outage);
    if (wouldFailAgain) giveUpOn(node);
    if (record === undefined) {
      unreadable.push(task);
      return;
    }
    records.set(upid, record);
    budget.lines -= record.lineCount;
    const why = `a backup's log on ${node} is long, and only part of it was read`;
    gaps.push(truncationGaps(!record.isWhole, `the end of a long backup log on ${node}`, why));
  }

  return {
    records,
    unreadable,
    read,
    canRead: (task) => budgets.has(task.node) && !attemptedUpids.has(task.upid),
    gaps() {
      const unread = `further backup logs on ${shortList([...exhaustedNodes].sort(compareNatural))}`;
      return mergeGaps(...gaps, truncationGaps(exhaustedNodes.size > 0, unread, `${unread} were not read`));
    },
  };
}
