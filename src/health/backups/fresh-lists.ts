/** A health check caches the lists of backups for a while, but someone who has just made or deleted one must see that. */

import { createCallerCache } from '../../api/caller-cache.ts';
import { attempt } from '../../api/reading.ts';
import { type Call, withCache } from '../../pve/api/call.ts';
import { readClusterTasks } from '../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { MINUTE } from '../../util/time/durations.ts';
import { RECENT_S, type ReadContext } from '../engine/define-fact.ts';

export const BACKUP_LIST_CACHE_S = 2 * MINUTE;
/** A task's end and the difference between the clocks are both known only to the second. */
const MARGIN_S = 2;

/** Identifies the session's first call that listed backups, by its `memoised` object. No list was cached before that call. */
const firstListing = createCallerCache<WeakRef<Call['memoised']>>();

/**
 * Returns a call that accepts no list from before the last backup, deletion or prune ended.
 *
 * Source: GET /cluster/tasks.
 */
export async function withFreshLists({ call, base, deep }: ReadContext): Promise<Call> {
  if (firstListing.get(call) === undefined) firstListing.set(call, new WeakRef(call.memoised));
  if (firstListing.get(call)?.deref() === call.memoised) return call;
  const { data: tasks } = await attempt({}, () => readClusterTasks(call));
  // Without the tasks, any list may be out of date.
  if (tasks === undefined) return withCache(call, 0);
  const ends = tasks.filter((task) => isTaskType(task, 'backup', 'delete-volume', 'prune')).map(({ end = 0 }) => end);
  const clusterNow = call.now() / 1000 + base.inventory.clockAhead;
  const secondsSinceChange = clusterNow - Math.max(0, ...ends) - MARGIN_S;
  const usualCacheSeconds = deep ? RECENT_S : BACKUP_LIST_CACHE_S;
  return secondsSinceChange >= usualCacheSeconds ? call : withCache(call, 1000 * Math.max(0, secondsSinceChange));
}
