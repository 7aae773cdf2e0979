/**
 * Reads the problems from the answer of check_health. A problem is a group of related findings. The table `troubles` has a
 * row for each problem, and `details` has one for each finding, linked by the `trouble` column.
 */

import { SEVERITIES, type Severity } from '../findings/severity.ts';
import { groupBy } from '../util/collections/group-by.ts';
import { type Answer, type HealthRow, healthRows, type Question, type Row, text } from './answers.ts';

/** The views that draw findings share this question, so that one answer serves them all. */
export const HEALTH_QUESTION: Question = { tool: 'check_health', args: {} };
export const HEALTH_QUESTIONS: Readonly<Record<string, Question>> = { Health: HEALTH_QUESTION };

export interface Problem {
  /** The id of the check that found the most severe of its findings. */
  readonly id: string;
  readonly severity: Severity;
  /** The title. */
  readonly what: string;
  /** The findings of the check `id`, one row for each finding and object. */
  readonly own: readonly HealthRow<'details'>[];
  /** What follows from `own`, and their cause if that is less severe. */
  readonly others: readonly HealthRow<'details'>[];
}

/** Worst first. */
export function problemsOf(health: Answer | undefined): readonly Problem[] {
  const findingsByProblem = groupBy(healthRows(health, 'details'), (row) => row.trouble);
  return healthRows(health, 'troubles').map((row) => {
    const id = text(row, 'id') ?? '';
    const findings = findingsByProblem.get(row.trouble) ?? [];
    const own = findings.filter((finding) => finding.check === id);
    const others = findings.filter((finding) => finding.check !== id);
    return {
      id,
      severity: severityOf(row),
      what: text(row, 'what') ?? id,
      own,
      others,
    };
  });
}

export function severityOf(row: Row): Severity {
  return SEVERITIES.find((severity) => severity === row['severity']) ?? 'info';
}

export function labelOf(finding: HealthRow<'details'>): string {
  return text(finding, 'label') ?? text(finding, 'on') ?? '';
}

export function labelsOf(findings: readonly HealthRow<'details'>[]): readonly string[] {
  return [...new Set(findings.map(labelOf))];
}

export function acceptedCount(health: Answer | undefined): number {
  return healthRows(health, 'accepted').length;
}
