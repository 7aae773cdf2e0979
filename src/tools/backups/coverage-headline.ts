/** The first two lines of check_backup_coverage. */

import { sentences } from '../../answer/summary.ts';
import { counted } from '../../answer/units.ts';
import { failedNewest } from '../../models/backups/backup-flaws.ts';
import { bestCopyText } from '../../models/backups/best-copy.ts';
import type { GuestCoverage } from '../../models/backups/coverage.ts';
import {
  doubtsOn,
  listCoverageIssues,
  othersText,
  overdueText,
  vanishedText,
  waitingText,
} from '../../models/backups/coverage-issues.ts';
import { comingLossText, lossText } from '../../models/backups/left-out.ts';
import type { CoverageState } from '../../models/backups/verdict.ts';
import { labelInSentence } from '../../pve/inventory/guest-names.ts';
import { isHarmful } from '../../pve/tasks/survived-errors.ts';
import { capitalise } from '../../util/words/capitalise.ts';
import type { Sentence } from '../common/first-lines.ts';
import { freshnessText, guestsHave, vmidsText } from './freshness.ts';

/** What the guests in each state have. */
const STATE_WORDS: Readonly<Record<Exclude<CoverageState, 'template'>, string>> = {
  'no-usable-backup-found': 'a job but no usable backup',
  'no-job': 'no enabled backup job',
  stale: 'an overdue backup',
  doubtful: 'a backup that is in doubt',
  incomplete: 'a backup with volumes left out',
  unreachable: "a backup storage that can't be reached",
  hidden: "backups that couldn't be checked",
  covered: 'a fresh and complete backup',
};

/** Returns the first lines about one guest, which answer "Can I restore it?". */
export function restorabilityLines(coverage: GuestCoverage, now: number) {
  const copy = coverage.best && bestCopyText(coverage.best, now);
  const concerns = listConcerns(coverage).slice(0, 2).join(', and ');
  if (coverage.restorable === 'fresh' && coverage.isRecent && concerns === '')
    return { headline: `Guest ${labelInSentence(coverage.guest)} has a fresh backup: ${copy}.` };
  return { headline: sentences([verdictText(coverage, concerns)]), subline: copy && sentences([capitalise(copy)]) };
}

function verdictText(coverage: GuestCoverage, concerns: string): string {
  const guest = labelInSentence(coverage.guest);
  const because = (reason: string | undefined): string => (reason ? `: ${reason}` : '');
  const [issue] = listCoverageIssues(coverage);
  if (coverage.state === 'template' && coverage.restorable === 'unseen')
    return `Can't tell whether template ${guest} has a backup`;
  if (coverage.state === 'template')
    return coverage.best ? `Template ${guest} has a backup` : `No backup of template ${guest} was found`;
  if (isMissingWhereRead(coverage))
    return `No usable backup of guest ${guest} was found in what could be read${because(concerns || (coverage.isByLogs ? issue : undefined))}`;
  const hasLostBackups = coverage.vanished !== undefined || (coverage.good.length === 0 && coverage.others.length > 0);
  const doubt = hasLostBackups || (coverage.state === 'no-job' && coverage.hasUnreadStorage) ? concerns : (issue ?? concerns);
  if (coverage.restorable === 'unseen') return `Can't tell whether guest ${guest} can be restored${because(doubt)}`;
  if (coverage.restorable === 'none') return `No usable backup of guest ${guest} was found${because(concerns || issue)}`;
  const where = coverage.hasUnreadStorage ? ' in what could be read' : '';
  if (coverage.restorable === 'old') return `Guest ${guest} has only an old backup${where}${because(concerns || issue)}`;
  if (coverage.leftOut.loss !== 'nothing') return `Guest ${guest} can't be restored in full: ${concerns}`;
  return `Guest ${guest} has a fresh backup, but ${concerns || 'its job is overdue'}`;
}

/** Whether the guest's job left no usable backup, although a storage that wasn't read may hold one. */
function isMissingWhereRead({ state, restorable }: GuestCoverage): boolean {
  return state === 'no-usable-backup-found' && restorable === 'unseen';
}

