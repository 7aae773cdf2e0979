import { z } from 'zod';
import { bytes, duration, int, list, prose, record, table, text, time } from '../../answer/spec.ts';
import { counted, isoTime } from '../../answer/units.ts';
import { ApiError, toApiError } from '../../api/errors.ts';
import { attempt, mergeGaps, NOT_ASKED, type Reading } from '../../api/reading.ts';
import type { Examined } from '../../health/subject/examine-subject.ts';
import { shortenError } from '../../logs/error-line.ts';
import { grepLines, type Matches } from '../../logs/grep-lines.ts';
import { type LogLine, MAX_EXCERPT_LINES, numbered, shorterTails, withoutLongRuns } from '../../logs/log-excerpt.ts';
import { readServerSideSteps } from '../../models/backups/servers/server-side.ts';
import type { Dependency } from '../../models/needs/dependencies.ts';
import type { Call } from '../../pve/api/call.ts';
import { checkSegment } from '../../pve/api/segments.ts';
import { type BackupFigures, backupFigures } from '../../pve/backups/backup-figures.ts';
import { isOnline, readInventory } from '../../pve/inventory/read-inventory.ts';
import { requireOnlineNode } from '../../pve/inventory/resolve.ts';
import { taskExcerpt } from '../../pve/tasks/failure-reason.ts';
import { guestRows, involvedIn, vmidsOfTask } from '../../pve/tasks/involved.ts';
import { hasProblem, isUnexplained } from '../../pve/tasks/read-causes.ts';
import { isLogOfHa, readRequestOutcome } from '../../pve/tasks/read-ha-tasks.ts';
import { readTaskLogForSearch, readTaskLogHead, readTaskLogTail, type TaskLog } from '../../pve/tasks/read-task-log.ts';
import { FAILURES, hasSucceeded, parseUpid, readTaskStatus, type TaskStatus } from '../../pve/tasks/read-tasks.ts';
import { survivedErrors } from '../../pve/tasks/survived-errors.ts';
import { backupOutcomes, causeIn, explainFailure, type FailureReading, leavesCauseOpen } from '../../pve/tasks/task-failure.ts';
import { isHaRequest, isTaskType } from '../../pve/tasks/task-types.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';
import { DAY, HOUR } from '../../util/time/durations.ts';
import { type MissingTools, suggestCall, textFor, type Words } from '../../util/words/phrase.ts';
import { defineTool } from '../common/define-tool.ts';
import { optionalSteps } from '../common/details-call.ts';
import { upid } from '../common/params.ts';
import { dependencyColumns, findingSections, findingsTable, stepToDetails, urgentFault } from '../common/show-findings.ts';
import { examineTask } from './examine-task.ts';
import { hookStatusMeaning } from './hook-status.ts';
import { readBeforeTask } from './read-before-task.ts';
import { lockHolderText } from './read-lock-holder.ts';
import { readTaskConfig, startSettingsText } from './read-task-config.ts';
import { readTaskJournal } from './read-task-journal.ts';
import { IGNORES_RESULTS, taskHeadline } from './task-headline.ts';
import { outcomeSteps, subjectSteps } from './task-next.ts';

const DEFAULT_LINES = 30;
/** Longer lines are shortened in the middle, depending on whether the log was asked for. */
const ASKED_CHARS = 1_500;
const UNASKED_CHARS = 300;
/** A task that has run for this long may be waiting for something that it needs, in seconds. */
const SLOW_S = 300;

