import { shareOf } from '../../answer/units.ts';
import { capFor } from '../../api/call.ts';
import { fanOut } from '../../api/fan-out.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { readMetrics } from '../../pve/metrics/read-metrics.ts';
import { forecast } from '../../util/forecast/forecast.ts';
import type { Outlook } from './forecast.ts';

export const MAX_CONTAINER_HISTORIES = 5;

/**
 * Forecasts when the root disks of the fullest of these containers will be full, by VMID. Reads only the nodes' metrics, and
 * doesn't touch the guests.
 */
export async function readContainerOutlooks(
  call: Call,
  containers: readonly Guest[],
): Promise<Reading<ReadonlyMap<number, Outlook>>> {
  const fullestFirst = containers.toSorted((a, b) => (shareOf(b.disk, b.maxDisk) ?? 0) - (shareOf(a.disk, a.maxDisk) ?? 0));
  const selected = fullestFirst.slice(0, capFor(call, MAX_CONTAINER_HISTORIES));
  const readOutlook = async ({ node, vmid, type, disk = 0, maxDisk = 0 }: Guest): Promise<Outlook> => {
    const history = await readMetrics(call, { kind: 'guest', node, vmid, type }, 'month');
    // A container's usage is recorded as 0 while it is stopped.
    const points = history.map(({ time, values }) => ({ time, used: values.get('disk') ?? 0 })).filter(({ used }) => used > 0);
    return { forecast: disk < maxDisk ? forecast(points, maxDisk, maxDisk - disk) : undefined };
  };
  const { results, gaps } = await fanOut(call, selected, ({ node, vmid }) => ({ node, vmid }), readOutlook);
  return withGaps(new Map(results.map(({ item, data }) => [item.vmid, data])), gaps);
}
