import { z } from 'zod';
import type { Answer } from '../../answer/answer.ts';
import { duration, int, prose, type RowOf, record, table, text, time } from '../../answer/spec.ts';
import { sentences } from '../../answer/summary.ts';
import { counted, formatTime, inSentence } from '../../answer/units.ts';
import { withTimeout } from '../../api/call.ts';
import { ApiError } from '../../api/errors.ts';
import { rawOf, textOf } from '../../api/lenient.ts';
import { attempt, mergeGaps, NO_GAPS, NOT_ASKED, type Reading, visiblePrefix, withGaps } from '../../api/reading.ts';
import { shortenError } from '../../logs/error-line.ts';
import { grepLines } from '../../logs/grep-lines.ts';
import { type LogLine, MAX_EXCERPT_LINES, numbered, quoted, shapeOf, shorterTails } from '../../logs/log-excerpt.ts';
import { hangOf, hangText, runsLong } from '../../models/backup-server/hung.ts';
import { backupServersOf, onServer, type ServerCall } from '../../pbs/api/call.ts';
import { pbs } from '../../pbs/api/product.ts';
import { parseUpid } from '../../pbs/api/upid.ts';
import { readDatastoreNames } from '../../pbs/datastores/read-datastores.ts';
import { readZone } from '../../pbs/host/read-host.ts';
import { readLog, readLogs, reasonsOf, type TaskLog } from '../../pbs/tasks/read-task-log.ts';
import { groupOf, outcomeOf, readTasksOn, type Task, type TaskFilter } from '../../pbs/tasks/read-tasks.ts';
import { needsLog, reasonText, taskExcerpt } from '../../pbs/tasks/reasons.ts';
import { defineToolFor } from '../../toolkit/define-tool.ts';
import { noSuch } from '../../toolkit/no-such.ts';
import { type AskedPeriod, parsePeriod } from '../../toolkit/time-param.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import { suggestCall } from '../../util/words/phrase.ts';
import { readIdsNamed } from './find-backups.ts';
import { chosenServers, datastore, ownerName, requireAnswer, selectionOf, server, vmid } from './selection.ts';
import { ledBy, unansweredClauses } from './unanswered.ts';

/** Each kind of task, with the part of its type that the server can filter by. Manual runs have types of their own. */
const TYPES = {
  backup: { typefilter: 'backup', pattern: /^backup$/ },
  verify: { typefilter: 'verif', pattern: /^verif/ },
  prune: { typefilter: 'prune', pattern: /^prune/ },
  gc: { typefilter: 'garbage_collection', pattern: /^garbage_collection$/ },
  sync: { typefilter: 'sync', pattern: /^sync/ },
  tape: { typefilter: 'tape', pattern: /^tape/ },
} as const;

const MAX_TASKS = 2_000;
const REASON_CHARS = 120;
const MAX_LOGS = 12;
const DEFAULT_LINES = 30;
const MAX_UNLIKE_LINES = 80;

const columns = {
  server: text('if there are several'),
  start: time(),
  type: text(),
  on: text("what it worked on; a backup's task doesn't name the namespace"),
  user: text(),
  state: text('ok, warning, failed or running'),
  duration: duration(),
  reason: text('in its own words'),
};

const output = {
  tasks: table({
    ...columns,
    times: int('how often it ended like this; the row is the latest'),
    later_ok: time('a later run that was OK'),
    upid: text(),
  }),
  task: record(columns, 'with upid='),
  log_excerpt: prose('of the newest task that failed, warned or hangs'),
  log: prose(),
};

