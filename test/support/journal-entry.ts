import type { JournalEntry } from '../../src/logs/journal-entry.ts';
import { SealedText } from '../../src/redact/sealed-text.ts';
import { scrubLogText } from '../../src/redact/text/log-text.ts';

/** An entry as the reader gives it, from a line such as `kernel: text` or `pvestatd[912]: text`. */
export function journalEntry(time: number, line: string, more: Partial<JournalEntry> = {}): JournalEntry {
  const [, program = '', pid, text = ''] = /^(.*?)(?:\[(\d+)\])?: (.*)$/s.exec(line) ?? [];
  const message = new SealedText(text, (raw) => scrubLogText(raw).text);
  return { time, program, pid: pid === undefined ? undefined : Number(pid), priority: undefined, message, boot: 0, ...more };
}
