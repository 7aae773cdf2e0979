/** Notices a journal that keeps only warnings. Tuning scripts set `MaxLevelStore=warning`, which drops logins and shutdowns. */

import { HOUR } from '../util/time/durations.ts';
import type { Period } from '../util/time/period.ts';
import { isFromKernel, type JournalEntry, PRIORITIES } from './journal-entry.ts';
import { type LoginLine, WAY } from './logins.ts';

/** Cron logs a line every hour, at the level of a login. */
export const LONGEST_PAUSE_S = 2 * HOUR;
/** What systemd says of a unit at that level. */
const UNIT_STATUS = ['starting ', 'started ', 'finished '];
const TIME_DAEMONS: readonly string[] = ['chronyd', 'systemd-timesyncd', 'ntpd'];

/** Whether a line is as mild as a login's or a shutdown's. Text has no priorities, so there only cron's lines count. */
export function isMildLine({ priority, program }: Pick<JournalEntry, 'program' | 'priority'>): boolean {
  return priority === undefined ? program === 'CRON' : priority >= PRIORITIES.indexOf('info');
}

/**
 * Watches a journal's entries, newest first, for a *pause*: over two hours of one boot without a mild line. The setting may have
 * changed within the period, so one pause is enough. Silence between two mild lines is none, because cron may have been off.
 *
 * @param upUntil when the newest boot is known to have been running
 */
export function createLevelWatch(upUntil: number | undefined) {
  const seen = { cronLines: 0, mildLine: false, pause: false };
  let pauseEnd = upUntil === undefined ? undefined : { time: upUntil, boot: 0 };
  let isAfterMildLine = false;
  const isPause = (start: number): boolean => pauseEnd !== undefined && pauseEnd.time - start > LONGEST_PAUSE_S;
  return {
    add(entry: JournalEntry, login: LoginLine | undefined): void {
      const isBanner = isFromKernel(entry) && entry.message.includes('linux version');
      const isUnitStatus =
        entry.priority === undefined && entry.program === 'systemd' && UNIT_STATUS.some((word) => entry.message.includes(word));
      const isMild = isMildLine(entry) || isUnitStatus || (login !== undefined && !isLoggedAsError(login));
      if (pauseEnd?.boot !== entry.boot) pauseEnd = entry;
      seen.pause ||= isPause(entry.time) && !(isMild && isAfterMildLine);
      isAfterMildLine = isMild;
      seen.mildLine ||= isMild || (isBanner && entry.priority === undefined);
      if (entry.program === 'CRON') seen.cronLines += 1;
      if (isMild) pauseEnd = entry;
      // Before a boot the node was off, and before a time daemon's line its clock may have been stepped.
      if (isBanner || TIME_DAEMONS.includes(entry.program)) pauseEnd = undefined;
    },
    /** @param read the part of the journal that was read */
    hasOnlyWarnings({ from, to }: Period): boolean {
      // A pause proves something only on a node whose cron is seen to run.
      if (seen.cronLines > 1) return seen.pause || isPause(from);
      return !seen.mildLine && to - from > LONGEST_PAUSE_S;
    },
  };
}

function isLoggedAsError({ kind, way }: LoginLine): boolean {
  return kind === 'pam' || (kind === 'failed' && way !== WAY.password);
}
