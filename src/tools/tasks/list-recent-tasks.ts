import { z } from 'zod';
import { compareSortKeys } from '../../answer/sort-key.ts';
import { duration, int, prose, type SortKey, table, text, time } from '../../answer/spec.ts';
import { counted, formatAge, formatDuration, inSentence, isoTime } from '../../answer/units.ts';
import { ApiError } from '../../api/errors.ts';
import { capGaps, errorOf, type Gaps, mergeGaps, NOT_ASKED, type Reading, visiblePrefix, withGaps } from '../../api/reading.ts';
import { thresholdOf } from '../../config/health-thresholds.ts';
import { shortenError } from '../../logs/error-line.ts';
import { readBackupEvents, reasonsOfEvents, tasksOfEvents } from '../../models/backups/history/read-guest-events.ts';
import { readServerSideSteps } from '../../models/backups/servers/server-side.ts';
import type { Call } from '../../pve/api/call.ts';
import { stepToAbsentNode } from '../../pve/inventory/outage.ts';
import { type Inventory, readInventory } from '../../pve/inventory/read-inventory.ts';
import { readPeriod } from '../../pve/inventory/read-zone.ts';
import { requireOnlineNode } from '../../pve/inventory/resolve.ts';
import { withJournal } from '../../pve/inventory/steps.ts';
import { hasProblem, isUnexplained, readCauses, readEvidence } from '../../pve/tasks/read-causes.ts';
import { ALL_TASKS } from '../../pve/tasks/read-kept-since.ts';
import {
  FAILURES,
  hadStartedBy,
  nameOfTask,
  newestTaskFirst,
  readTasks,
  startTicks,
  type Task,
  type TaskList,
  type TaskState,
  taskVmid,
  wasActiveAfter,
} from '../../pve/tasks/read-tasks.ts';
import { joinable, joinByCause, type Streak, streakOf, taskStreaks } from '../../pve/tasks/streaks.ts';
import { isMultiGuestBackup } from '../../pve/tasks/task-types.ts';
import { noSuch } from '../../toolkit/no-such.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';
import { type MissingTools, phrase, suggestCall, textFor, type Words } from '../../util/words/phrase.ts';
import { shellWord } from '../../util/words/shell-word.ts';
import { defineTool } from '../common/define-tool.ts';
import { asSentences, firstLines, firstToSay, toClauses } from '../common/first-lines.ts';
import { node, since, until, vmid } from '../common/params.ts';
import { dependencyColumns, faultRows, stepToDetails, urgentFault } from '../common/show-findings.ts';
import { successesFor, withBackupRecoveries } from './backup-streaks.ts';
import { examineListedTask } from './examine-task.ts';
import { lockHolderText, metLock, readLockHolder } from './read-lock-holder.ts';
import { foldRoutine } from './routine.ts';
import { taskTitle } from './task-headline.ts';
import { isKnownType, typesMeant } from './type-filter.ts';

/** How far back to look for consecutive failures, in seconds. */
const ROW_SPAN = 30 * DAY;
/** Maximum number of logs that are read for one answer. */
const MAX_CAUSES = 10;
/** An older task's log may be gone, in seconds. */
const LOG_KEPT = 7 * DAY;
const REASON_CHARS = 140;
const STATES = ['running', 'ok', 'warning', 'failed', 'unknown', 'problem'] as const;

interface StateWords {
  /** Follows "Found no". */
  readonly none: string;
  readonly one: string;
  readonly many?: string;
}

const STATE_WORDS: Readonly<Record<(typeof STATES)[number], StateWords>> = {
  running: { none: 'running tasks', one: 'is running', many: 'are running' },
  ok: { none: 'successful tasks', one: 'succeeded' },
  warning: { none: 'tasks with warnings', one: 'had warnings' },
  failed: { none: 'failed tasks', one: 'failed' },
  unknown: { none: 'tasks with an unknown result', one: 'ended without a result' },
  problem: { none: 'tasks with problems', one: 'had a problem', many: 'had problems' },
};