export const getTask = defineTool({
  name: 'get_task',
  title: 'Task log and failure reason',
  toolset: 'tasks',
  description:
    'Why did the backup, restore or migration fail? Shows the log, error message and likely causes for one task (upid from list_recent_tasks), or the progress of a running one.',
  searchHint: 'log output error message reason why failed fail failure progress upid backup restore migration',
  params: {
    upid,
    log: z.enum(['tail', 'head', 'none']).describe('Default tail').optional(),
    lines: z.number().int().min(1).max(500).optional(),
    grep: z.string().min(1).max(100).describe('Text or regex to find').optional(),
  },
  output: {
    task: record({
      upid: text(),
      node: text(),
      type: text(),
      id: text(),
      user: text(),
      state: text(),
      exit_status: text(),
      logged_errors: int('errors in the log of a task that succeeded all the same'),
      start: time(),
      running_for: duration(),
    }),
    why: record({
      reason: text('the first specific error, quoted'),
      log_stops_at: text('the last line of a task that died'),
      possible_causes: list('what the quoted errors mean'),
    }),
    guests: table(
      {
        vmid: int(),
        name: text(),
        result: text(),
        why: text(),
        errors: list('what the errors that it survived mean'),
        took: duration(),
        transferred: bytes('of a container that goes to a backup server, only what changed'),
        archive_size: bytes(),
        read_in_full: list('disks without a usable dirty bitmap'),
      },
      'outcome of each guest in a backup task',
    ),
    findings: findingsTable,
    related_objects: table(dependencyColumns),
    start_settings: prose("its guest's present settings that a start can fail on"),
    journal: prose('problems with its guest or node while it ran, and in the boot since which every start has failed'),
    log_excerpt: prose('errors, warnings and the end'),
    log: prose(),
  },
  nodeOf: (args) => parseUpid(args.upid)?.node,
  async run(args, call) {
    checkSegment('upid', args.upid);
    const parts = parseUpid(args.upid);
    if (parts === undefined)
      throw new ApiError('bad-argument', 'upid: not a task id.', { hint: suggestCall('list_recent_tasks', 'shows them.') });
    const inventory = await readInventory(call);
    const node = requireOnlineNode(inventory, parts.node);
    const where = { node };
    const status = await readStatusOrExplain(call, node, args.upid);
    const ending = { state: status.state, status: status.exitStatus };
    const failed = FAILURES.includes(status.state);
    const whole =
      failed || hasSucceeded(status) || isTaskType(parts, 'backup') || args.grep !== undefined
        ? await attempt(where, () => readTaskLogForSearch(call, node, args.upid))
        : undefined;
    const searched = whole?.data?.lines ?? [];
    const survived = survivedErrors(searched);
    const underOk = hasSucceeded(status) ? survived : [];
    const wentWrong = hasProblem(status) || underOk.length > 0;
    const wanted = args.lines ?? DEFAULT_LINES;
    const quotes = call.logExcerpts && args.grep === undefined;
    const excerpt =
      quotes && wentWrong && searched.length > MAX_EXCERPT_LINES
        ? taskExcerpt(
            searched,
            underOk.map(({ line }) => line),
          )
        : undefined;
    const isLogAsked = [args.log, args.lines, args.grep].some((given) => given !== undefined);
    const isQuiet = !isLogAsked && (excerpt !== undefined || !quotes);
    // Progress would push what the task was set to do out of the lines that are shown.
    const source =
      whole?.data && !isLogAsked && searched.length > wanted
        ? { ...whole, data: { ...whole.data, lines: withoutLongRuns(searched) } }
        : whole;
    const shown = isQuiet ? undefined : await part(call, node, args, wanted, source);
    const search = args.grep === undefined ? undefined : await grepLines(searched, args.grep);
    const matching = search?.lines;
    const lines = matching?.slice(-wanted) ?? shown?.data?.lines.map(cutTo(isLogAsked ? ASKED_CHARS : UNASKED_CHARS)) ?? [];
    const cause = whole?.data && isUnexplained(ending) ? causeIn(whole.data, ending, inventory.guests) : undefined;
    const outcomes = backupOutcomes(searched);
    const figures = backupFigures(outcomes.length === 0 ? [] : searched);
    const logged = (whole ?? shown)?.data?.lines.map((line) => line.text) ?? [];
    const logText = [status.exitStatus ?? '', ...logged].join('\n');
    const involved = involvedIn(node, vmidsOfTask(parts, outcomes), logText, inventory);
    const start = status.start ?? parts.start;
    const isSlow = status.state === 'running' && !isTaskType(parts, 'console') && call.now() / 1000 - start > SLOW_S;
    const examined =
      (wentWrong || isSlow) && args.grep === undefined ? await examineTask(call, inventory, parts, involved, logText) : NOT_ASKED;
    const seeksCause = failed && args.grep === undefined;
    const config = seeksCause ? await readTaskConfig(call, inventory, involved) : NOT_ASKED;
    const task = { ...parts, ...ending, upid: args.upid, node, start, end: undefined };
    const before = seeksCause ? await readBeforeTask(call, inventory, task) : NOT_ASKED;
    const journal = seeksCause
      ? await readTaskJournal(call, inventory, task, involved, config.data, before.data?.listed)
      : NOT_ASKED;
    const outcome = isHaRequest(parts) && status.state === 'ok' ? await readRequestOutcome(call, inventory, task) : NOT_ASKED;
    const hookMeaning = hookStatusMeaning(
      logText,
      call.guestSettings ? config.data : config.data && { ...config.data, disks: [] },
    );
    const found = examined.data && examinedSections(examined.data, failed ? guestRows(involved) : []);
    const failure = failed ? explainFailure(searched, ending) : undefined;
    const fault = examined.data && urgentFault(examined.data);
    const isOpen = failure !== undefined && leavesCauseOpen(failure, outcomes);
    // What a migration's target logged is not in the task's log.
    const unseenTarget = failed && journal.data === undefined ? involved.target : undefined;
    const timelines = [isOpen ? node : undefined, unseenTarget]
      .filter((name) => name !== undefined)
      .filter((name) => isOnline(inventory.nodes, name));
    const around = [...stepToDetails(fault, 'get_task'), ...timelines.map((name) => timelineAround(name, start, call.now()))];
    const ofSubject = seeksCause ? subjectSteps(task, involved, inventory, config.data) : [];
    const sections = {
      task: {
        ...task,
        id: parts.id === '' ? undefined : parts.id,
        state: status.state,
        exit_status: status.exitStatus,
        logged_errors: underOk.length || undefined,
        running_for: status.state === 'running' ? call.now() / 1000 - start : undefined,
      },
      why: failure && whySection(failure, status, hookMeaning, call.missing),
      guests: nonEmpty(
        outcomes.map((outcome) => ({
          ...outcome,
          // In a task that succeeded, the line that ends the guest's part wasn't read or understood.
          result: outcome.result === 'unfinished' && hasSucceeded(status) ? 'unknown' : outcome.result,
          ...figureCells(figures.get(outcome.vmid)),
          name: inventory.guests.find(({ vmid }) => vmid === outcome.vmid)?.name,
          errors: nonEmpty([...new Set(survived.filter(({ vmid }) => vmid === outcome.vmid).map(({ means }) => means))]),
        })),
      ),
      ...found?.sections,
      start_settings: isTaskType(parts, 'start') && call.guestSettings ? startSettingsText(config.data, involved) : undefined,
      journal: journal.data,
      log_excerpt: excerpt && numbered(excerpt),
    };
    const { lockHolder } = before.data ?? {};
    const gaps = mergeGaps(...[whole, shown, examined, config, journal, before, outcome].filter((r) => r !== undefined));
    const ofHa = { isOfHa: isLogOfHa(searched), outcome: outcome.data };
    const line = taskHeadline({ ...parts, ...ofHa, status, cause, errors: underOk, guests: inventory.guests });
    const unlessSaid = (error: string | undefined) =>
      error !== undefined && (line.subline ?? line.headline).includes(error) ? undefined : error;
    const inText = {
      task: { ...sections.task, exit_status: unlessSaid(status.exitStatus) },
      why: sections.why && unlessEmpty({ ...sections.why, reason: unlessSaid(sections.why.reason) }),
      guests: sections.guests?.map((row) => ({ ...row, why: unlessSaid(row.why) })),
      ...found?.inText,
      // A search gets all the room for its lines.
      ...(matching && { why: undefined, guests: undefined }),
    };
    const page = (log: readonly LogLine[]) => ({
      sections: { ...sections, log: log.length === 0 ? undefined : numbered(log) },
      inText,
      notes: [
        ...(lockHolder === undefined ? [] : [`When it began, ${lockHolderText(lockHolder, task)}.`]),
        ...notesFor(search, log, whole, shown),
        ...(matching === undefined && log.length < lines.length ? [`Only the last ${log.length} lines fit.`] : []),
        ...(isLogAsked ? [] : cutNotes(log)),
        ...(isQuiet ? ['log=tail shows the end of the log.'] : []),
      ],
    });
    return {
      ...line,
      ...page(lines),
      gaps,
      // If the log says what went wrong, a fault nearby is likelier to be chance than the cause.
      next: [
        ...outcomeSteps(outcome.data),
        ...(seeksCause ? await readServerSideSteps(call, [{ ...task, state: status.state, end: undefined }]) : []),
        ...(isOpen ? [...around, ...ofSubject] : [...ofSubject, ...around]),
        ...(IGNORES_RESULTS.has(parts.type)
          ? [suggestCall('list_recent_tasks', `node=${node} since=${isoTime(start)} state=problem shows any guest that failed.`)]
          : []),
        ...optionalSteps(examined.data?.findings ?? [], examined.data?.dependencies),
      ],
      *shorter() {
        if (args.log !== 'head') for (const tail of shorterTails(lines)) yield page(tail);
      },
    };
  },
});

