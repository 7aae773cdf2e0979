/** Gathers what is known of each guest's backups, and has it judged. */

import { jobSelects, knownSettingsSelect, undecidedJob } from '../../pve/backups/job-coverage.ts';
import type { BackupJob } from '../../pve/backups/read-jobs.ts';
import { type Guest, isOnline } from '../../pve/inventory/read-inventory.ts';
import { FAILURES, wasActiveAfter } from '../../pve/tasks/read-tasks.ts';
import type { SurvivedError } from '../../pve/tasks/survived-errors.ts';
import { isMultiGuestBackup } from '../../pve/tasks/task-types.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { MINUTE } from '../../util/time/durations.ts';
import { allowedAge } from '../../util/time/schedule.ts';
import { flawOf, flawsOf, runningBackup } from './backup-flaws.ts';
import { bestCopy } from './best-copy.ts';
import { type BackupCopy, type BackupSource, type CreationTimes, copiesByGuest, otherNameOn, sourceOf } from './copy.ts';
import { formerMaxAge, recentDump } from './former-schedule.ts';
import { awaitsFirstRun } from './history/first-run.ts';
import { type BackupHistory, errorsThatStand, type GuestRun, lacksWholeLog, ownRunsOf, runsOn } from './history/history.ts';
import { copyOfRun, logStateOf, runThatMade } from './history/log-evidence.ts';
import {
  type BackupSearch,
  goesByLogs,
  isAllRead,
  isOutOfReach,
  type JobTarget,
  targetOfJob,
  wasSkipped,
  withoutAwaited,
} from './job-targets.ts';
import { isScratchPath, type LeftOut, leftOutOfBackup, NOTHING_LEFT_OUT } from './left-out.ts';
import { type LostCopy, lostCopiesOf } from './lost-copies.ts';
import { type NearMiss, nearMissOf } from './near-miss.ts';
import { usesLogs } from './read-coverage.ts';
import { isJoined } from './read-locations.ts';
import { type Safety, safetyOf } from './safety.ts';
import { withServerFacts } from './server-facts.ts';
import { type BackupEvidence, type BackupVerdict, type CoverageOptions, verdictOn } from './verdict.ts';

/** The input for determining each guest's backup state. */
export interface BackupFacts extends BackupSearch {
  /** Undefined if jobs can't be read. */
  readonly jobs: readonly BackupJob[] | undefined;
  readonly creationTimes: CreationTimes;
  /** The guests whose creation time couldn't be read in time. */
  readonly undated?: ReadonlySet<number> | undefined;
  /** What backups leave out, by vmid. */
  readonly leftOut?: ReadonlyMap<number, LeftOut> | undefined;
}

/** A job whose storage lacks a recent backup of a guest. */
export interface LateJob {
  readonly job: BackupJob;
  readonly storage: string;
  /** Age in seconds of the newest good backup there, if there is one. */
  readonly age: number | undefined;
  readonly isByLogs: boolean;
}

export interface GuestCoverage extends BackupEvidence, BackupVerdict {
  readonly isNodeOnline: boolean;
  /** The guest's own backups, newest first. */
  readonly copies: readonly BackupCopy[];
  /** The backups of other guests that had its VMID, newest first. */
  readonly others: readonly BackupCopy[];
  /** Whether every storage that may hold its backups was read. */
  readonly isAllRead: boolean;
  /** The guest's age in seconds, if it is too young for its jobs to be overdue. */
  readonly newFor: number | undefined;
  /** The name on its newest good backup, if that suggests that the backup is another guest's. */
  readonly otherName: string | undefined;
  /** Jobs that fail it although another one keeps it covered. */
  readonly lateJobs: readonly LateJob[];
  /** Jobs that made a second copy of it until lately. */
  readonly lostCopies: readonly LostCopy[];
  /** If no job selects it, those that nearly do. */
  readonly nearMiss: NearMiss | undefined;
  /** Only set if a backup server is configured. */
  readonly safety: Safety | undefined;
  /** Paths that all its jobs skip, other than scratch space. */
  readonly skippedPaths: readonly string[];
  /** Describes its backups that can't be relied on. */
  readonly flaws: readonly string[];
  /** The backup that is being written, and doesn't count yet. */
  readonly running: BackupCopy | undefined;
  /** Those that were read, newest first. */
  readonly runs: readonly GuestRun[];
  readonly mayHaveMoreFailures: boolean;
  readonly lastRun: GuestRun | undefined;
  /** Its jobs' last backup in a place that can't be reached or listed. It doesn't count. */
  readonly lastLogged: BackupCopy | undefined;
  /** Its last successful run, if the backup that it made is gone. */
  readonly vanished: GuestRun | undefined;
}