export const listRecentTasks = defineTool({
  name: 'list_recent_tasks',
  title: 'Recent tasks',
  toolset: 'tasks',
  description:
    'What failed last night? Which jobs are running now? Who started or stopped a VM? History of recent activity on all nodes, newest first. state=problem shows only failures; get_task shows why.',
  searchHint: 'jobs activity history failed running who started stopped migration migrated log events user errors last night',
  params: {
    node: node.optional(),
    state: z.enum(STATES).describe('"problem" means failed or unknown').optional(),
    type: z.string().max(40).describe('backup, migrate, qmstart, ...').optional(),
    user: z.string().max(80).optional(),
    vmid: vmid.optional(),
    since: since.optional(),
    until: until.optional(),
  },
  paged: true,
  output: {
    tasks: table({
      start: time(),
      took: duration(),
      node: text(),
      type: text(),
      id: text("the task's subject: a vmid for guest tasks"),
      guest: text(),
      user: text(),
      state: text(),
      status: text('only when it is not OK'),
      why: text('from the log of the newest run'),
      times: int('consecutive failures, or successful runs of a recurring task'),
      since: time('when the first of them began'),
      succeeded_later: time('the next run of a failed task, if it succeeded'),
      upid: text(),
    }),
    depends_on: table(dependencyColumns, 'what the newest failed task needed, if that has a problem now'),
    log_excerpt: prose('of the newest task that failed or warned'),
  },
  nodeOf: (args) => args.node,
  ifGuestElsewhere: 'keep the node',
  async run(args, call, page) {
    const inventory = await readInventory(call);
    if (args.node !== undefined) requireOnlineNode(inventory, args.node);
    const { from, to, notes: ofPeriod } = await readPeriod(call, args, page.asked);
    // Look further back for problems, because a run of failures may have begun before the requested time span.
    const since = from === undefined || !isProblem(args.state) ? from : from - ROW_SPAN;
    // Without a period, the answer is about all that the nodes have kept.
    const period = { since, until: to, completeSince: args.state === 'running' ? Number.POSITIVE_INFINITY : (from ?? 0) };
    // A lower limit wouldn't be faster, because a node scans its whole list anyway.
    const reading = await readTasks(call, inventory, { node: args.node, ...period, perNode: ALL_TASKS });
    if (reading.data.answered === 0) throw noneAnswered(reading, inventory);
    const { state, vmid } = args;
    const wantsBackups = ['vzdump', 'imgdel', 'prunebackups'].some((type) => matchesType(type, args.type));
    const events =
      vmid === undefined || !wantsBackups
        ? NOT_ASKED
        : await readBackupEvents(call, inventory, { vmid, node: args.node, from, to });
    const concerning = new Set(tasksOfEvents(events.data).map(({ upid }) => upid));
    const isOfGuest = (task: Task): boolean => vmid === undefined || taskVmid(task) === vmid || concerning.has(task.upid);
    const alike = reading.data.tasks.filter(isOfGuest).filter(filterOf({ ...args, state: undefined }));
    const isInSpan = (task: Task): boolean => from === undefined || wasActiveAfter(task, from);
    const tasks = alike.filter(filterOf(args)).filter(isInSpan);
    const isSurvey = [state, args.type, args.vmid].every((filter) => filter === undefined);
    const runs = [...alike, ...successesFor(events.data, reading.data.tasks)].sort(newestTaskFirst);
    const guessed = isProblem(state) ? taskStreaks(runs, statesOf(state) ?? []).filter(({ last }) => isInSpan(last)) : [];
    const { data: streaks, ...ofBackups } = await withBackupRecoveries(call, inventory, guessed);
    // These logs are read for every page, so that all pages join the same rows.
    const ofJobs = joinable(streaks).map(({ last }) => last);
    const known = events.data
      ? withGaps(reasonsOfEvents(events.data), events)
      : await readCauses(call, ofJobs, inventory.guests, MAX_CAUSES);
    const rows = isProblem(state)
      ? joinByCause(streaks, known.data, runs)
      : foldRoutine(tasks, isSurvey && from !== undefined ? (to ?? page.asked) - from : 0);
    const keyed = rows.map((row) => ({ ...row, ...row.last })).sort((a, b) => compareSortKeys(sortKey(a), sortKey(b)));
    const { after, limit } = page;
    const shown = keyed.filter((row) => after === undefined || compareSortKeys(sortKey(row), after) > 0).slice(0, limit);
    const open = shown.filter(({ upid }) => !known.data.has(upid));
    const quote = after === undefined && page.fields === undefined ? toQuote(shown, state) : undefined;
    const evidence = await readEvidence(call, inventory.guests, { explain: open, max: MAX_CAUSES, quote });
    const { causes, excerpt } = evidence.data;
    const isUnresolved = quote !== undefined && FAILURES.includes(quote.state) && quote.recovery === undefined;
    const examined = isUnresolved && !isSurvey ? await examineListedTask(call, inventory, quote) : NOT_ASKED;
    const lockHolder = isUnresolved ? await readLockHolderClause(call, quote, reading.data.tasks) : NOT_ASKED;
    const hungSince = page.asked - thresholdOf(call.session.health.thresholds, 'task-hours') * HOUR;
    const running = alike.filter((task) => task.state === 'running');
    const hung = state === 'failed' || state === 'problem' ? running.filter((task) => hadStartedBy(task, hungSince)) : [];
    // Without an excerpt, the log has no more than the row, or is gone.
    const toOpen = hung[0] ?? (excerpt !== undefined || !call.logExcerpts ? quote : undefined);
    const isOfOneKind = args.type !== undefined || args.vmid !== undefined;
    const newest =
      isOfOneKind && (toOpen ?? quote) === undefined
        ? shown.find((task) => wasActiveAfter(task, page.asked - LOG_KEPT))
        : undefined;
    const unread = open.filter(isUnexplained).slice(MAX_CAUSES).length;
    const names = new Map(inventory.guests.map((g) => [g.vmid, g.name]));
    const total =
      describeUnknownFilter(args, reading.data.tasks) ?? countText(tasks, visiblePrefix(reading), state, to ?? page.asked);
    const caveat = reading.problems.length === 0 ? '' : ' on the nodes that responded';
    const hasDropped =
      state !== 'running' && [...reading.data.keptSince.values()].some((oldest = 0) => oldest > (from ?? oldest));
    const byState =
      state === undefined || tasks.some((task) => state === 'problem' && task.state !== 'failed') ? summary(tasks) : '';
    const stuck = hung.length === 0 ? undefined : `${counted(hung.length, 'running task')} may be stuck`;
    const nearMiss = tasks.length === 0 ? nearMissClause(args, alike.filter(isInSpan)) : '';
    const conjunction = nearMiss === '' ? 'but' : 'and';
    const reach = hasDropped ? `, ${conjunction} older tasks of this period are no longer listed` : '';
    const rowOf = ({ count, since, recovery, users, ...t }: Task & Streak) => ({
      ...t,
      user: users.join(', ') || undefined,
      took: t.end === undefined || t.start === undefined ? undefined : t.end - t.start,
      guest: names.get(taskVmid(t) ?? -1),
      status: t.state === 'ok' || t.state === 'running' ? undefined : t.status,
      why: known.data.get(t.upid) ?? causes.get(t.upid),
      succeeded_later: recovery?.start,
      ...(count === 1 ? {} : { times: count, since }),
    });
    const recoveries = new Map(rows.map(({ last, recovery }) => [last, recovery]));
    const everyRun = tasks.map((task) => rowOf({ ...task, ...streakOf([task]), recovery: recoveries.get(task) }));
    const newestFirst = tasks.toSorted(newestTaskFirst);
    const named = newestFirst.find((task) => FAILURES.includes(task.state)) ?? newestFirst[0];
    const missedBy = tasks.filter((task) => vmid !== undefined && isMultiGuestBackup(task));
    const latest =
      named &&
      (missedBy.includes(named)
        ? `${counted(missedBy.length, 'backup run')} failed for ${vmid}, most recently ${formatAge(named.start ?? 0, call.now())}`
        : latestText(named, inventory, call.now()));
    const reason =
      named && hasProblem(named) && after === undefined
        ? (known.data.get(named.upid) ?? causes.get(named.upid) ?? named.status)
        : undefined;
    const asksForBackups = vmid !== undefined && args.type !== undefined && matchesType('vzdump', args.type);
    const lacksJobRuns = asksForBackups && !isProblem(state);
    const leftOut = lacksJobRuns ? 'runs for several guests are left out, unless they failed for this one' : undefined;
    const lead = firstToSay([toClauses(latest), toClauses(stuck)]);
    const details = [
      reason && `reason: ${shortenError(reason, REASON_CHARS)}`,
      named && recoveries.get(named) && 'a later run succeeded',
      lockHolder.data,
      stuck,
      args.user === undefined ? undefined : "most changes of settings are not tasks, so they aren't listed",
      rows.length < tasks.length ? 'repeats share a row' : undefined,
    ];
    return {
      ...firstLines([`${total}${caveat}${byState}${nearMiss}${reach}`, toClauses(leftOut), lead], asSentences(details, lead)),
      sections: {
        tasks: { rows: keyed.map(rowOf), key: sortKey },
        depends_on: examined.data && faultRows(examined.data, args.node),
        log_excerpt: excerpt,
      },
      // Who started a task doesn't tell why it failed, and its upid has the user.
      inText:
        isProblem(state) && page.fields === undefined
          ? { tasks: { rows: keyed.map((row) => ({ ...rowOf(row), user: undefined })), key: sortKey } }
          : undefined,
      inExport: { tasks: { rows: everyRun, key: sortKey } },
      gaps: mergeGaps(
        reading,
        known,
        ofBackups,
        evidence,
        examined,
        lockHolder,
        capGaps(reading.data.more, 'older tasks', `only the newest ${ALL_TASKS} tasks of each node were read`),
      ),
      notes: [
        ...ofPeriod,
        ...hung.map(
          (task) =>
            `${nameOfTask(task)} may be stuck: running for ${formatDuration(page.asked - (task.start ?? 0))} (${task.upid}).`,
        ),
        ...(quote === undefined || excerpt === undefined ? [] : [`log_excerpt is from ${quote.upid}`]),
        ...unmatched(args, reading, call.missing),
        ...(isSurvey && rows.length < tasks.length
          ? ['Recurring tasks come last, one row for each result; type= lists every run.']
          : []),
        ...(args.vmid === undefined || lacksJobRuns || !matchesType('vzdump', args.type)
          ? []
          : ['A backup of several guests is listed only if it failed for this one.']),
        ...(unread === 0
          ? []
          : [`The cause of failure was not looked up for ${counted(unread, 'task')}; use get_task to see it.`]),
      ],
      next: [
        ...(lacksJobRuns
          ? [suggestCall('check_backup_coverage', `vmid=${vmid} shows its last backup, whichever run made it.`)]
          : []),
        ...(await readServerSideSteps(
          call,
          shown.filter(({ recovery }) => recovery === undefined),
        )),
        ...(toOpen === undefined ? [] : [suggestCall('get_task', `upid=${toOpen.upid} shows its log and what it needed.`)]),
        ...(newest === undefined ? [] : [suggestCall('get_task', `upid=${newest.upid} shows the newest log.`)]),
        ...stepToDetails(examined.data && urgentFault(examined.data), 'list_recent_tasks'),
        ...(args.user === undefined ? [] : [stepToSettings(args.user, from ?? page.asked - DAY)]),
        ...(args.node === undefined ? stepToAbsentNode(inventory) : []),
      ],
    };
  },
});

