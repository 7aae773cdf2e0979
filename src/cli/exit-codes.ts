/** Exit codes of every command; docs/shell.md and docs/report.md list them. */
export const EXIT = {
  ok: 0,
  /** The command ran, and found or returned a failure. */
  failed: 1,
  /** The settings or arguments are wrong. */
  usage: 2,
  /** The cluster can't be reached, or refused the token. */
  unreachable: 3,
  /** The report was written and contains a critical finding. */
  critical: 4,
} as const;

export type ExitCode = (typeof EXIT)[keyof typeof EXIT];
