import type { Call } from '../../pve/api/call.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { intervalsOf, type Point, readMetrics, type Timeframe } from '../../pve/metrics/read-metrics.ts';
import { finestTimeframe } from '../../pve/metrics/timeframes.ts';
import { MINUTE } from '../../util/time/durations.ts';
import type { Period } from '../../util/time/period.ts';

/** The last measuring interval in which a guest was active. */
export interface LastActivity extends Period {
  /** The interval in which this unbroken stretch of activity began or, if that is too long ago, the history's first. */
  readonly first: Period;
}

/**
 * Returns the last interval in which a guest's metrics show activity. If that interval is coarse, it is looked up again at
 * the finest resolution that reaches back to it.
 *
 * Source: GET /nodes/{node}/{qemu,lxc}/{vmid}/rrddata, once or twice.
 *
 * @param period from how far back to look, to the present
 */
export async function readLastActivity(
  call: Call,
  { node, vmid, type }: Guest,
  { from, to: now }: Period,
  showsActivity: (values: Point['values']) => boolean,
): Promise<LastActivity | undefined> {
  const release = await call.release();
  async function readAtResolution(timeframe: Timeframe): Promise<LastActivity | undefined> {
    const intervals = intervalsOf(await readMetrics(call, { kind: 'guest', node, vmid, type }, timeframe));
    const lastActive = intervals.findLast(({ point }) => showsActivity(point.values));
    if (lastActive === undefined) return undefined;
    const precedingIdleIndex = intervals.findLastIndex(
      (interval) => interval.from < lastActive.from && !showsActivity(interval.point.values),
    );
    const firstActive = intervals[precedingIdleIndex + 1] ?? lastActive;
    return { from: lastActive.from, to: Math.min(lastActive.to, now), first: firstActive };
  }
  const coarseResult = await readAtResolution(finestTimeframe(release, from, now));
  if (coarseResult === undefined || coarseResult.to - coarseResult.from <= MINUTE) return coarseResult;
  return (await readAtResolution(finestTimeframe(release, coarseResult.from, now))) ?? coarseResult;
}