/** The text has only what the log names, and what the findings don't say. */
function examinedSections(examined: Examined, involvedGuestRows: ReturnType<typeof guestRows>) {
  const isInformative = ({ settings, isBusy, isMissing }: Dependency): boolean =>
    settings !== undefined || isBusy === true || isMissing === true;
  const { sections } = findingSections(examined);
  const { inText } = findingSections({ ...examined, dependencies: examined.dependencies.filter(isInformative) });
  const withGuests = ({ findings, depends_on: rows }: typeof sections) => ({
    findings,
    related_objects: nonEmpty([...involvedGuestRows, ...(rows ?? [])]),
  });
  return { sections: withGuests(sections), inText: withGuests(inText) };
}

/** A cause that the log leaves open can be in what else happened on the node at the time. */
function timelineAround(node: string, start: number, nowMs: number): Words {
  const end = start + DAY / 2;
  const until = end < nowMs / 1000 ? ` until=${isoTime(end)}` : '';
  return suggestCall(
    'get_incident_timeline',
    `node=${node} since=${isoTime(start - HOUR)}${until} shows what else happened then.`,
  );
}

function figureCells(figures: BackupFigures | undefined) {
  return figures && { ...figures, archive_size: figures.archiveSize, read_in_full: nonEmpty(figures.bitmaps) };
}

