/** Keeps an answer without alarms from reading as if the nodes' journals had been searched. */

import type { Examination } from '../../health/run/examine.ts';
import type { Focus } from '../../health/run/judge.ts';
import { see, type Words } from '../../util/words/phrase.ts';

interface NotesAndSteps {
  readonly notes: readonly string[];
  readonly next: readonly Words[];
}

/** The same for the view's table of what wasn't looked at. */
export function unseenJournal({ facts }: Examination) {
  return facts.journal.omissions.flatMap(({ skipped, why }) =>
    skipped === 'absent' ? { what: ['the journal'], why: String(why), by_design: true } : [],
  );
}

interface Occasion {
  /** True if the call named its checks, and so must hear of one that couldn't run. */
  readonly isNamed?: boolean;
  /** True if the answer names errors that keep coming. */
  readonly hasErrors?: boolean;
}

export function journalNotes(
  { facts, verdict }: Examination,
  { node, vmid }: Partial<Focus>,
  { isNamed = false, hasErrors = false }: Occasion = {},
): NotesAndSteps {
  const { data, omissions } = facts.journal;
  const hasAlarm = verdict.findings.some(({ severity }) => severity !== 'info');
  const absence = omissions.find(({ skipped }) => skipped === 'absent');
  const wasAsked = data !== undefined || omissions.length > 0;
  const owesNote = isNamed && absence !== undefined;
  if (!wasAsked || (hasAlarm && !owesNote && !hasErrors)) return { notes: [], next: [] };
  const subject = vmid === undefined ? node && `node=${node} ` : `vmid=${vmid} `;
  const shows = absence === undefined ? 'unusual journal lines, tasks and peaks' : 'the tasks, boots and peaks';
  return {
    notes: absence === undefined ? [] : [`The system log (journal) was not checked: ${absence.why}.`],
    next: [see('get_incident_timeline', `${subject ?? ''}since=24h shows ${shows} of the last day.`)],
  };
}