export const listBackupServerTasks = defineToolFor(pbs, {
  name: 'list_backup_server_tasks',
  title: 'Backup server tasks',
  toolset: 'pbs',
  description:
    'Tasks on Proxmox Backup Server: which failed, and why? Covers 7 days unless since= is given; upid= shows one log.',
  searchHint: 'pbs job error history',
  params: {
    state: z.enum(['failed', 'running']).optional(),
    type: z.enum(['backup', 'verify', 'prune', 'gc', 'sync', 'tape']).optional(),
    vmid,
    name: ownerName,
    server,
    datastore,
    since: z.string().min(1).max(40).optional(),
    upid: z.string().min(10).max(900).optional(),
    lines: z.number().int().min(1).max(500).optional(),
    grep: z.string().min(1).max(100).optional(),
  },
  filtersByVmid: true,
  paged: true,
  output,
  async run(args, context, { asked, after, fields }) {
    const chosen = chosenServers(context, args.server);
    const several = backupServersOf(context).length > 1;
    if (args.upid !== undefined) return showTask(chosen, { ...args, upid: args.upid }, several);
    if (args.lines !== undefined || args.grep !== undefined)
      throw new ApiError('bad-argument', 'lines= and grep= choose from the log of one task.', { hint: 'Give upid= too.' });
    const { from: since, notes: ofPeriod = [] } =
      args.state === 'running' ? {} : await readPeriod(chosen, args.since ?? '7d', asked);
    const filter = {
      since,
      store: args.datastore?.split('/')[0],
      typefilter: args.type && TYPES[args.type].typefilter,
      running: args.state === 'running' || undefined,
    };
    const named = args.name === undefined ? NOT_ASKED : await readIdsNamed(context, args.name, selectionOf(args));
    const idOf = (task: Task): string => groupOf(task)?.split('/')[1] ?? '';
    const isWanted = (task: Task): boolean =>
      (args.type === undefined || TYPES[args.type].pattern.test(task.type)) &&
      (args.vmid === undefined || idOf(task) === String(args.vmid)) &&
      (named.data === undefined || named.data.includes(idOf(task)));
    const quotes = context.logExcerpts && after === undefined && fields === undefined;
    const query = { filter, isWanted, failures: args.state === 'failed', quotes };
    const readings = await Promise.all(chosen.map((call) => onServer(call, () => readRows(call, query))));
    const gaps = mergeGaps(...readings, named);
    await requireAnswer(
      chosen,
      chosen.flatMap(({ session }, index) => (readings[index]?.data === undefined ? [] : [session.name])),
      gaps,
    );
    const lists = readings.flatMap(({ data }) => data ?? []);
    const paged = (all: readonly TaskRow[]) => ({
      rows: all.map((row) => ({ ...row, server: several ? row.server : undefined })),
      key: (row: Pick<RowOf<typeof output.tasks.columns>, 'start' | 'upid'>) => [-(row.start ?? 0), row.upid ?? ''],
    });
    const rows = lists.flatMap((list) => list.rows);
    const [newest] = lists.flatMap(({ quote }) => quote ?? []).sort((a, b) => b.start - a.start);
    if (rows.length === 0 && filter.store !== undefined) await requireDatastore(chosen, filter.store);
    const counts = [...groupBy(rows, ({ state }) => state)].map(
      ([state, same]) => `${same.reduce((sum, { times = 1 }) => sum + times, 0)} ${state}`,
    );
    const period = since === undefined ? '' : ` since ${formatTime(since, context.now()) ?? 'the beginning'}`;
    const total = rows.reduce((sum, { times = 1 }) => sum + times, 0);
    const noun = `${visiblePrefix(gaps)}matching task`;
    return {
      headline: ledBy(unansweredClauses(gaps, several), total === 0 ? `Found no ${noun}s${period}` : describeWorstTask(rows)),
      subline:
        total === 0 ? undefined : sentences([`${counted(total, noun)}${period}: ${counts.join(', ')}`, failuresByType(rows)]),
      sections: { tasks: paged(rows), log_excerpt: newest?.excerpt },
      inExport: { tasks: paged(lists.flatMap(({ everyRun }) => everyRun)) },
      gaps,
      gapsInHeadline: { ...gaps, why: undefined },
      notes: [...ofPeriod, ...(args.state === 'running' ? [] : [NO_TASK_NOTE])],
      next: newest && [
        suggestCall(
          'list_backup_server_tasks',
          `upid=${newest.upid} shows more of ${newest.excerpt === undefined ? 'its log' : 'the log in log_excerpt'}.`,
        ),
      ],
    };
  },
});

/** Names the newest task that hangs or failed, or else warned. */
function describeWorstTask(rows: readonly TaskRow[]): string {
  const newestFirst = rows.toSorted((a, b) => b.start - a.start);
  const running = newestFirst.filter(({ state }) => state === 'running');
  const worst =
    running.find(({ reason }) => reason !== undefined) ??
    newestFirst.find(({ state }) => state === 'failed') ??
    newestFirst.find(({ state }) => state === 'warning');
  if (worst === undefined)
    return sentences([running.length < rows.length && 'No listed task failed', running[0] && taskText(running[0])]);
  const isLaterOk = (row: TaskRow): boolean => row.state === 'ok' && row.start > worst.start && row.subject === worst.subject;
  return sentences([taskText(worst), (worst.later_ok !== undefined || rows.some(isLaterOk)) && 'A later run was OK']);
}

/** The first line names only the newest failure. */
function failuresByType(rows: readonly TaskRow[]): string | false {
  const failed = rows.filter(({ state }) => state === 'failed');
  const types = [...groupBy(failed, ({ type }) => type)].map(([type, sameType]) => ({
    type,
    runs: sameType.reduce((sum, { times = 1 }) => sum + times, 0),
  }));
  const labels = types.sort((a, b) => b.runs - a.runs).map(({ type, runs }) => `${type} (${runs})`);
  return types.length > 1 && `Failures by type: ${inSentence(labels, 'and', 4)}`;
}