/** Returns a function that evaluates one guest. Data shared by all guests is prepared only once. */
export function backupJudge(facts: BackupFacts, options: CoverageOptions): (guest: Guest) => GuestCoverage {
  const { now } = options;
  const { listing, places, history, listedAt = now } = facts.everywhere;
  // The logs stand in for a refused list, which is what an auditor gets every day.
  const listable = {
    ...facts,
    everywhere: { ...facts.everywhere, places: places.filter(({ state, standIn }) => state !== 'logs' && standIn !== 'asleep') },
  };
  const copiesOf = copiesByGuest([...facts.everywhere.backups, ...facts.server.backups], facts.creationTimes);
  const enabled = facts.jobs?.filter((job) => job.enabled);
  return (guest) => {
    const { own, others } = copiesOf(guest);
    const copies = withServerFacts(own, listing, facts.definitions);
    const good = copies.filter((copy) => flawOf(copy, now) === undefined);
    const lived = now - (facts.creationTimes.get(guest.vmid) ?? 0);
    const runs = ownRunsOf(history, guest, facts.creationTimes.get(guest.vmid));
    const targets = enabled
      ?.filter((job) => jobSelects(job, guest) === true)
      .map((job) => ({ isAwaited: history && awaitsFirstRun(history, job, guest), ...targetOfJob(job, guest, facts) }))
      .map((target) => withLogState(target, { guest, good, runs }, facts, options));
    const read = isAllRead(guest, facts);
    const safety = listing && safetyOf(guest, good, { listing, creationTimes: facts.creationTimes, now, isAllRead: read });
    const unchecked = listUncheckedBackups(runs, targets ?? []);
    const stopped = unchecked.find(({ storage }) => targets?.some((target) => target.storage === storage && target.hasStopped));
    const judged = decisiveBackup(good, withoutAwaited(targets), options) ?? stopped;
    const source = judged === undefined ? sourceWithoutBackup(targets ?? [], read, facts) : sourceOf(judged);
    const isNodeOnline = isOnline(facts.nodes, guest.node);
    const hasNoJob = targets?.length === 0;
    const evidence: BackupEvidence = {
      guest,
      targets,
      isPoolHidden: hasNoJob && enabled?.some((job) => knownSettingsSelect(job, guest) === undefined) === true,
      undecidedJob: hasNoJob || copies.length === 0 ? undecidedJob(enabled ?? [], guest) : undefined,
      good,
      best: bestCopy(safety?.everywhere ?? good),
      judged,
      age: judged?.time === undefined ? undefined : now - judged.time,
      formerMaxAge: hasNoJob ? formerMaxAge(guest, good, facts.jobs ?? []) : undefined,
      dump: hasNoJob ? recentDump(runs, now) : undefined,
      errors: errorsOfNewest(runs, good, guest, now),
      leftOut: leftOutOfBackup(
        facts.leftOut?.get(guest.vmid) ?? NOTHING_LEFT_OUT,
        runThatMade(good[0], runs),
        history?.tasksByGuest.get(guest.vmid),
      ),
      mayPredate: facts.undated?.has(guest.vmid) === true && (judged?.time ?? now) < now - (guest.uptime ?? 0),
      isByLogs: source === 'task-logs',
      wasSkipped: wasSkipped(guest, facts),
      hasUnreadStorage: !isNodeOnline || !isAllRead(guest, listable),
      source,
    };
    const verdict = verdictOn(evidence, options);
    return {
      isNodeOnline,
      copies,
      others,
      isAllRead: read,
      newFor: judged === undefined && lived <= (verdict.allowed ?? 0) ? lived : undefined,
      otherName: good[0] && otherNameOn(good[0], guest),
      lateJobs: verdict.isRecent && options.maxAge === undefined ? findLateJobs(withoutAwaited(targets), good, now, lived) : [],
      lostCopies: lostCopiesOf(evidence, facts.jobs ?? [], now),
      nearMiss: verdict.state === 'no-job' ? nearMissOf(facts.jobs ?? [], guest, good[0]) : undefined,
      safety,
      skippedPaths: guest.type === 'lxc' ? pathsSkippedByAllJobs(targets ?? []) : [],
      flaws: flawsOf(copies, guest.lock, now),
      running: runningBackup(copies, guest.lock, now),
      runs,
      mayHaveMoreFailures: history !== undefined && runs[0]?.ok === false && mayHaveUnreadFailures(history, guest),
      lastRun: runs[0],
      lastLogged: unchecked[0],
      vanished: findVanishedRun(
        runs,
        copies,
        ({ storage, task }) => isAllRead(guest, facts, storage) && !wasActiveAfter(task, listedAt),
      ),
      ...evidence,
      ...verdict,
    };
  };
}

/** Whether anything that is said of a guest's backups comes from the tasks' logs. */
export function restsOnLogs({ isByLogs, good, targets = [] }: GuestCoverage): boolean {
  return isByLogs || good[0]?.source === 'log' || targets.some(goesByLogs);
}

