/** Whether HA has lately recovered a guest from a fenced node. */

import { NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import type { Recovery } from '../../logs/cluster-log.ts';
import type { Fencing } from '../../models/incidents/fencings.ts';
import { readFencings } from '../../models/incidents/read-fencings.ts';
import type { Call } from '../../pve/api/call.ts';
import { MAX_FENCING_SECONDS } from '../../pve/tasks/guest-moves.ts';
import { mayBeRunByHa } from '../../pve/tasks/read-ha-tasks.ts';
import { hasSucceeded, type Task } from '../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { DAY } from '../../util/time/durations.ts';
import type { GuestQuestion } from './read-guest-details.ts';

export interface Recovered {
  readonly fencing: Fencing;
  readonly recovery: Recovery;
  /** The start that followed on the new node: the one that succeeded, or else the last. */
  readonly start: Task | undefined;
}

/** Returns the guest's latest recovery in the last week, if it had one. */
export async function readRecovery(call: Call, question: GuestQuestion): Promise<Reading<Recovered | undefined>> {
  const { guest, inventory, details } = question;
  const { tasks = [] } = details;
  if (inventory.nodes.length === 1) return NOT_ASKED;
  const { data, ...gaps } = await readFencings(call, inventory, tasks, findPossiblyFencedNodes(tasks.at(-1), question));
  const recoveries = data.flatMap((fencing) => fencing.recoveries.map((recovery) => ({ fencing, recovery })));
  const lastRecovery = recoveries.findLast(({ recovery }) => recovery.vmid === guest.vmid);
  if (lastRecovery === undefined) return withGaps(undefined, gaps);
  const { to: newNode, time } = lastRecovery.recovery;
  const followsRecovery = ({ start = 0 }: Task): boolean => Math.floor(time) <= start && start - time < MAX_FENCING_SECONDS;
  const starts = tasks.filter((task) => isTaskType(task, 'start') && task.node === newNode && followsRecovery(task));
  return withGaps({ ...lastRecovery, start: starts.find(hasSucceeded) ?? starts[0] }, gaps);
}

/**
 * Returns the nodes that the guest may have been recovered from, if its oldest known task is a start by root in the last
 * day. Only the journal can then show where it came from.
 */
function findPossiblyFencedNodes(
  oldestTask: Task | undefined,
  { guest, inventory: { nodes, readAt } }: GuestQuestion,
): readonly string[] {
  if (oldestTask?.start === undefined || guest.haState === undefined) return [];
  if (!isTaskType(oldestTask, 'start') || !mayBeRunByHa(oldestTask)) return [];
  const taskAge = readAt - oldestTask.start;
  if (taskAge >= DAY) return [];
  const mayHaveBootedSince = (uptime: number | undefined): boolean => (uptime ?? DAY) < taskAge + MAX_FENCING_SECONDS;
  return nodes
    .filter(({ node, status, uptime }) => node !== oldestTask.node && (status === 'offline' || mayHaveBootedSince(uptime)))
    .map(({ node }) => node);
}
