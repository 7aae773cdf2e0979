import { scrubFreeText } from '../redact/scrub-text.ts';

/** Maximum number of reports: without it, a bug that affects every row or node would fill the log. */
const MAX_REPORTS = 100;
const reported = new Set<string>();

/** Logs a bug in this program to stderr, with its stack trace and with secrets redacted. Duplicates are skipped. */
export function reportFault(thrown: unknown): void {
  const told = thrown instanceof Error ? (thrown.stack ?? `${thrown.name}: ${thrown.message}`) : `thrown: ${String(thrown)}`;
  if (reported.has(told) || reported.size >= MAX_REPORTS) return;
  reported.add(told);
  process.stderr.write(`mcp-proxmox: internal error, please report it: ${scrubFreeText(told).text}\n`);
}
