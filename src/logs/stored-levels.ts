/** Notices a journal that keeps only warnings. Tuning scripts set `MaxLevelStore=warning`, which drops logins and shutdowns. */

import { HOUR } from '../util/time/durations.ts';
import { type JournalEntry, PRIORITIES } from './journal-entry.ts';
import { type LoginLine, WAY } from './logins.ts';

/** Cron logs a milder line every hour. */
const LONGEST_PAUSE_S = 2 * HOUR;

/** Whether a line is less severe than a warning. Text has no priorities, so there only cron's lines count. */
export function isBelowWarning({ priority, program }: Pick<JournalEntry, 'program' | 'priority'>): boolean {
  return priority === undefined ? program === 'CRON' : priority > PRIORITIES.indexOf('warning');
}

/** Watches a journal's entries, newest first. The setting may have changed within the period, so each stretch of warnings counts. */
export function createLevelWatch() {
  const seen = { milderLine: false, login: false, longStretch: false };
  let newestOfStretch: JournalEntry | undefined;
  return {
    add(entry: JournalEntry, login: LoginLine | undefined): void {
      const isMilder = isBelowWarning(entry);
      const isMildLogin = login !== undefined && !isLoggedAsError(login);
      seen.milderLine ||= isMilder;
      seen.login ||= isMildLogin;
      if (isMilder || isMildLogin) newestOfStretch = undefined;
      else if (newestOfStretch?.boot !== entry.boot) newestOfStretch = entry;
      else seen.longStretch ||= newestOfStretch.time - entry.time > LONGEST_PAUSE_S;
    },
    /** @param seconds how long the part is that was read */
    hasOnlyWarnings(seconds: number): boolean {
      // Without cron, text shows no other milder line than a login.
      return seen.milderLine ? seen.longStretch : !seen.login && seconds > LONGEST_PAUSE_S;
    },
  };
}

function isLoggedAsError({ kind, way }: LoginLine): boolean {
  return kind === 'pam' || (kind === 'failed' && way !== WAY.password);
}
