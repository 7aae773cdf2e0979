import { sum } from 'd3-array';
import { deniedAsHidden } from '../../api/make-gaps.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import { readHistoriesOf } from '../../models/metrics/read-guest-histories.ts';
import type { Call } from '../../pve/api/call.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import type { Point } from '../../pve/metrics/read-metrics.ts';

const LAST_HOUR = { timeframe: 'hour', cf: 'AVERAGE', points: 70 } as const;
const RECENT_POINTS = 10;

/** In bytes per second. */
export interface DiskUse {
  /** Reads and writes together. */
  readonly disk: number;
  /**
   * The difference between traffic in and out, so that what a router merely forwards cancels out. A guest's I/O on a network
   * share of its node shows only here.
   */
  readonly network: number;
}

/** Returns the mean disk and network rates of a node's running guests over the last ten minutes, by vmid. */
export async function readDiskUse(
  call: Call,
  inventory: Inventory,
  node: string,
): Promise<Reading<ReadonlyMap<number, DiskUse>>> {
  const running = inventory.guests.filter((guest) => guest.node === node && isActive(guest));
  const { data, ...gaps } = await readHistoriesOf(call, running, LAST_HOUR);
  return withGaps(new Map(data.map(({ guest, points }) => [guest.vmid, recentUse(points)])), deniedAsHidden(gaps, 'metrics'));
}

export function recentUse(points: readonly Point[]): DiskUse {
  const recent = points.filter(({ values }) => values.has('diskread')).slice(-RECENT_POINTS);
  const mean = (series: string): number => sum(recent, ({ values }) => values.get(series)) / Math.max(recent.length, 1);
  return { disk: mean('diskread') + mean('diskwrite'), network: Math.abs(mean('netin') - mean('netout')) };
}
