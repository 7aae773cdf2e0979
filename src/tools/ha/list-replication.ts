import { z } from 'zod';
import { duration, int, prose, table, text, time } from '../../answer/spec.ts';
import { formatDuration, shortList } from '../../answer/units.ts';
import { ApiError } from '../../api/errors.ts';
import { type Gaps, mergeGaps, visiblePrefix } from '../../api/reading.ts';
import { thresholdOf } from '../../config/health-thresholds.ts';
import { failureAdvice, hasLostSource, lacksRoomOnSource, lostSourceNotes } from '../../health/ha/replication-states.ts';
import { examineOperations, type Operation } from '../../health/subject/examine-operations.ts';
import { neverSynced, type Replication, readReplication } from '../../pve/ha/read-replication.ts';
import { failsVaguely, readReplicationLogs } from '../../pve/ha/read-replication-logs.ts';
import { REPLICATION_STATUSES, replicationStatus, runningFor } from '../../pve/ha/replication-status.ts';
import { guestCoverage, type Inventory, readInventory } from '../../pve/inventory/read-inventory.ts';
import { requireNode } from '../../pve/inventory/resolve.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { suggestCall, type Words } from '../../util/words/phrase.ts';
import { defineTool } from '../common/define-tool.ts';
import { asSentence } from '../common/first-lines.ts';
import { node } from '../common/params.ts';
import { dependencyColumns, faultRows, findingClauses, findingSteps, urgentFault } from '../common/show-findings.ts';
import { jobCounts, replicationVerdict } from './replication-headline.ts';

export const listReplication = defineTool({
  name: 'list_replication',
  title: 'Replication jobs',
  toolset: 'ha',
  description:
    "Is a guest's copy (replica) on another node up to date? Last sync of each ZFS replication job, how far behind it is, errors, and the next run.",
  searchHint: 'replica replicated sync synced copy lag late zfs pvesr errors',
  params: {
    node: node.describe('Source node').optional(),
    job: z
      .string()
      .regex(/^\d{3,9}-\d{1,9}$/, 'a job id such as 100-0')
      .describe('One job, such as 100-0, with its log')
      .optional(),
  },
  paged: true,
  output: {
    jobs: table({
      job: text(),
      guest: text(),
      source: text(),
      target: text(),
      state: text(`${REPLICATION_STATUSES.join(', ')}; unknown: the source doesn't answer`),
      lag: duration('age of the copy on the target'),
      interval: duration('longest interval of the schedule'),
      last_sync: time(),
      took: duration(),
      running_for: duration('of the run in progress'),
      failures: int('consecutive failures'),
      error: text(),
      why: text('the first specific error in the log'),
      next: time(),
      schedule: text(),
      comment: text(),
    }),
    depends_on: table(dependencyColumns, 'what the failing and late jobs need, if that has a problem'),
    log: prose('log of the last run'),
  },
  async run(args, call) {
    const [inventory, coverage] = await Promise.all([readInventory(call), guestCoverage(call)]);
    if (args.node !== undefined) requireNode(inventory, args.node);
    const reading = await readReplication(call, inventory, args.node);
    const now = (call.now() + reading.data.clockOffset) / 1000;
    const wanted = args.job === undefined ? reading.data.jobs : reading.data.jobs.filter(({ job }) => job.id === args.job);
    if (args.job !== undefined && wanted.length === 0) throw noSuchJob(args.job, reading.data.jobs, mergeGaps(reading, coverage));
    const logs = await readReplicationLogs(call, args.job === undefined ? wanted.filter(failsVaguely) : wanted);
    const lateAfterIntervals = thresholdOf(call.session.health.thresholds, 'replication-intervals');
    const rows = wanted.map((r) => ({
      ...toRow(r, inventory, now, lateAfterIntervals),
      why: logs.data.get(r.job.id)?.reason,
    }));
    const never = wanted.filter(({ job, state }) => !job.disabled && neverSynced(state)).map(({ job }) => job.id);
    const log = args.job === undefined ? undefined : logs.data.get(args.job);
    const operations = rows.flatMap((row) => operationsToExamine(row, inventory));
    const examined = await examineOperations(call, inventory, operations);
    const cramped = rows.find(({ state, error }) => state === 'failing' && lacksRoomOnSource(error));
    const full = examined.data.findings.find(
      ({ check, finding }) => check.gauge === 'space' && finding.on.node === cramped?.source,
    );
    const fault = (cramped && full) ?? urgentFault(examined.data);
    const gaps = mergeGaps(reading, coverage, logs, examined);
    const visible = visiblePrefix(coverage);
    // depends_on has the evidence of a warning or worse.
    const cause = findingClauses(fault, examined.data).at(fault?.severity === 'info' ? 0 : -1);
    const details = [overrunClause(rows) ?? cause, jobCounts(rows, visible)];
    return {
      headline:
        rows.length === 0
          ? noJobsText(visible, args.node, reading.problems.length > 0)
          : replicationVerdict(rows, inventory.nodes),
      subline: details.flatMap((clause) => (clause === undefined ? [] : asSentence(clause))).join(' ') || undefined,
      sections: {
        jobs: {
          rows,
          key: (row: JobRow) => [REPLICATION_STATUSES.indexOf(row.state), -(row.lag ?? 0), row.job],
        },
        depends_on: faultRows(examined.data),
        log: log === undefined || log.lines.length === 0 ? undefined : log.lines.join('\n'),
      },
      gaps,
      incidentalGaps: examined,
      gapsInHeadline: rows.length > 0 && rows.every((row) => hasLostSource(row, inventory.nodes)) ? reading : undefined,
      next: fault === undefined ? nextForJobs(rows, args.job !== undefined) : findingSteps(fault, 'list_replication'),
      notes: [
        ...adviceNotes(rows),
        ...lostSourceNotes(rows, inventory.nodes),
        ...(log?.lines.length === 0 ? ['The source node has no log for this job.'] : []),
        ...(never.length === 0 ? [] : [`No replica has been created yet for ${never.join(', ')}.`]),
      ],
    };
  },
});

