/**
 * Compares the usage of a resource with a check's thresholds. If 84 of 93.9 GiB are used, and the warning threshold is 85%, the
 * result is a finding with the evidence `89% of 93.9 GiB`. A reliable forecast adds when the resource will be full.
 */

import { formatBytes, fullText, shareOf, wholePercent } from '../../answer/units.ts';
import type { ThresholdName } from '../../config/health-thresholds.ts';
import type { CheckContext } from '../../findings/check.ts';
import type { Finding, FindingTarget } from '../../findings/finding.ts';
import type { Severity } from '../../findings/severity.ts';
import { type Outlook, reliablyFullIn, type StorageForecast, soonestFull } from '../../models/metrics/forecast.ts';
import { noRoomText } from '../../pve/storage/read-space.ts';

/** How much of one resource is in use, such as pve1's root file system. */
export interface Usage extends Omit<Finding, 'evidence' | 'severity'> {
  /** The fraction in use, from 0 to 1; undefined if unknown. */
  readonly share: number | undefined;
  /** The total capacity, formatted for display in a finding, e.g. `64 GiB`. */
  readonly of?: string;
  /** A clause on what takes the space, for the end of the evidence. */
  readonly explanation?: string;
  /** The forecasts of the storages that take their space from this resource. */
  readonly outlooks?: readonly StorageForecast[];
  /** Whether other evidence shows a shortage, which is a finding at any share. If that is unknown, no fix is proven. */
  readonly isShort?: boolean | 'unknown';
  /** Overrides the check's default severity. Ignored if the check has a critical threshold. */
  readonly severity?: Severity;
}

export function bytesUsed(on: FindingTarget, used: number | undefined, total: number | undefined): Usage {
  return { on, share: shareOf(used, total), of: formatBytes(total ?? 0) };
}

/** Returns a clause such as `full in 15 d, around 2027-01-09, at the rate of the last 35 days`, if the forecast is reliable. */
export function whenFull(outlook: Outlook | undefined, { now }: CheckContext): readonly string[] {
  const secondsUntilFull = outlook === undefined ? undefined : reliablyFullIn(outlook);
  if (secondsUntilFull === undefined) return [];
  return [secondsUntilFull === 0 ? noRoomText(outlook?.storage) : fullText(secondsUntilFull, now, outlook?.forecast?.overDays)];
}

/** The names of a check's thresholds, which are percentages. */
export type Limits = readonly [warning: ThresholdName, critical?: ThresholdName];

/** Returns a finding if the share is known, and reaches a limit or `isShort` is true. Its evidence is like `89% of 93.9 GiB`. */
export function judgeUsage(usage: Usage, [warningLimit, criticalLimit]: Limits, context: CheckContext): Finding | undefined {
  const { share, of: capacity, explanation, outlooks = [], isShort, severity: ownSeverity, ...finding } = usage;
  if (share === undefined) return undefined;
  const reaches = (limit: ThresholdName): boolean => share * 100 >= context.threshold(limit);
  const isCritical = criticalLimit !== undefined && reaches(criticalLimit);
  const isFinding = isCritical || reaches(warningLimit) || isShort === true;
  if (!isFinding) return undefined;

  const severityByLimit: Severity = isCritical ? 'critical' : 'warning';
  // With a single threshold, the usage's own severity applies. If it has none, the check's default does.
  const severity = criticalLimit === undefined ? ownSeverity : severityByLimit;
  const used = capacity === undefined ? wholePercent(share) : `${wholePercent(share)} of ${capacity}`;
  const figures = [used, ...whenFull(soonestFull(outlooks), context)].join(', ');
  const evidence = explanation === undefined ? figures : `${figures}; ${explanation}`;
  return { ...finding, severity, evidence };
}
