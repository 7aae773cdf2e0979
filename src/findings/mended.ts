/** Tells a finding that was mended from one that has merely gone. */

import { groupBy } from '../collections/group-by.ts';
import type { CheckInfo } from './check.ts';
import { objectKey, type SavedFinding } from './health-run.ts';

interface Today {
  readonly findings: readonly SavedFinding[];
  readonly appeared: readonly SavedFinding[];
  /** The new and worse ones among those that are open. */
  readonly alarms: readonly SavedFinding[];
  readonly hasLostBackups: boolean;
}

/** Returns a function that judges an earlier finding that today's run would have found. */
export function mendedBy(today: Today, checks: ReadonlyMap<string, CheckInfo>): (old: SavedFinding) => boolean {
  const placeOf = ({ check, vmid, node, on }: SavedFinding): string => `${checks.get(check)?.area} ${vmid ?? node ?? on}`;
  const alarmsAt = groupBy(today.alarms, placeOf);
  const open = today.findings.filter(({ accepted }) => accepted !== true);
  const objects = new Set(today.findings.map(objectKey));
  const openObjects = new Set(open.map(objectKey));
  const withNewFault = new Set(today.appeared.filter(({ severity }) => severity !== 'info').map(objectKey));
  const openChecks = new Set<string | undefined>(open.map(({ check }) => check));
  return (old) => {
    const { area, resolves, agesInto } = checks.get(old.check) ?? {};
    if (resolves === 'with its last fault' && openObjects.has(objectKey(old))) return false;
    if (agesInto !== undefined && objects.has(objectKey({ ...old, check: agesInto }))) return false;
    if (area === 'backups' && today.hasLostBackups) return false;
    // The fault has turned into another, as when a degraded pool is suspended.
    if (withNewFault.has(objectKey(old))) return false;
    // The parent finding is still open.
    if (openChecks.has(old.under)) return false;
    // Another check has taken over, as when a disk with errors dies and degrades its pool.
    return (alarmsAt.get(placeOf(old)) ?? []).every(({ check }) => check === old.check);
  };
}
