/**
 * Reports that a health check couldn't use the journal at all, so that its answer doesn't read as if the journal had been
 * searched. As a rule, the last line, "Not checked", says so. The headline does if `check=` names a check of the journal, and an
 * all-clear does if the settings have switched the journal off.
 */

import { notCheckedGaps, unreadGaps } from '../../api/make-gaps.ts';
import { type Gaps, NO_GAPS } from '../../api/reading.ts';
import type { Check } from '../../health/engine/define-check.ts';
import type { Examination } from '../../health/run/examine.ts';
import { type CheckSelection, namesChecks } from '../../health/run/select-checks.ts';
import type { Call } from '../../pve/api/call.ts';
import { checkGapRows } from './unseen-rows.ts';

/** Returns why this call can't read the journal, if its checks would have read it. */
function whyNoJournal({ facts }: Examination): string | undefined {
  return facts.journal.factGaps.find(({ cause }) => cause === 'absent')?.why.toString();
}

/** Reports an unread journal as an unexpected gap, if `check=` names a check that needs it. Otherwise returns undefined. */
export function requiredJournalGaps(args: CheckSelection, checks: readonly Check[], examination: Examination): Gaps | undefined {
  const why = whyNoJournal(examination);
  const namesJournalCheck = namesChecks(args) && checks.some(({ needs }) => needs.includes('journal'));
  return namesJournalCheck && why !== undefined ? unreadGaps(true, `the journal wasn't read, as ${why}`) : undefined;
}

/** The setting is about quotes, so its owner may not expect that it hides a degraded RAID array. */
export function journalCaveat(call: Call, examination: Examination): string | undefined {
  const why = whyNoJournal(examination);
  return call.journal === 'switched-off' && why !== undefined ? `The journal wasn't read, as ${why}` : undefined;
}

/** Adds the journal to the line "Not checked", if it couldn't be read. */
export function journalGaps(call: Call, examination: Examination): Gaps {
  if (whyNoJournal(examination) === undefined) return NO_GAPS;
  // If the journal is allowed and still unread, it is listed after "Hidden from this token:".
  return notCheckedGaps({ what: 'the journal', isOfToken: call.journal === 'allowed' });
}

/** Returns the view's table of what wasn't checked: the checks' gaps, and an unread journal. */
export function unseenRows(examination: Examination) {
  const why = whyNoJournal(examination);
  return [...checkGapRows(examination.verdict), ...(why === undefined ? [] : [{ what: ['the journal'], why, by_design: true }])];
}
