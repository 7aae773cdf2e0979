/** Reads the evidence of fencings. It sends no request unless a node was lost or a guest has turned up without a migration. */

import { type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { readTakeovers, tryReadHaStatus } from '../../pve/ha/read-takeovers.ts';
import { type Inventory, onlineNodes } from '../../pve/inventory/inventory.ts';
import { type NodeDigest, readLastDayDigests, readShortDigest } from '../../pve/logs/read-digest.ts';
import { MAX_FENCING_SECONDS } from '../../pve/tasks/guest-moves.ts';
import { RECENT_TASK_S } from '../../pve/tasks/read-guest-tasks.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import { unique } from '../../util/collections/unique.ts';
import { DAY } from '../../util/time/durations.ts';
import { type Fencing, fencingsIn } from './fencings.ts';

/** Enough journals for the fenced node, HA's master, and a few nodes that may have been the master then. */
const MAX_JOURNALS = 5;

/**
 * Reads the last week's fencings, oldest first.
 *
 * Limit: a fencing that is more than a day old is found only if HA moved a guest. A node that was shut down with HA guests on it
 * can also show as fenced.
 *
 * Source: GET /nodes/{node}/journal, and one line of some tasks' logs.
 *
 * @param tasks those of all nodes, newest first
 * @param lostNodes the nodes that may have been fenced, whatever the tasks show
 */
export async function readFencings(
  call: Call,
  inventory: Inventory,
  tasks: readonly Task[],
  lostNodes: readonly string[],
): Promise<Reading<readonly Fencing[]>> {
  const now = inventory.readAt;
  const takeovers = await readTakeovers(call, inventory, tasks, now - RECENT_TASK_S);
  const suspects = [...takeovers.data.map(({ from }) => from), ...lostNodes];
  if (suspects.length === 0) return withGaps([], takeovers);
  const status = await tryReadHaStatus(call);
  const masters = status.data?.managers.flatMap(({ role, node }) => (role === 'master' ? node : [])) ?? [];
  const online = onlineNodes(inventory);
  const nodes = unique([...masters, ...suspects, ...online].filter((node) => online.includes(node))).slice(0, MAX_JOURNALS);
  const [newest] = takeovers.data;
  const digests = await readJournals(call, nodes, newest === undefined || now - newest.time < DAY ? undefined : newest.time);
  return withGaps(fencingsIn(digests.data, takeovers.data), takeovers, status, digests);
}

/** Reads the journals around a time. Without one, reads the last day, which other parts of an answer read too. */
async function readJournals(
  call: Call,
  nodes: readonly string[],
  time: number | undefined,
): Promise<Reading<readonly NodeDigest[]>> {
  if (time === undefined) return readLastDayDigests(call, nodes);
  const period = { from: time - MAX_FENCING_SECONDS, to: time + MAX_FENCING_SECONDS };
  const readings = await Promise.all(nodes.map((node) => readShortDigest(call, node, period)));
  return withGaps(
    readings.flatMap(({ data }) => data),
    ...readings,
  );
}