const OUTCOMES = { ok: 'succeeded', warning: 'ended with warnings', failed: 'failed', running: 'is running' };

function taskText({ type, on, state, reason }: TaskRow): string {
  const task = on ? `The ${type} task on ${on}` : `The ${type} task`;
  return `${task} ${OUTCOMES[state]}${reason === undefined ? '' : `: ${shortenError(reason, REASON_CHARS)}`}`;
}

/** In the zone of the first server. */
async function readPeriod([call]: readonly ServerCall[], since: string, now: number): Promise<AskedPeriod> {
  const zone = call && (await withTimeout(call, LIMIT_MS.timeZone).wait(attempt({}, () => readZone(call))));
  return parsePeriod({ since }, { now, zone: zone?.data, of: call?.session.name ?? 'the server' });
}

const NO_TASK_NOTE =
  "A refused backup and a job that can't start leave no task, and a verify job is OK again once it skips the failed snapshot. get_backup_server finds those.";

/** A misspelt name would otherwise read as a datastore without tasks. */
async function requireDatastore(servers: readonly ServerCall[], name: string): Promise<void> {
  const lists = await Promise.all(servers.map((call) => attempt({}, () => readDatastoreNames(call))));
  const knownNames = lists.flatMap(({ data = [] }) => data);
  if (knownNames.length > 0 && !knownNames.includes(name)) throw noSuch('datastore', name, knownNames, { coverage: 'unknown' });
}

function rowOf(task: Task, call: ServerCall, log: TaskLog | undefined) {
  const { start, type, id, user, status, end, upid } = task;
  const state = outcomeOf(status);
  const until = state === 'running' ? call.now() / 1000 : end;
  const hang = hangOf(call, task, log);
  return {
    server: call.session.name,
    start,
    type,
    on: id,
    subject: `${call.session.name} ${subjectOf(task)}`,
    user,
    state,
    duration: until && until - start,
    reason: hang === undefined ? reasonText(status, log && reasonsOf(log)) : hangText(hang),
    upid,
  };
}

type TaskRow = ReturnType<typeof rowOf> & { readonly times?: number; readonly later_ok?: number | undefined };

interface ListQuery {
  readonly filter: TaskFilter;
  isWanted(task: Task): boolean;
  /** Only tasks that failed, warned or hang. Repeated failures stand once. */
  readonly failures: boolean;
  readonly quotes: boolean;
}

interface TaskList {
  readonly rows: readonly TaskRow[];
  readonly everyRun: readonly TaskRow[];
  /** The newest task that failed, warned or hangs. */
  readonly quote: (Task & { readonly excerpt: string | undefined }) | undefined;
}

async function readRows(call: ServerCall, { filter, isWanted, failures, quotes }: ListQuery): Promise<Reading<TaskList>> {
  const [all, errors, running] = await Promise.all([
    readTasksOn(call, filter, MAX_TASKS),
    failures ? readTasksOn(call, { ...filter, errors: true }, MAX_TASKS) : undefined,
    // A task that hangs may have begun before the period.
    failures ? readTasksOn(call, { ...filter, since: undefined, running: true }, MAX_TASKS) : undefined,
  ]);
  const long = (running ?? all).data.filter((task) => isWanted(task) && runsLong(call, task));
  const listed = (errors?.data.filter(({ status }) => status !== undefined) ?? all.data).filter(isWanted);
  const succeeded = groupBy(
    all.data.filter(({ status }) => status === 'OK'),
    subjectOf,
  );
  const laterOk = (task: Task): number | undefined =>
    succeeded.get(subjectOf(task))?.find(({ start }) => start > task.start)?.start;
  const runs = [...groupBy(listed, (task) => (failures ? `${subjectOf(task)} ${task.status}` : task.upid)).values()];
  const latest = runs.map(([task]) => task);
  // A list of all tasks doesn't dwell on a failure that is over.
  const problemTask = latest.find((task) => hasProblem(task) && (failures || laterOk(task) === undefined));
  const wanted = [...(quotes && problemTask ? [problemTask] : []), ...long, ...latest.filter(({ status }) => needsLog(status))];
  const logs = await readLogs(call, [...new Set(wanted.map(({ upid }) => upid))].slice(0, MAX_LOGS));
  const row = (task: Task): TaskRow => rowOf(task, call, logs.data.get(task.upid));
  const hung = long.filter((task) => hangOf(call, task, logs.data.get(task.upid)) !== undefined);
  const [newest] = quotes ? [...hung, ...(problemTask ? [problemTask] : [])].sort((a, b) => b.start - a.start) : [];
  const quote = newest && { ...newest, excerpt: quoted(taskExcerpt(logs.data.get(newest.upid)?.lines ?? [])) };
  if (!failures) return withGaps({ rows: listed.map(row), everyRun: listed.map(row), quote }, all, logs);
  const failure = (task: Task, times: number): TaskRow => ({ ...row(task), times, later_ok: laterOk(task) });
  const rows = [...hung.map(row), ...runs.map((alike) => failure(alike[0], alike.length))];
  const everyRun = [...hung.map(row), ...listed.map((task) => failure(task, 1))];
  return withGaps({ rows, everyRun, quote }, errors ?? all, logs);
}

