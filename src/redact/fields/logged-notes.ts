/**
 * Takes a VM's notes out of a log. Proxmox VE logs each change of settings with its values, and notes keep their line breaks:
 *
 *     update VM 100: -cores 2 -description Nextcloud        update VM 100: -cores 2 -description [notes withheld]
 *     admin / Harbour-Lights-77 -memory 4096                [notes withheld]
 *     TASK OK                                               TASK OK
 *
 * Nothing marks where the notes end, so the rest of the entry goes too. A task's log is one entry, up to its result.
 *
 * sudo and cron log whole commands, such as `qm snapshot 100 old --description …`. Those end with their line.
 */

import { continuesEntry } from '../text/journal-lines.ts';

const WITHHELD = '[notes withheld]';
const OPTION = '-description';
const UPDATE = /\bupdate (?:VM|CT) \d+:/;
const COMMAND = /\b(?:qm|pct|pvesh) /;
const OPTION_OF_COMMAND = /(\s--?desc\w*)[ =].*/s;
const TASK_RESULT = /^TASK (?:OK|ERROR|WARNINGS)/;

/** A line of a log, in whichever form its endpoint gives it. */
interface Line {
  readonly text: string;
  /** Whether it may belong to the entry of the line before. */
  mayContinue(): boolean;
  withText(text: string): unknown;
}

/** @param data the lines of a journal, of a task's log or of the cluster log */
export function withoutLoggedNotes(data: unknown): unknown {
  if (!Array.isArray(data)) return data;
  let isInNotes = false;
  return data.map((item: unknown, index) => {
    const line = parseLine(item, index === data.length - 1);
    if (isInNotes && line?.mayContinue()) return line.withText(WITHHELD);
    const lead = line && textBeforeNotes(line.text);
    isInNotes = lead !== undefined;
    if (line && isInNotes) return line.withText(`${lead} ${WITHHELD}`);
    return line?.text.includes('-desc') ? line.withText(withoutCommandsNotes(line.text)) : item;
  });
}

/** Returns a line up to and including `-description`, or undefined if it logs no notes. */
function textBeforeNotes(text: string): string | undefined {
  if (!text.includes(OPTION)) return undefined;
  const update = text.search(UPDATE);
  const option = update < 0 ? -1 : text.indexOf(OPTION, update);
  return option < 0 ? undefined : text.slice(0, option + OPTION.length);
}

/** Limit: a line of notes that begins like a journal's, as a pasted one does, is taken for a new entry of a journal in text. */
function parseLine(item: unknown, isLast: boolean): Line | undefined {
  // A journal in text has a string for each line, also within an entry.
  if (typeof item === 'string') return { text: item, mayContinue: () => continuesEntry(item), withText: (text) => text };
  if (typeof item !== 'object' || item === null) return undefined;
  // The cluster log and a structured journal have a row for each whole entry.
  if ('msg' in item && typeof item.msg === 'string')
    return { text: item.msg, mayContinue: () => false, withText: (msg) => ({ ...item, msg }) };
  // A task's log has a row for each line.
  if (!('t' in item) || typeof item.t !== 'string') return undefined;
  const text = item.t;
  return { text, mayContinue: () => !(isLast && TASK_RESULT.test(text)), withText: (t) => ({ ...item, t }) };
}

/** Withholds the rest of a logged command from its `--description` on. */
function withoutCommandsNotes(text: string): string {
  const at = text.search(COMMAND);
  return at < 0 ? text : text.slice(0, at) + text.slice(at).replace(OPTION_OF_COMMAND, `$1 ${WITHHELD}`);
}