function noSuchJob(id: string, jobs: readonly Replication[], gaps: Gaps): ApiError {
  const whole = gaps.coverage === 'complete';
  return new ApiError(
    'not-found',
    whole ? `There is no replication job ${id}.` : `No replication job with id ${id} is visible to this token.`,
    {
      hint:
        jobs.length > 0
          ? `Use one of these: ${shortList(
              jobs.map(({ job }) => job.id),
              12,
            )}.`
          : whole
            ? suggestCall('list_replication', 'lists all jobs.')
            : suggestCall('check_token_access', 'shows what this token can see.'),
    },
  );
}

type JobRow = ReturnType<typeof toRow>;
type JobState = Pick<JobRow, 'job' | 'state' | 'source' | 'target' | 'interval' | 'running_for'>;

/** A long run is ordinary for a first copy, so it is only worth a word if a late job of its node was due meanwhile. */
function longestOverrun(rows: readonly JobState[]): JobState | undefined {
  const late = rows.filter(({ state }) => state === 'late');
  const overrunning = rows.filter(({ source, running_for: runningSeconds }) => {
    if (runningSeconds === undefined) return false;
    return late.some((job) => job.source === source && runningSeconds > (job.interval ?? Number.POSITIVE_INFINITY));
  });
  return overrunning.toSorted((a, b) => (b.running_for ?? 0) - (a.running_for ?? 0))[0];
}

function overrunClause(rows: readonly JobState[]): string | undefined {
  const row = longestOverrun(rows);
  if (row?.running_for === undefined) return undefined;
  return `job ${row.job} has been running for ${formatDuration(row.running_for)}, and ${row.source} runs one job at a time`;
}

/** For the jobs that nothing they need explains. A late job has no log of the runs that it missed. */
export function nextForJobs(rows: readonly JobState[], showsLog: boolean): readonly Words[] {
  const failing = rows.find(({ state }) => state === 'failing');
  if (failing !== undefined && !showsLog)
    return [suggestCall('list_replication', `job=${failing.job} shows the log of its last run.`)];
  const overrunning = longestOverrun(rows);
  if (overrunning?.target !== undefined) {
    const logStep = suggestCall('list_replication', `job=${overrunning.job} shows how far its run has come.`);
    const targetStep = suggestCall(
      'get_incident_timeline',
      `node=${overrunning.target} since=24h shows what happened on the target.`,
    );
    return showsLog ? [targetStep] : [logStep, targetStep];
  }
  const source = (failing ?? rows.find(({ state }) => state === 'late'))?.source;
  if (source === undefined) return [];
  const timelineStep = suggestCall('get_incident_timeline', `node=${source} since=24h shows what else happened on the source.`);
  return failing === undefined
    ? [timelineStep]
    : [suggestCall('check_health', `check=R01 node=${source} says what to do.`), timelineStep];
}

/** The cure for a full source depends on its storage, whose finding has it. */
function adviceNotes(rows: readonly (JobRow & { readonly why: string | undefined })[]): readonly string[] {
  const failing = rows.filter(({ state, error }) => state === 'failing' && !lacksRoomOnSource(error));
  return [...groupBy(failing, (row) => failureAdvice(row, row.why ?? row.error).remark)].flatMap(([remark, group]) =>
    remark === undefined ? [] : `For ${shortList(group.map(({ job }) => job))}, ${remark}.`,
  );
}

/** A job that is behind needs its guest's ZFS storages at both ends. */
function operationsToExamine({ state, vmid, target, error }: JobRow, { guests }: Inventory): readonly Operation[] {
  const guest = guests.find((candidate) => candidate.vmid === vmid);
  if (guest === undefined || !['failing', 'late', 'never ran'].includes(state)) return [];
  const nodes = lacksRoomOnSource(error) ? [guest.node] : [target, guest.node];
  return nodes.flatMap((name) => (name === undefined ? [] : [{ node: name, guest, isZfsOnly: true }]));
}

function toRow({ job, state, interval }: Replication, inventory: Inventory, now: number, lateAfterIntervals: number) {
  const name = inventory.guests.find((guest) => guest.vmid === job.vmid)?.name;
  const lag = state?.lastSync === undefined ? undefined : Math.max(0, now - state.lastSync);
  return {
    ...job,
    job: job.id,
    guest: [job.vmid, name].filter((part) => part !== undefined).join(' '),
    state: replicationStatus({ job, state, interval }, now, lateAfterIntervals),
    lag,
    interval,
    last_sync: state?.lastSync,
    took: state?.duration,
    running_for: runningFor({ state }, now),
    failures: state === undefined || state.failCount === 0 ? undefined : state.failCount,
    error: state?.error,
    next: job.disabled ? undefined : state?.nextSync,
  };
}

function noJobsText(visible: string, source: string | undefined, failed: boolean): string {
  const where = source === undefined ? '' : ` from ${source}`;
  return failed ? `Can't tell whether there are replication jobs${where}.` : `There are no ${visible}replication jobs${where}.`;
}
