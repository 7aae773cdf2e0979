/** The first two lines of check_backup_coverage. */

import { sentences } from '../../answer/summary.ts';
import { counted } from '../../answer/units.ts';
import { failedNewest } from '../../models/backups/backup-flaws.ts';
import { bestCopyText } from '../../models/backups/best-copy.ts';
import type { GuestCoverage } from '../../models/backups/coverage.ts';
import { doubtsOn, issuesOf, othersText, overdueText, vanishedText, waitingText } from '../../models/backups/coverage-issues.ts';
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

/** Answers "Can I restore it?". */
export function guestLines(c: GuestCoverage, now: number) {
  const copy = c.best && bestCopyText(c.best, now);
  const concerns = concernsOf(c).slice(0, 2).join(', and ');
  if (c.restorable === 'fresh' && c.isRecent && concerns === '')
    return { headline: `Guest ${labelInSentence(c.guest)} has a fresh backup: ${copy}.` };
  return { headline: sentences([verdictText(c, concerns)]), subline: copy && sentences([capitalise(copy)]) };
}

function verdictText(c: GuestCoverage, concerns: string): string {
  const guest = labelInSentence(c.guest);
  const because = (reason: string | undefined): string => (reason ? `: ${reason}` : '');
  const [issue] = issuesOf(c);
  if (c.state === 'template' && c.restorable === 'unseen') return `Can't tell whether template ${guest} has a backup`;
  if (c.state === 'template') return c.best ? `Template ${guest} has a backup` : `No backup of template ${guest} was found`;
  if (isMissingWhereRead(c))
    return `No usable backup of guest ${guest} was found in what could be read${because(concerns || (c.isByLogs ? issue : undefined))}`;
  const hasLostBackups = c.vanished !== undefined || (c.good.length === 0 && c.others.length > 0);
  const doubt = hasLostBackups || (c.state === 'no-job' && c.hasUnreadStorage) ? concerns : (issue ?? concerns);
  if (c.restorable === 'unseen') return `Can't tell whether guest ${guest} can be restored${because(doubt)}`;
  if (c.restorable === 'none') return `No usable backup of guest ${guest} was found${because(concerns || issue)}`;
  const where = c.hasUnreadStorage ? ' in what could be read' : '';
  if (c.restorable === 'old') return `Guest ${guest} has only an old backup${where}${because(concerns || issue)}`;
  if (c.leftOut.loss !== 'nothing') return `Guest ${guest} can't be restored in full: ${concerns}`;
  return `Guest ${guest} has a fresh backup, but ${concerns || 'its job is overdue'}`;
}

/** Its job has failed it, although a storage that wasn't read may hold a backup. */
function isMissingWhereRead({ state, restorable }: GuestCoverage): boolean {
  return state === 'no-usable-backup-found' && restorable === 'unseen';
}

/** Worst first. */
function concernsOf(c: GuestCoverage): readonly string[] {
  const error = c.errors.find(isHarmful);
  const [flaw] = c.copies[0] === c.good[0] ? [] : c.flaws;
  const concerns = [
    (c.isRecent || c.restorable === 'fresh') && lossText(c.leftOut),
    failedNewest(c.copies) === undefined ? flaw : 'the newest backup failed verification',
    ...doubtsOn(c.judged),
    error && `its last backup logged an error: ${error.means}`,
    !c.isRecent && c.vanished && vanishedText(c.vanished, c.runs),
    c.good.length === 0 && othersText(c.others),
    comingLossText(c.leftOut),
    overdueText(c),
    !c.isRecent && waitingText(c),
    c.state === 'no-job' && 'it is in no enabled backup job',
    c.lastRun?.ok === false && `its last backup run failed${c.lastRun.why === undefined ? '' : ` (${c.lastRun.why})`}`,
  ];
  return concerns.filter((concern) => typeof concern === 'string');
}

/**
 * Worst first.
 *
 * @param noun such as `visible guest`
 * @param asked the `state` that the caller asked for
 */
export function coverageNews(covered: readonly GuestCoverage[], noun: string, asked: CoverageState | undefined): Sentence[] {
  const judged = covered.filter(({ state }) => state !== 'template');
  const those = (test: (c: GuestCoverage) => boolean) => covered.filter(test).map(({ guest }) => guest);
  const matching = those(({ state }) => state === asked);
  if (asked === 'template') {
    const unsaved = those(({ state, restorable }) => state === asked && restorable === 'none');
    const unseen = those(({ state, restorable }) => state === asked && restorable === 'unseen');
    return [
      `Found ${counted(matching.length, 'template')}`,
      unsaved.length > 0 && `No backup was found of ${vmidsText(unsaved)}`,
      unseen.length > 0 && `Can't tell whether there is a backup of ${vmidsText(unseen)}`,
    ];
  }
  if (judged.length === 0) return [`There are no ${noun}s to check`];
  const rows = judged.map(({ guest, state, restorable, source }) => ({ vmid: guest.vmid, state, today: restorable, source }));
  const freshness = freshnessText(rows, noun);
  if (asked === 'covered' && matching.length > 1) return [coveredText(judged, noun)];
  if (asked !== undefined)
    return [guestsHave(matching, STATE_WORDS[asked]) || `Found no guest with ${STATE_WORDS[asked]}`, freshness];
  const failed = those(({ copies }) => failedNewest(copies) !== undefined);
  const withErrors = those(({ errors }) => errors.some(isHarmful));
  const failing = those(({ lastRun }) => lastRun?.ok === false);
  const single = those(({ good, safety }) => good.length > 0 && safety?.hasSecond === 'no');
  return [
    freshness,
    failed.length > 0 && `The newest backup of ${vmidsText(failed)} failed verification`,
    withErrors.length > 0 && `The last backup of ${vmidsText(withErrors)} logged errors`,
    failing.length > 0 && `The last run failed for ${vmidsText(failing)}`,
    single.length > 0 && `${counted(single.length, 'guest has', 'guests have')} no second copy`,
  ];
}

function coveredText(judged: readonly GuestCoverage[], noun: string): string {
  const covered = judged.filter(({ state }) => state === 'covered');
  const evidence = covered.some(({ source }) => source === 'task-logs') ? ', going by the task logs' : '';
  const have = `${counted(judged.length, noun)} have ${STATE_WORDS.covered}${evidence}`;
  if (covered.length === judged.length) return `All ${have}`;
  return `${covered.length} of ${have}: ${vmidsText(covered.map(({ guest }) => guest))}`;
}
