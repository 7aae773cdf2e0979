/** A health check caches the lists of backups for a while, but someone who has just made or deleted one must see that. */

import { attempt } from '../../api/attempt.ts';
import { createCallerCache } from '../../api/caller-cache.ts';
import { type Call, withCache } from '../../pve/api/call.ts';
import { readClusterTasks } from '../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import type { ReadContext } from '../engine/define-fact.ts';

/** A task's end and the difference between the clocks are both known only to the second. */
const MARGIN_S = 2;

const firstListing = createCallerCache<WeakRef<Call['memoised']>>();

/**
 * Whether this is the session's first call to list backups. The first call that asks is recorded as such.
 *
 * A call is copied whenever its options change, so it is recognised by its `memoised` map, which all its copies share. The
 * reference is weak, so that the map's contents can be freed when the call ends.
 */
function claimFirstListing(call: Call): boolean {
  const callIdentity = call.memoised;
  if (firstListing.get(call) === undefined) firstListing.set(call, new WeakRef(callIdentity));
  return firstListing.get(call)?.deref() === callIdentity;
}

/**
 * Shortens the call's caching where needed, so that it accepts no list from before the last backup, deletion or prune ended.
 *
 * Source: GET /cluster/tasks.
 */
export async function withFreshLists({ call, base }: ReadContext): Promise<Call> {
  // No list is cached yet, so none can be out of date, and the tasks needn't be read.
  if (claimFirstListing(call)) return call;
  const { data: tasks } = await attempt({}, () => readClusterTasks(call));
  // Without the tasks, any list may be out of date, so accept none from the cache.
  if (tasks === undefined) return withCache(call, { ms: 0 });
  const ends = tasks.filter((task) => isTaskType(task, 'backup', 'delete-volume', 'prune')).map(({ end = 0 }) => end);
  const clusterNow = call.now() / 1000 + base.inventory.clockAhead;
  const secondsSinceChange = clusterNow - Math.max(0, ...ends) - MARGIN_S;
  return withCache(call, { ms: 1000 * Math.max(0, secondsSinceChange) });
}
