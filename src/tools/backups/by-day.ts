import { formatDuration } from '../../answer/units.ts';
import type { BackupCopy } from '../../models/backups/copy.ts';
import type { GuestCoverage } from '../../models/backups/coverage.ts';
import { doubtsOn, failureStreak, issuesOf, loggedErrorsText } from '../../models/backups/coverage-issues.ts';
import { type BackupHistory, type GuestRun, lacksWholeLog, runsOn } from '../../models/backups/history/history.ts';
import { lossText } from '../../models/backups/left-out.ts';
import { siteOf } from '../../models/backups/safety.ts';
import { safetyIssues } from '../../models/backups/safety-issues.ts';
import { mayHaveUnseen, type Restorable } from '../../models/backups/verdict.ts';
import { backupJobTitle } from '../../pve/backups/read-jobs.ts';
import { isHarmful } from '../../pve/tasks/survived-errors.ts';
import { isMultiGuestBackup } from '../../pve/tasks/task-types.ts';
import { DAY } from '../../util/time/durations.ts';
import { UNKNOWN_SCHEDULE } from '../../util/time/schedule.ts';

const DAYS = 14;
/**
 * How many seconds of backup history to read. This goes back further than DAYS, because the first day's status depends on earlier
 * backups.
 */
export const RUNS_SPAN = DAYS * DAY + UNKNOWN_SCHEDULE;

/** Describes the `days` column, which has one letter per day. */
export const DAYS_ABOUT = `end of each of the last ${DAYS} days (UTC): b backed up that day, f an earlier one still fresh, o too old, n none found, ? unknown`;
export const DAYS_VERIFIED_ABOUT =
  'with a backup server, the backups kept of those days: v verified, x failed, n not verified, - none, ? unknown';
export const DAYS_COPIES_ABOUT =
  'with a backup server, how many storages or datastores keep a usable backup of each of those days; ? unknown';

const TODAY: Readonly<Record<Restorable, string>> = { fresh: 'f', old: 'o', none: 'n', unseen: '?' };

/**
 * Returns one letter per day, oldest first, for a guest's backup status at the end of that day. Only the task logs show backups
 * that have since been pruned, so the status may be unknown for days that the logs don't cover.
 *
 * @param now seconds since the epoch
 */
export function daysOf(c: GuestCoverage, today: Restorable, history: BackupHistory, now: number): string {
  const counted = c.isByLogs ? c.runs.filter((run) => isToKnownStorage(run, c)) : c.runs;
  const made = counted.flatMap(({ time, ok, fate = 'kept' }) => (ok && fate === 'kept' ? [time] : []));
  const unconfirmed = c.good.filter(({ mayBeUnfinished }) => mayBeUnfinished);
  const times = [...c.good.flatMap(({ time, mayBeUnfinished }) => (mayBeUnfinished ? [] : (time ?? []))), ...made];
  const allowed = c.allowed ?? UNKNOWN_SCHEDULE;
  const known = knownSince(history, c.guest.node);
  return eachDay(now, (begin) => {
    const end = Math.min(now, begin + DAY);
    const last = Math.max(...times.filter((time) => time <= end));
    if (last >= begin) return 'b';
    if (end === now) return TODAY[today];
    if (end - last <= allowed) return 'f';
    if (known > end - allowed || isUnread(begin, c.good) || madeOn(begin, unconfirmed).length > 0) return '?';
    if (Number.isFinite(last)) return 'o';
    return mayHaveUnseen(c) ? '?' : 'n';
  });
}

/** From when all of a node's runs are known. Only its log says which guests a run for several backed up. */
function knownSince(history: BackupHistory, node: string): number {
  const unread = runsOn(history, node).find((run) => isMultiGuestBackup(run.task) && lacksWholeLog(run));
  const oldest = unread?.task ?? history.tasks.findLast((task) => task.node === node);
  return Math.max(history.listedSince.get(node) ?? 0, oldest?.end ?? Number.POSITIVE_INFINITY);
}

