/** The `reason` column of check_backup_coverage: its last failure, and the one other thing most worth saying. */

import { formatDuration } from '../../answer/units.ts';
import { describeFlaws } from '../../models/backups/backup-flaws.ts';
import type { GuestCoverage } from '../../models/backups/coverage.ts';
import {
  describeDoubts,
  failureStreak,
  lastFailureText,
  listCoverageIssues,
  loggedErrorsText,
  newestLossText,
} from '../../models/backups/coverage-issues.ts';
import { lossText } from '../../models/backups/left-out.ts';
import { disabledJobsText } from '../../models/backups/near-miss.ts';
import { listRestoreCatches } from '../../models/backups/restore-text.ts';
import { safetyIssues } from '../../models/backups/safety-issues.ts';
import { backupJobTitle } from '../../pve/backups/read-jobs.ts';
import { isHarmful } from '../../pve/tasks/survived-errors.ts';
import { unique } from '../../util/collections/unique.ts';
import { said } from '../common/first-lines.ts';

/**
 * Briefly explains why a guest has no fresh backup, or what is wrong with the one that it has.
 *
 * @param now seconds since the epoch
 */
export function backupProblemReason(coverage: GuestCoverage, now: number): string | undefined {
  return listProblemReasons(coverage, now).join('; ') || undefined;
}

/** The clauses of `backupProblemReason`. */
export function listProblemReasons(coverage: GuestCoverage, now: number): readonly string[] {
  // A failure counts from the first morning, while the backup before it is still fresh.
  const [restoreCatch] = coverage.canRestore === 'unknown' && coverage.toRestore ? listRestoreCatches(coverage, now) : [];
  return unique(said([lastFailureText(coverage), findOtherReason(coverage), restoreCatch]));
}

function findOtherReason(coverage: GuestCoverage): string | undefined {
  const { state, restorable, isRecent: isOnSchedule } = coverage;
  if (state === 'incomplete') return newestLossText(coverage);
  const isOnScheduleButUnconfirmed = isOnSchedule && state === 'hidden';
  if (state === 'doubtful' || isOnScheduleButUnconfirmed) return whyDoubtful(coverage);
  // A guest that is on schedule has no such reason. Only a catch of its restore leaves it open.
  if (state === 'covered' && restorable !== 'fresh') return undefined;
  if (restorable !== 'fresh') return whyMissingOrLate(coverage);

  // The guest has a fresh backup, which leaves the lesser problems.
  if (coverage.canRestore === 'partly') return lossText(coverage.lacks);
  if (coverage.errors.some(isHarmful)) return loggedErrorsText(coverage);
  if (!isOnSchedule) return whyMissingOrLate(coverage);
  return describeSafetyIssue(coverage);
}

function whyDoubtful(coverage: GuestCoverage): string | undefined {
  const { flaws, judged: backupThatCounts } = coverage;
  const [issue] = [...describeFlaws(flaws), ...describeDoubts(backupThatCounts)];
  return issue ?? loggedErrorsText(coverage) ?? newestLossText(coverage);
}

/** Returns the first flaw, or else an issue with verification or the second copy. */
function describeSafetyIssue({ flaws, safety }: GuestCoverage): string | undefined {
  const hasBackupServer = safety !== undefined;
  return hasBackupServer ? [...describeFlaws(flaws), ...safetyIssues(safety)][0] : undefined;
}

function whyMissingOrLate(coverage: GuestCoverage): string | undefined {
  if (coverage.nearMiss?.why === 'disabled') return disabledJobsText(coverage.nearMiss.jobs);
  // `targets` has the enabled jobs that select the guest, and is undefined if jobs can't be read.
  const { targets, copies: allBackups, usableCopies } = coverage;
  if (targets?.length === 0) return 'not in any job';
  // If the guest's latest run failed, `lastFailureText` already gives the reason.
  if (failureStreak(coverage).count > 0) return undefined;
  if (coverage.guest.lock !== undefined) return `locked (${coverage.guest.lock})`;
  // If the newest backup is damaged, give that as the reason, rather than an issue that all the backups share.
  const isNewestDamaged = allBackups[0] !== usableCopies[0];
  const issues = isNewestDamaged ? describeFlaws(coverage.flaws) : listCoverageIssues(coverage);
  const failure = lastFailureText(coverage);
  const issue = issues.find((each) => each !== failure);
  if (issue !== undefined) return issue;
  // A template never changes, so its backup can't be too old.
  if (targets === undefined || (coverage.guest.template && coverage.age !== undefined)) return undefined;
  const jobTitles = targets.map(({ job }) => backupJobTitle(job)).join(', ');
  return coverage.age === undefined
    ? `never backed up by job ${jobTitles}`
    : `no recent backup from job ${jobTitles}; the last backup is ${formatDuration(coverage.age)} old`;
}
