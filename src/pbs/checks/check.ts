/** The checks that need only a backup server. The briefing and `check_health` both run them. */

import { formatDuration } from '../../answer/units.ts';
import type { Words } from '../../api/words.ts';
import type { ThresholdName } from '../../config/health-thresholds.ts';
import type { Part, ServerReport } from '../survey/read-reports.ts';
import type { ServerGroup } from '../survey/read-survey.ts';

export const SEVERITIES = ['critical', 'warning', 'info'] as const;
export type Severity = (typeof SEVERITIES)[number];

export interface ServerFinding {
  /** Names the object on its server: `main`, `main/office vm/100` or `verify job daily`. Empty for the host. */
  readonly on: string;
  readonly evidence: string;
  /** Overrides the check's severity. */
  readonly severity?: Severity | undefined;
  /** The finding that explains this one. */
  readonly causedBy?: { readonly check: string; readonly on: string } | undefined;
  /** The group that it is about, if any. */
  readonly group?: ServerGroup | undefined;
  /** A tool call that shows more. */
  readonly next?: Words | undefined;
}

export interface Limits {
  /** In seconds since the epoch. */
  readonly now: number;
  threshold(name: ThresholdName): number;
  /** Why a group needs no more backups, if the clusters that write to it know that. */
  retired(group: ServerGroup): 'gone' | 'template' | undefined;
}

export interface ServerCheck {
  readonly id: string;
  /** The highest severity that it reports. */
  readonly severity: Severity;
  /** What would be lost; it orders findings of equal severity. */
  readonly stake: 'data' | 'copy' | 'service' | 'redundancy' | 'other';
  readonly what: string;
  readonly why: string;
  /** What to do. */
  readonly remark: Words;
  /** The parts of the report that it looks at. */
  readonly parts: readonly [Part, ...Part[]];
  readonly thresholds?: readonly ThresholdName[];
  judge(report: ServerReport, by: Limits): readonly ServerFinding[];
}

/** A finding's name in answers and among accepted findings. */
export function findingName(server: string, on: string): string {
  return `${server} ${on}`.trim();
}

export function ageText(time: number, { now }: Pick<Limits, 'now'>): string {
  return formatDuration(Math.max(0, now - time));
}