/** For example, `34 tasks had problems in 11 d`, counted from the oldest to the `end` of the period. */
function countText(tasks: readonly Task[], visible: string, state: Filters['state'], end: number): string {
  const words = state && STATE_WORDS[state];
  if (tasks.length === 0) return `Found no ${visible}${words?.none ?? 'tasks'}`;
  const count = counted(tasks.length, `${visible}task`);
  const oldest = tasks.toSorted(newestTaskFirst).slice(1).at(-1)?.start;
  const span = state === 'running' || oldest === undefined ? '' : ` in ${formatDuration(Math.max(1, end - oldest))}`;
  if (words === undefined) return `Found ${count}${span}`;
  const { one, many = one } = words;
  return `${count} ${tasks.length === 1 ? one : many}${span}`;
}

function latestText(task: Task, { guests }: Inventory, nowMs: number): string {
  const when = task.start === undefined ? '' : ` ${formatAge(task.start, nowMs)}`;
  if (FAILURES.includes(task.state)) return `the latest to fail was the ${taskTitle(task, guests)}${when && `,${when}`}`;
  return `the latest is the ${taskTitle(task, guests)}, begun${when} by ${task.user ?? 'an unknown user'}`;
}

function stepToSettings(user: string, since: number): Words {
  const step = suggestCall(
    'get_incident_timeline',
    `grep=${shellWord(user)} since=${isoTime(since)} also shows the settings that this user changed.`,
  );
  return withJournal(undefined, step);
}

