import { HEALTH_THRESHOLDS, type ThresholdName } from '../../config/health-thresholds.ts';
import type { CheckContext } from '../../findings/check.ts';
import type { Severity } from '../../findings/severity.ts';

/**
 * Lowers the severity of a high percentage by one step, for a disk so large that it still has ample room. A limit that the
 * administrator has set stands.
 */
export function withAmpleRoom(severity: 'critical' | 'warning', kind: 'storage' | 'guest-disk', context: CheckContext): Severity {
  const limit: ThresholdName = `${kind}-${severity}`;
  if (context.threshold(limit) !== HEALTH_THRESHOLDS[limit].default) return severity;
  return severity === 'critical' ? 'warning' : 'info';
}
