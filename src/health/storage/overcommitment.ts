/** Judges whether a thin pool's disks can outgrow it, for the check and for the tools that show thin pools. */

import { formatBytes, shareOf, wholePercent } from '../../answer/units.ts';
import { type ThresholdName, thresholdOf } from '../../config/health-thresholds.ts';
import type { ThinPoolUse } from '../../models/metrics/read-thin-pool-use.ts';
import type { Call } from '../../pve/api/call.ts';
import type { ThinPool } from '../../pve/nodes/read-lvm.ts';
import type { Grade } from './storage-fullness.ts';

/** Guests can fill a thin pool that is far overcommitted at any time, so it warns this many percentage points earlier. */
const OVERCOMMIT_MARGIN_POINTS = 5;

type Threshold = (name: ThresholdName) => number;

/** Grades a thin pool that is far overcommitted, or overcommitted and nearly full. Undefined for any other. */
export function judgeOvercommitment(pool: ThinPoolUse, threshold: Threshold): Grade | undefined {
  const { size, used, provisioned = 0, isExact } = pool;
  const provisionedShare = shareOf(provisioned, size) ?? 0;
  const usedShare = shareOf(used, size);
  if (usedShare === undefined) return undefined;
  const isFarOver = provisionedShare * 100 >= threshold('thin-overcommit');
  const isNearlyFull = usedShare * 100 >= threshold('storage-warning') - (isFarOver ? OVERCOMMIT_MARGIN_POINTS : 0);
  if (!isFarOver && !(isNearlyFull && provisionedShare > 1)) return undefined;
  const sizes = `${formatBytes(provisioned)} of disks in a pool of ${formatBytes(size ?? 0)} (${wholePercent(provisionedShare)})`;
  const evidence = `${wholePercent(usedShare)} full, with ${isExact ? sizes : `at least ${sizes}`}`;
  // Overcommitting is what thin pools are for, so it needs no action while the pool has room.
  return { evidence, severity: isNearlyFull ? 'warning' : 'info' };
}

/** Whether a pool is so full that its provisioned size could earn it a warning. */
export function isFullEnoughToWarn({ session }: Call, { used, size }: ThinPool): boolean {
  return (shareOf(used, size) ?? 0) * 100 >= thresholdOf(session.health.thresholds, 'storage-warning') - OVERCOMMIT_MARGIN_POINTS;
}

/** Says what the check warns of, such as `thin pool pve/data on pve1 is overcommitted: 84% full, with ...`. */
export function overcommitWarnings({ session }: Call, pools: readonly ThinPoolUse[]): readonly string[] {
  return pools.flatMap((pool) => {
    const grade = judgeOvercommitment(pool, (name) => thresholdOf(session.health.thresholds, name));
    return grade?.severity === 'warning' ? `thin pool ${pool.name} on ${pool.node} is overcommitted: ${grade.evidence}` : [];
  });
}