/** Without a list, a run to a directory or to a storage that is gone must not pass for a backup. */
function isToKnownStorage({ isOutside, storage }: GuestRun, { good }: GuestCoverage): boolean {
  return isOutside !== true && good.some((copy) => copy.storage === (storage ?? copy.storage));
}

/** Returns one letter per day for the verification of that day's backups. A failure outweighs the other results. */
export function daysVerifiedOf({ copies, safety }: GuestCoverage, now: number): string | undefined {
  if (safety === undefined) return undefined;
  const all = [...copies, ...safety.mirrors.flatMap((mirror) => mirror.copies)];
  return eachDay(now, (begin) => {
    const own = madeOn(begin, all);
    if (own.some(({ verification }) => verification === 'failed')) return 'x';
    if (own.some(({ verification, isDoubtful }) => verification === 'ok' && isDoubtful !== true)) return 'v';
    if (isUnread(begin, all) || (own.length > 0 && safety.verified === 'unseen')) return '?';
    return own.length === 0 ? '-' : 'n';
  });
}

/** Returns one digit per day for the number of places that keep a good backup of that day. */
export function daysCopiesOf({ safety }: GuestCoverage, now: number): string | undefined {
  if (safety === undefined) return undefined;
  return eachDay(now, (begin) => {
    const sites = new Set(madeOn(begin, safety.everywhere).map(siteOf)).size;
    return sites < 2 && (safety.mayHaveMore || isUnread(begin, safety.everywhere)) ? '?' : String(Math.min(9, sites));
  });
}

function eachDay(now: number, letterFor: (begin: number) => string): string {
  const midnight = Math.floor(now / DAY) * DAY;
  return Array.from({ length: DAYS }, (_, index) => letterFor(midnight - (DAYS - 1 - index) * DAY)).join('');
}

function madeOn(begin: number, copies: readonly BackupCopy[]): readonly BackupCopy[] {
  return copies.filter(({ time = 0 }) => time >= begin && time < begin + DAY);
}

/** Whether a group whose snapshots weren't read may have one of this day. */
function isUnread(begin: number, copies: readonly BackupCopy[]): boolean {
  return copies.some(({ source, time = begin }) => source === 'group' && time >= begin);
}

/** Briefly explains why a guest has no fresh backup, or what its backup excludes. */
export function reasonOf(c: GuestCoverage, today: Restorable): string | undefined {
  if (c.state === 'incomplete') return lossText(c.leftOut);
  if (c.state === 'doubtful' || (c.isRecent && c.state === 'hidden'))
    return [...c.flaws, ...doubtsOn(c.judged)][0] ?? loggedErrorsText(c) ?? lossText(c.leftOut);
  if (c.errors.some(isHarmful) && today === 'fresh') return loggedErrorsText(c);
  if (today === 'fresh' && c.isRecent) return c.safety && [...c.flaws, ...safetyIssues(c.safety)][0];
  const { last, count, mayBeMore } = failureStreak(c);
  if (last !== undefined) {
    const times = count === 1 ? 'failed' : `failed ${mayBeMore ? 'at least ' : ''}${count} times`;
    return last.why === undefined ? times : `${times}: ${last.why}`;
  }
  if (c.targets?.length === 0) return 'not in any job';
  if (c.guest.lock !== undefined) return `locked (${c.guest.lock})`;
  // A damaged backup says more about why there is no fresh one than what all backups lack.
  const [issue] = c.copies[0] === c.good[0] ? issuesOf(c) : c.flaws;
  if (issue !== undefined) return issue;
  const job = c.targets?.map((target) => backupJobTitle(target.job)).join(', ');
  if (job === undefined) return undefined;
  return c.age === undefined
    ? `never backed up by job ${job}`
    : `no recent backup from job ${job}; the last backup is ${formatDuration(c.age)} old`;
}
