export const SEVERITIES = ['critical', 'warning', 'info'] as const;
/**
 * - `critical`: data is being lost or couldn't be restored, something that should run doesn't, or that is days or one failure away
 * - `warning`: an administrator would want to act this week
 * - `info`: worth knowing once, plainly a choice, or something that no setting can clear
 */
export type Severity = (typeof SEVERITIES)[number];

/** The most severe has the lowest rank. */
export function rankOf(severity: Severity): number {
  return SEVERITIES.indexOf(severity);
}

interface Graded {
  readonly severity: Severity;
}

/** Sorts the most severe first. */
export function bySeverity(a: Graded, b: Graded): number {
  return rankOf(a.severity) - rankOf(b.severity);
}

/** Whether it is a warning or critical. The caller leaves out what is accepted. */
export function isAlarm({ severity }: Graded): boolean {
  return severity !== 'info';
}

/**
 * What would be lost, worst first. It orders findings of the same severity.
 * - `data`: data is being damaged or lost, or is about to be
 * - `copy`: a backup or replica is missing, incomplete or stale, so data couldn't be restored
 * - `service`: something that should run doesn't, or soon won't
 * - `redundancy`: everything runs, but one more failure would stop it
 * - `other`: security, speed and tidiness
 */
export const STAKES = ['data', 'copy', 'service', 'redundancy', 'other'] as const;
export type Stake = (typeof STAKES)[number];
