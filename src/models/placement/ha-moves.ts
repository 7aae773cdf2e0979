/** The migrations of HA's guests in the last day, and who asked for them. */

import { counted, formatAge, inSentence } from '../../answer/units.ts';
import { attempt } from '../../api/attempt.ts';
import { NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { isManaged } from '../../pve/inventory/guest-state.ts';
import { readDatacenterOptions } from '../../pve/maintenance/read-cluster-config.ts';
import { haRequestBehind, mayBeRunByHa } from '../../pve/tasks/read-ha-tasks.ts';
import { FAILURES, newestTaskFirst, readClusterTasks, type Task, taskVmid } from '../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';
import { DAY } from '../../util/time/durations.ts';
import { findStrayGuests, type HaReview } from './ha-review.ts';

export interface Move {
  readonly task: Task;
  /** Undefined if no task asked for it: then HA decided it, or somebody used `ha-manager`. */
  readonly askedBy: string | undefined;
}

interface RecentMoves {
  /** By vmid, newest first. */
  readonly ofGuests: ReadonlyMap<number | undefined, readonly Move[]>;
  /** The datacenter's option `crs`, which can make HA move guests by itself. Only read if a guest has moved. */
  readonly scheduler: string | undefined;
}

/**
 * A guest that leaves the same node this often in a day migrates too often. Maintenance takes a guest off a node once or
 * twice, however many nodes are updated in turn.
 */
const MIN_SUSPICIOUS_DEPARTURES = 3;
const DEFAULT_SCHEDULER = 'basic, without automatic rebalancing (default)';

/**
 * Reads the migrations. Nothing is read while all HA guests have run for a day on the nodes where they belong, because a
 * migration resets the uptime.
 *
 * Source: GET /cluster/tasks, /cluster/options.
 */
export async function readRecentMoves(call: Call, review: HaReview): Promise<Reading<RecentMoves | undefined>> {
  const managed = review.model.facts.inventory.guests.filter(({ haState }) => isManaged(haState));
  const mayHaveMoved = managed.some(({ uptime }) => uptime !== undefined && uptime < DAY) || findStrayGuests(review).length > 0;
  if (!mayHaveMoved || review.model.hosts.size < 2) return NOT_ASKED;
  const tasks = await attempt({}, () => readClusterTasks(call));
  const moves = listMigrations(tasks.data ?? [], call.now() / 1000 - DAY).filter(({ task }) =>
    managed.some(({ vmid }) => vmid === taskVmid(task)),
  );
  const options = moves.length === 0 ? NOT_ASKED : await attempt({}, () => readDatacenterOptions(call));
  const scheduler = options.data && (options.data.values.get('crs') ?? DEFAULT_SCHEDULER);
  return withGaps({ ofGuests: groupBy(moves, ({ task }) => taskVmid(task)), scheduler }, tasks, options);
}

/** Newest first. */
export function listMigrations(tasks: readonly Task[], since: number): readonly Move[] {
  return tasks
    .filter((task) => isTaskType(task, 'migrate') && (task.start ?? 0) >= since)
    .sort(newestTaskFirst)
    .map((task) => ({ task, askedBy: mayBeRunByHa(task) ? haRequestBehind(task, tasks)?.user : task.user }));
}

export function migratesTooOften(moves: readonly Move[] = []): boolean {
  return [...groupBy(moves, ({ task }) => task.node).values()].some(
    (departures) => departures.length >= MIN_SUSPICIOUS_DEPARTURES,
  );
}

/** Such as `3 migrations, the last 5 min ago: 2 from pve1 asked for by anna@pve; 1 from pve2 by HA itself or ha-manager`. */
export function movesText(moves: readonly Move[], nowMs: number): string {
  const failedCount = moves.filter(({ task }) => FAILURES.includes(task.state)).length;
  const count = `${counted(moves.length, 'migration')}${failedCount === 0 ? '' : ` (${failedCount} failed)`}`;
  const byWhom = [...groupBy(moves, ({ askedBy }) => askedBy)].map(([user, userMoves]) => {
    const sources = inSentence(unique(userMoves.map(({ task }) => task.node)), 'or');
    return `${userMoves.length} from ${sources} ${user === undefined ? 'by HA itself or ha-manager' : `asked for by ${user}`}`;
  });
  return `${count}, the last ${formatAge(moves[0]?.task.start ?? 0, nowMs)}: ${byWhom.join('; ')}`;
}
