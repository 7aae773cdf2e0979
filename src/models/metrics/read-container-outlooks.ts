import { capFor } from '../../api/call.ts';
import { fanOut } from '../../api/fan-out.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import { byFullestDisk, measureRootDisk, type RootDisk } from '../../pve/guests/root-disk.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { type Point, readMetrics } from '../../pve/metrics/read-metrics.ts';
import { forecast } from '../../util/forecast/forecast.ts';
import { DAY } from '../../util/time/durations.ts';
import type { Outlook } from './forecast.ts';
import { pointsSince } from './own-history.ts';

const MAX_CONTAINER_HISTORIES = 5;
/** A month's history reaches back at most this far. Before Proxmox VE 9.0, it has 70 points of 12 hours. */
const MONTH_HISTORY_S = 36 * DAY;

/**
 * Forecasts when the root disks of the fullest of these containers will be full, by VMID. Reads only the nodes' metrics, and
 * doesn't touch the guests.
 *
 * Limit: only containers get such a forecast. The file systems inside a VM get none.
 *
 * @param configs the containers' configurations by VMID, as far as they are known
 * @param readCreationTimes says by VMID when those containers began that may be younger than `since`. It is passed in because
 * the models of backups, which judge that, lie above this folder.
 */
export async function readContainerOutlooks(
  call: Call,
  containers: readonly Guest[],
  configs: ReadonlyMap<number, GuestConfig>,
  readCreationTimes: (guests: readonly Guest[], since: number) => Promise<Reading<ReadonlyMap<number, number>>>,
): Promise<Reading<ReadonlyMap<number, Outlook>>> {
  const selected = containers.toSorted(byFullestDisk).slice(0, capFor(call, MAX_CONTAINER_HISTORIES));
  const readMonth = ({ node, vmid, type }: Guest) => readMetrics(call, { kind: 'guest', node, vmid, type }, 'month');
  const [{ results, gaps }, creationTimes] = await Promise.all([
    fanOut(call, selected, ({ node, vmid }) => ({ node, vmid }), readMonth),
    readCreationTimes(selected, call.now() / 1000 - MONTH_HISTORY_S),
  ]);
  const outlooks = results.map(({ item: container, data: history }): [number, Outlook] => {
    const ownHistory = pointsSince(history, creationTimes.data.get(container.vmid));
    const rootDisk = measureRootDisk(container, configs.get(container.vmid));
    return [container.vmid, rootDisk === undefined ? {} : forecastRootDisk(rootDisk, ownHistory)];
  });
  return withGaps(new Map(outlooks), gaps, creationTimes);
}

function forecastRootDisk({ usable, free }: RootDisk, history: readonly Point[]): Outlook {
  // A container's usage is recorded as 0 while it is stopped.
  const points = history.map(({ time, values }) => ({ time, used: values.get('disk') ?? 0 })).filter(({ used }) => used > 0);
  return { forecast: free > 0 ? forecast(points, usable, free) : undefined };
}
