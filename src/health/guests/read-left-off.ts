/** Finds the guests that ran until their node went down, and have stayed off since it came back. */

import { eachGuest } from '../../api/fan-out.ts';
import { attemptReading, type Reading, withGaps } from '../../api/reading.ts';
import { lastChangeOf } from '../../models/guests/last-change.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Guest, Inventory } from '../../pve/inventory/read-inventory.ts';
import { readMetrics } from '../../pve/metrics/read-metrics.ts';
import { readTasks, type Task, taskVmid } from '../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { HOUR } from '../../util/time/durations.ts';

/** Long enough for a daily report to see it. A guest that stays off for longer is probably meant to. */
const RECENT_BOOT = 36 * HOUR;
const MAX_TASKS = 500;

export interface LeftOff {
  readonly guest: Guest;
  /** When its node last booted. */
  readonly boot: number;
}

/** Source: GET /nodes/{node}/tasks of the nodes that have booted lately, and after a crash their and their guests' rrddata. */
export async function readLeftOff(
  call: Call,
  inventory: Inventory,
  stopped: readonly Guest[],
): Promise<Reading<readonly LeftOff[]>> {
  const byNode = groupBy(stopped, ({ node }) => node);
  const reads = inventory.nodes.flatMap(({ node, uptime = RECENT_BOOT }) => {
    const guests = byNode.get(node);
    if (guests === undefined || uptime >= RECENT_BOOT) return [];
    return attemptReading(() => readOnNode(call, inventory, guests, inventory.readAt - uptime), { node });
  });
  const readings = await Promise.all(reads);
  return withGaps(
    readings.flatMap(({ data = [] }) => data),
    ...readings,
  );
}

async function readOnNode(
  call: Call,
  inventory: Inventory,
  guests: readonly [Guest, ...Guest[]],
  boot: number,
): Promise<Reading<readonly LeftOff[]>> {
  const now = inventory.readAt;
  const listed = await readTasks(call, inventory, { node: guests[0].node, perNode: MAX_TASKS });
  const around = listed.data.tasks;
  const byGuest = groupBy(around, taskVmid);
  const stops = guests.map((guest) => ({
    guest,
    ...lastChangeOf({ guest, tasks: byGuest.get(guest.vmid) ?? [], nodeTasks: around, now, boot }),
  }));
  const shutDown = stops.filter(
    ({ by, task }) => by?.kind === 'shutdown' && now - (backAfter(task, around) ?? boot) < RECENT_BOOT,
  );
  const withoutTask = stops.filter(({ beside }) => beside === 'boot').map(({ guest }) => guest);
  const cutOff = await readRanToTheEnd(call, withoutTask, boot);
  const found = [...shutDown.map(({ guest }) => guest), ...cutOff.data];
  return withGaps(
    found.map((guest) => ({ guest, boot })),
    listed,
    cutOff,
  );
}

/** When the node's first task after that shutdown began. The node may have been off for long, or have rebooted again since. */
function backAfter(stop: Task | undefined, around: readonly Task[]): number | undefined {
  const { end = 0 } = around.find((task) => isTaskType(task, 'stop-all') && (task.start ?? 0) <= (stop?.start ?? 0)) ?? {};
  return around.findLast(({ start = 0 }) => start > end)?.start;
}

/** A crash leaves no task, and nor does a shutdown from inside long before it. Only their histories tell the two apart. */
async function readRanToTheEnd(call: Call, guests: readonly Guest[], boot: number): Promise<Reading<readonly Guest[]>> {
  const out = await eachGuest(call, guests, async (_, { node, vmid, type }) => {
    const ofNode = await readMetrics(call, { kind: 'node', node }, 'week');
    const ofGuest = await readMetrics(call, { kind: 'guest', node, vmid, type }, 'week');
    const end = ofNode.findLast(({ time, values }) => time < boot && values.has('cpu'))?.time ?? boot;
    return ofGuest.some(({ time, values }) => time >= end && values.has('cpu'));
  });
  return withGaps(
    out.results.filter(({ data }) => data).map(({ item }) => item),
    out.gaps,
  );
}