/** Lists what is wrong with a guest's backups, worst first. */
function listConcerns(coverage: GuestCoverage): readonly string[] {
  const error = coverage.errors.find(isHarmful);
  const isNewestDamaged = coverage.copies[0] !== coverage.good[0];
  const flaw = isNewestDamaged ? coverage.flaws[0] : undefined;
  const concerns = [
    (coverage.isRecent || coverage.restorable === 'fresh') && lossText(coverage.leftOut),
    failedNewest(coverage.copies) === undefined ? flaw : 'the newest backup failed verification',
    ...doubtsOn(coverage.judged),
    error && `its last backup logged an error: ${error.means}`,
    !coverage.isRecent && coverage.vanished && vanishedText(coverage.vanished, coverage.runs),
    coverage.good.length === 0 && othersText(coverage.others),
    comingLossText(coverage.leftOut),
    overdueText(coverage),
    !coverage.isRecent && waitingText(coverage),
    coverage.state === 'no-job' && 'it is in no enabled backup job',
    coverage.lastRun?.ok === false &&
      `its last backup run failed${coverage.lastRun.why === undefined ? '' : ` (${coverage.lastRun.why})`}`,
  ];
  return concerns.filter((concern) => typeof concern === 'string');
}

/**
 * Sums up the backups of several guests, worst first.
 *
 * @param covered the verdict on each guest, whatever its state
 * @param noun such as `visible guest`
 */
export function coverageSentences(
  covered: readonly GuestCoverage[],
  noun: string,
  requestedState: CoverageState | undefined,
): Sentence[] {
  const nonTemplates = covered.filter(({ state }) => state !== 'template');
  const guestsWhere = (test: (coverage: GuestCoverage) => boolean) => covered.filter(test).map(({ guest }) => guest);
  const matching = guestsWhere(({ state }) => state === requestedState);
  if (requestedState === 'template') {
    const withoutBackup = guestsWhere(({ state, restorable }) => state === requestedState && restorable === 'none');
    const unconfirmed = guestsWhere(({ state, restorable }) => state === requestedState && restorable === 'unseen');
    return [
      `Found ${counted(matching.length, 'template')}`,
      withoutBackup.length > 0 && `No backup was found of ${vmidsText(withoutBackup)}`,
      unconfirmed.length > 0 && `Can't tell whether there is a backup of ${vmidsText(unconfirmed)}`,
    ];
  }
  if (nonTemplates.length === 0) return [`There are no ${noun}s to check`];
  const rows = nonTemplates.map(({ guest, state, restorable, source }) => ({
    vmid: guest.vmid,
    state,
    today: restorable,
    source,
  }));
  const freshness = freshnessText(rows, noun);
  if (requestedState === 'covered' && matching.length > 1) return [coveredText(nonTemplates, noun)];
  if (requestedState !== undefined)
    return [guestsHave(matching, STATE_WORDS[requestedState]) || `Found no guest with ${STATE_WORDS[requestedState]}`, freshness];
  const failedVerification = guestsWhere(({ copies }) => failedNewest(copies) !== undefined);
  const withErrors = guestsWhere(({ errors }) => errors.some(isHarmful));
  const failedLastRun = guestsWhere(({ lastRun }) => lastRun?.ok === false);
  const withoutSecondCopy = guestsWhere(({ good, safety }) => good.length > 0 && safety?.hasSecond === 'no');
  return [
    freshness,
    failedVerification.length > 0 && `The newest backup of ${vmidsText(failedVerification)} failed verification`,
    withErrors.length > 0 && `The last backup of ${vmidsText(withErrors)} logged errors`,
    failedLastRun.length > 0 && `The last run failed for ${vmidsText(failedLastRun)}`,
    withoutSecondCopy.length > 0 && `${counted(withoutSecondCopy.length, 'guest has', 'guests have')} no second copy`,
  ];
}

function coveredText(nonTemplates: readonly GuestCoverage[], noun: string): string {
  const covered = nonTemplates.filter(({ state }) => state === 'covered');
  const evidence = covered.some(({ source }) => source === 'task-logs') ? ', going by the task logs' : '';
  const predicate = `${counted(nonTemplates.length, noun)} have ${STATE_WORDS.covered}${evidence}`;
  if (covered.length === nonTemplates.length) return `All ${predicate}`;
  return `${covered.length} of ${predicate}: ${vmidsText(covered.map(({ guest }) => guest))}`;
}
