import { redaction } from '../../src/pve/api/redaction-rules.ts';
import { type ResponseBody, redactResponse } from '../../src/redact/redact-response.ts';
import { JournalLine } from '../../src/redact/text/journal-lines.ts';
import type { Scrubber } from '../../src/redact/text/scrub-text.ts';

/** Redacts a response by the rules of Proxmox VE. */
export function redactPve(template: string, body: ResponseBody, own?: Scrubber) {
  return redactResponse(redaction, template, body, own);
}

/** The lines of a response from the journal. */
export function journalLines(data: readonly unknown[], own?: Scrubber): JournalLine[] {
  return [redactPve('/nodes/{node}/journal', { data }, own).value.data].flat().filter((row) => row instanceof JournalLine);
}

export function journalMessages(data: readonly unknown[], own?: Scrubber): string[] {
  return journalLines(data, own).map(({ message }) => message.text);
}