/** What the part of a log that is shown unasked leaves out. */
function cutNotes(log: readonly LogLine[]): readonly string[] {
  const [first] = log;
  if (first === undefined) return [];
  const isThinned = log.some(({ n }, at) => n !== first.n + at);
  return [
    ...(first.n > 1 ? [`The log is shown from line ${first.n}; log=head shows its beginning, and grep= searches it.`] : []),
    ...(isThinned ? ['Gaps in the numbering are lines that differ only in their numbers; lines= includes them.'] : []),
  ];
}

function cutTo(chars: number): (line: LogLine) => LogLine {
  return ({ n, text }) => ({ n, text: text.length > chars ? shortenError(text, chars) : text });
}

function whySection(
  { reason, stopsAt, explanations }: FailureReading,
  { exitStatus }: TaskStatus,
  hookMeaning: string | undefined,
  missing: MissingTools | undefined,
) {
  const causes = hookMeaning === undefined ? explanations : [...explanations, hookMeaning];
  return unlessEmpty({
    reason: reason === exitStatus ? undefined : reason,
    log_stops_at: stopsAt,
    possible_causes: nonEmpty(causes.map((words) => textFor(missing, words))),
  });
}

function unlessEmpty<T extends object>(values: T): T | undefined {
  return Object.values(values).some((value) => value !== undefined) ? values : undefined;
}

/** A node returns the same error for a task that never existed and a task whose log has been deleted. */
async function readStatusOrExplain(call: Call, node: string, upid: string): Promise<TaskStatus> {
  try {
    return await readTaskStatus(call, node, upid);
  } catch (thrown) {
    const error = toApiError(thrown);
    if (error.kind !== 'not-found') throw error;
    throw new ApiError('not-found', `Node ${node} has no such task, or has already deleted its log.`, {
      hint: suggestCall('list_recent_tasks', 'shows how tasks ended, even if their logs are gone.'),
    });
  }
}

interface LogQuery {
  readonly upid: string;
  readonly log?: 'tail' | 'head' | 'none' | undefined;
  readonly grep?: string | undefined;
}

async function part(
  call: Call,
  node: string,
  args: LogQuery,
  lines: number,
  whole: Reading<TaskLog | undefined> | undefined,
): Promise<Reading<TaskLog | undefined> | undefined> {
  if (args.log === 'none' || args.grep !== undefined) return undefined;
  // Reuse the lines that were already fetched, if they include the requested part of the log.
  if (whole?.data !== undefined && (args.log !== 'head' || (whole.data.lines[0]?.n ?? 1) === 1)) {
    const { data } = whole;
    return { ...whole, data: { ...data, lines: args.log === 'head' ? data.lines.slice(0, lines) : data.lines.slice(-lines) } };
  }
  return attempt({ node }, () =>
    args.log === 'head' ? readTaskLogHead(call, node, args.upid, lines) : readTaskLogTail(call, node, args.upid, lines),
  );
}

function notesFor(
  search: Matches | undefined,
  lines: readonly LogLine[],
  whole: Reading<TaskLog | undefined> | undefined,
  shown: Reading<TaskLog | undefined> | undefined,
): string[] {
  const notes: string[] = [];
  const log = whole?.data ?? shown?.data;
  const { length: fitting } = lines;
  // The number of its last line says it otherwise.
  if (shown?.data !== undefined && (lines.at(-1)?.n ?? 0) < shown.data.total)
    notes.push(`The log has ${counted(shown.data.total, 'line')}.`);
  if (log?.gone === true) notes.push('The log file no longer exists on the node (old logs are deleted).');
  const isRead = log !== undefined && log.gone !== true;
  if (search !== undefined && !isRead) notes.push("The log couldn't be searched.");
  if (search !== undefined && isRead) {
    const matches = search.lines.length;
    notes.push(
      matches === 0 ? 'No lines match.' : `${matches} lines match${matches > fitting ? `; the last ${fitting} are shown` : ''}.`,
      ...search.notes,
    );
  }
  if (whole?.data !== undefined && whole.data.lines.length < whole.data.total)
    notes.push(`Only ${whole.data.lines.length} of ${whole.data.total} lines were searched.`);
  return notes;
}