/** The newest task that failed or warned. A list of all tasks doesn't dwell on a failure that is over. */
function toQuote(rows: readonly (Task & Streak)[], state: Filters['state']): (Task & Streak) | undefined {
  const withProblems = rows.filter((row) => hasProblem(row) && (isProblem(state) || row.recovery === undefined));
  return withProblems.toSorted(newestTaskFirst)[0];
}

/** The failures that the filters leave out, but that "0 failed tasks" would seem to deny. */
function nearMissClause(filters: Filters, tasks: readonly Task[]): string {
  if (filters.state !== 'failed' && filters.state !== 'problem') return '';
  const died = tasks.filter(filterOf({ ...filters, state: 'unknown' }));
  return died.length === 0 ? '' : `, but ${died.length} ended without a result (state=problem)`;
}

/** Builds the error for when no node responded, since an empty list would suggest that there were no tasks. */
function noneAnswered({ problems, why }: Gaps, { nodes }: Inventory): ApiError {
  const problem = problems.find((p) => nodes.some((n) => n.status === 'online' && n.node === p.where.node)) ?? problems[0];
  if (problem !== undefined)
    return errorOf(problem, problem.where.node === undefined ? undefined : `The tasks of ${problem.where.node}`);
  return new ApiError('timeout', `No node returned its tasks${why === undefined ? '' : `: ${why}`}.`);
}