function subjectOf({ type, id, user }: Task): string {
  return `${type} ${id} ${type === 'backup' ? user : ''}`;
}

function hasProblem({ status }: Pick<Task, 'status'>): boolean {
  return status !== undefined && status !== 'OK';
}

interface LogQuery {
  readonly upid: string;
  readonly lines?: number | undefined;
  readonly grep?: string | undefined;
}

async function showTask(servers: readonly ServerCall[], query: LogQuery, several: boolean): Promise<Answer<typeof output>> {
  // Clients and shells double or drop the backslashes of a task id.
  const upid = query.upid.trim().replace(/\\*x(2d|3a)/g, '\\x$1');
  const parts = parseUpid(upid);
  if (parts === undefined)
    throw new ApiError('bad-argument', "upid: this is not a backup server's task id.", {
      hint: 'Copy it from list_backup_server_tasks.',
    });
  // The status of a task that never existed looks like that of a crashed one, so only its log shows which server has it.
  const logs = await Promise.allSettled(servers.map((call) => readLog(call, upid)));
  const at = logs.findIndex((log) => log.status === 'fulfilled' && log.value !== undefined);
  const [call, found] = [servers[at], logs[at]];
  if (call === undefined || found?.status !== 'fulfilled' || found.value === undefined) {
    const hint = 'Old logs are deleted. list_backup_server_tasks shows the tasks that it knows.';
    throw (
      logs.find((log) => log.status === 'rejected')?.reason ??
      new ApiError('not-found', 'The backup server has no log of this task.', { hint })
    );
  }
  const log = found.value;
  const state = rawOf((await call.get('/nodes/localhost/tasks/{upid}/status', { upid })).data);
  const status = state['status'] === 'running' ? undefined : (textOf(state['exitstatus']) ?? 'unknown');
  const row = rowOf({ ...parts, upid, status, end: undefined }, call, log);
  const isQuiet = !call.logExcerpts && query.lines === undefined && query.grep === undefined;
  const search = query.grep === undefined ? undefined : await grepLines(log.lines, query.grep);
  const { lines, what } = isQuiet ? NO_LINES : chosenLines(log, query, row, search?.lines);
  const page = (shown: readonly LogLine[]) => ({
    sections: { task: { ...row, server: several ? row.server : undefined }, log: isQuiet ? undefined : numbered(shown) },
    notes: [...(shown.length === log.total ? [] : [`${shown.length} of ${log.total} lines: ${what}.`]), ...(search?.notes ?? [])],
  });
  return {
    headline: sentences([taskText(row)]),
    ...page(lines),
    *shorter() {
      for (const tail of shorterTails(lines)) yield page(tail);
    },
    gaps:
      log.lines.length < log.total
        ? {
            ...NO_GAPS,
            coverage: 'partial',
            why: [`${log.total - log.lines.length} lines in the middle of the log were not searched`],
          }
        : NO_GAPS,
  };
}

const NO_LINES = { lines: [], what: 'lines= and grep= show them' };

function chosenLines(
  log: TaskLog,
  { lines }: LogQuery,
  { state, reason }: TaskRow,
  matching: readonly LogLine[] | undefined,
): { lines: readonly LogLine[]; what: string } {
  const count = lines ?? DEFAULT_LINES;
  if (matching !== undefined) return { lines: matching.slice(-count), what: `the last of the ${matching.length} that match` };
  if (lines === undefined && state === 'warning' && reasonsOf(log).length === 0) {
    const unlike = [...groupBy(log.lines, ({ text }) => shapeOf(text)).values()].map(([first]) => first);
    return {
      lines: unlike.slice(-MAX_UNLIKE_LINES),
      what: "one of each kind, as the server doesn't mark its warnings; lines= and grep= show more",
    };
  }
  if (lines === undefined && reason !== undefined && log.total > MAX_EXCERPT_LINES)
    return { lines: taskExcerpt(log.lines), what: 'errors, warnings and the end; lines= and grep= show more' };
  return { lines: log.lines.slice(-count), what: 'the end; lines= and grep= show more' };
}
