import type { HealthSettings } from '../../config/settings.ts';
import type { SubjectExamination } from '../../health/subject/examine-subject.ts';
import { nameSkippedData } from '../common/quick-check.ts';

/** Names what the examination of a node left out to be quick, and `check_health node=` would read. */
export function nameSkippedOnNode(
  { spared, checkGaps, dependencies }: SubjectExamination,
  { skip = [] }: HealthSettings,
): readonly string[] {
  const names = [...nameSkippedData(checkGaps)];
  if (spared.includes('disks') && !skip.includes('smart')) names.push('disks');
  if (spared.includes('fillings') && dependencies.some(({ kind }) => kind === 'storage')) names.push('storage forecasts');
  if (spared.includes('repositories')) names.push('updates');
  if (spared.includes('nodeFirewalls')) names.push('the firewall');
  return names;
}