function withLogState(
  target: JobTarget,
  { guest, good, runs: allRuns }: Pick<GuestCoverage, 'guest' | 'good' | 'runs'>,
  { everywhere: { history }, creationTimes }: BackupFacts,
  { now, maxAge }: CoverageOptions,
): JobTarget {
  if (history === undefined || !(goesByLogs(target) || isOutOfReach(target))) return target;
  const { job, storage, isAwaited } = target;
  const runs = allRuns.filter((run) => run.storage === storage);
  const newest = [...good, ...listUncheckedBackups(runs, [target])].find((copy) => copy.storage === storage)?.time;
  const dueSince = now - (maxAge ?? allowedAge(job));
  const state = logStateOf(history, {
    guest,
    job,
    runs,
    created: creationTimes.get(guest.vmid),
    newest,
    dueSince,
    now,
    isAwaited,
  });
  if (goesByLogs(target)) return { ...target, state };
  return { ...target, hasStopped: state === 'logged' && newest !== undefined && newest < dueSince };
}

function listUncheckedBackups(runs: readonly GuestRun[], targets: readonly JobTarget[]): readonly BackupCopy[] {
  return runs.flatMap((run) => {
    const target = targets.find((candidate) => isOutOfReach(candidate) && candidate.storage === run.storage);
    return target !== undefined && run.fate === 'kept' ? copyOfRun(run, target.storage) : [];
  });
}

function mayHaveUnreadFailures(history: BackupHistory, { node }: Guest): boolean {
  const unread = runsOn(history, node).filter(lacksWholeLog);
  return (
    history.listedSince.get(node) !== 0 || unread.some(({ task }) => isMultiGuestBackup(task) && FAILURES.includes(task.state))
  );
}

/** Where a guest's backups were looked for in vain. The weakest source counts. */
function sourceWithoutBackup(
  targets: readonly JobTarget[],
  areAllStoragesRead: boolean,
  { everywhere }: BackupFacts,
): BackupSource | undefined {
  if (targets.some(goesByLogs)) return 'task-logs';
  const listedTargets = targets.filter(({ state }) => state === 'read');
  if (listedTargets.length > 0)
    return listedTargets.every(({ storage }) => isJoined(everywhere.listing, storage)) ? 'backup-server' : 'storage-list';
  if (areAllStoragesRead) return 'storage-list';
  return everywhere.places.some(usesLogs) ? 'task-logs' : undefined;
}

/** A manual backup doesn't prove that a job works, so it counts only if the jobs made none, or with an explicit max_age. */
function decisiveBackup(
  good: readonly BackupCopy[],
  targets: readonly JobTarget[],
  { maxAge }: CoverageOptions,
): BackupCopy | undefined {
  if (maxAge !== undefined) return good[0];
  return good.find((copy) => targets.some(({ storage }) => storage === copy.storage)) ?? good[0];
}

/** The errors of the guest's last successful run, unless a later backup has taken the place of the one that it made. */
function errorsOfNewest(
  runs: readonly GuestRun[],
  good: readonly BackupCopy[],
  guest: Guest,
  now: number,
): readonly SurvivedError[] {
  const run = runs.find(({ ok, fate }) => ok && fate !== 'deleted');
  if (run === undefined || (good[0]?.time ?? 0) > (run.task.end ?? now)) return [];
  return errorsThatStand(run, guest, now);
}

/** @param guestAge the guest's age in seconds */
function findLateJobs(
  targets: readonly JobTarget[],
  good: readonly BackupCopy[],
  now: number,
  guestAge: number,
): readonly LateJob[] {
  const late = targets.flatMap(({ job, storage, state }): LateJob[] => {
    const time = good.find((copy) => copy.storage === storage)?.time;
    const age = time === undefined ? undefined : now - time;
    const isKnown = state === 'read' || state === 'logged';
    return isKnown && (age ?? guestAge) > allowedAge(job) ? [{ job, storage, age, isByLogs: state === 'logged' }] : [];
  });
  return [...groupBy(late, ({ storage }) => storage).values()].map(([first]) => first);
}

function pathsSkippedByAllJobs([first, ...others]: readonly JobTarget[]): readonly string[] {
  const skipped = first?.job.excludedPaths.filter((path) => !isScratchPath(path)) ?? [];
  return skipped.filter((path) => others.every(({ job }) => job.excludedPaths.includes(path)));
}

/** @param wouldBeListed whether a complete list of the run's storage was read after the run had ended */
function findVanishedRun(
  runs: readonly GuestRun[],
  copies: readonly BackupCopy[],
  wouldBeListed: (run: GuestRun) => boolean,
): GuestRun | undefined {
  const run = runs.find(({ ok }) => ok);
  if (run === undefined) return undefined;
  if (run.fate === 'deleted' || run.fate === 'astray') return runThatMade(copies[0], runs) === run ? undefined : run;
  const isThereOrReplaced = copies.some(
    (copy) => (copy.time ?? run.time) >= run.time - MINUTE || runThatMade(copy, runs) === run,
  );
  return !isThereOrReplaced && run.isOutside !== true && wouldBeListed(run) ? run : undefined;
}