interface Sortable {
  readonly isRoutine?: boolean;
  readonly state?: string | null | undefined;
  readonly start?: number | null | undefined;
  readonly upid?: string | null | undefined;
}

/** What people did comes first, then routine that went wrong, then routine that succeeded. */
function sortKey({ isRoutine, state, start, upid }: Sortable): SortKey {
  const rank = isRoutine ? 1 + Number(state === 'ok') : 0;
  return [rank, -(start ?? 0), -startTicks(upid), upid ?? ''];
}

interface Filters {
  readonly state?: (typeof STATES)[number] | undefined;
  readonly type?: string | undefined;
  readonly user?: string | undefined;
}

/** Filters locally, because the API's filters don't support token names and drop running tasks. */
function filterOf({ state, type, user }: Filters): (task: Task) => boolean {
  const states = statesOf(state);
  const types = type === undefined ? undefined : typesMeant(type);
  return (task) =>
    (states === undefined || states.includes(task.state)) &&
    (types === undefined || types.has(task.type)) &&
    (user === undefined || task.user?.toLowerCase().includes(user.toLowerCase()) === true);
}

function statesOf(state: Filters['state']): readonly TaskState[] | undefined {
  return state === 'problem' ? FAILURES : state && [state];
}

function isProblem(state: Filters['state']): boolean {
  return state !== undefined && state !== 'running' && state !== 'ok';
}

/** Reports a type or user filter that matches no tasks at all, because it may be a typo. */
function unmatched({ type, user }: Filters, reading: Reading<TaskList>, missing: MissingTools | undefined): readonly string[] {
  const { tasks } = reading.data;
  const wanted = [
    ['task of type', type, { type }, tasks.map((t) => t.type)],
    ['task started by', user, { user }, tasks.flatMap((t) => t.user ?? [])],
  ] as const;
  return wanted.flatMap(([what, given, filter, known]) => {
    if (given === undefined || tasks.some(filterOf(filter))) return [];
    const { message, hint } = noSuch(what, given, known, reading);
    return [textFor(missing, phrase`${message} ${hint ?? ''}`)];
  });
}

/** Says that a filter matches nothing at all, where "no failed tasks" would read as good news. */
function describeUnknownFilter({ type, user }: Filters, listed: readonly Task[]): string | undefined {
  if (type !== undefined && !isKnownType(type) && !listed.some(filterOf({ type })))
    return `The type ${JSON.stringify(type)} wasn't recognised, and no listed task has it`;
  if (user !== undefined && !listed.some(filterOf({ user }))) return `No listed task was started by ${JSON.stringify(user)}`;
  return undefined;
}

function matchesType(type: string, word: string | undefined): boolean {
  return word === undefined || typesMeant(word).has(type);
}

const COUNTED_AS = { failed: 'failed', unknown: 'without a result', warning: 'with warnings', running: 'running' };

function summary(tasks: readonly Task[]): string {
  const parts = Object.entries(COUNTED_AS).flatMap(([state, words]) => {
    const { length } = tasks.filter((task) => task.state === state);
    return length === 0 ? [] : [`${length} ${words}`];
  });
  if (parts.length > 0) return `: ${inSentence(parts)}`;
  return tasks.length === 0 ? '' : ', with no failures';
}

/** Names the task that held the lock which a failed one met. */
async function readLockHolderClause(call: Call, task: Task, listed: readonly Task[]): Promise<Reading<string | undefined>> {
  if (task.start === undefined || !metLock(task.status)) return NOT_ASKED;
  const failed = { ...task, start: task.start };
  const ofNode = listed.filter(({ node }) => node === task.node);
  const { data: lockHolder, ...gaps } = await readLockHolder(call, failed, ofNode);
  return withGaps(lockHolder && `when the failed ${nameOfTask(task)} began, ${lockHolderText(lockHolder, failed)}`, gaps);
}
