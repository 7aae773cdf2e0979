import { shortList } from '../../answer/units.ts';
import { attempt } from '../../api/attempt.ts';
import { unreadGaps } from '../../api/make-gaps.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import { averageMonthlyUse, type MonthlyUse } from '../../models/metrics/monthly-use.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { readMetrics } from '../../pve/metrics/read-metrics.ts';

/** The most guests whose histories one call reads. Since release 9, each has 1,440 points. */
export const MAX_HISTORIES = 150;

export async function readMonthlyUse(call: Call, guest: Guest): Promise<Reading<MonthlyUse | undefined>> {
  const { node, vmid, type } = guest;
  const history = await attempt({ node, vmid }, () => readMetrics(call, { kind: 'guest', node, vmid, type }, 'month'));
  if (history.data === undefined) return withGaps(undefined, history);
  const use = averageMonthlyUse(guest, history.data, 0, call.now() / 1000);
  return withGaps(use, unreadGaps(use === undefined, `no history was recorded for ${shortList([vmid])}`));
}
