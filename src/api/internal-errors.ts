import { type Scrubber, scrubFreeText } from '../redact/text/scrub-text.ts';

/** Keeps a bug that affects every row or node from flooding the log. */
const MAX_LOGGED_ERRORS = 100;
/** The stack traces that were logged. The tests read them, and fail on one that they don't expect. */
export const reportedTraces = new Set<string>();
let configuredSecrets: Scrubber | undefined;

/** Registers the secrets to redact from logged errors. They are global, because a bug can be reported from anywhere. */
export function hideInReports(secrets: Scrubber): void {
  configuredSecrets = secrets;
}

/** Logs a bug in this program to stderr, with its stack trace and with secrets redacted. Duplicates are skipped. */
export function reportInternalError(thrown: unknown): void {
  const trace = thrown instanceof Error ? (thrown.stack ?? `${thrown.name}: ${thrown.message}`) : `thrown: ${String(thrown)}`;
  if (reportedTraces.has(trace) || reportedTraces.size >= MAX_LOGGED_ERRORS) return;
  reportedTraces.add(trace);
  const { text } = scrubFreeText(configuredSecrets?.text(trace).text ?? trace);
  process.stderr.write(`mcp-proxmox: internal error, please report it: ${text}\n`);
}
