/** Works out from a guest's tasks which node it was on. A task stays listed on the node where it ran. */

import { least } from 'd3-array';
import type { Recovery } from '../../logs/cluster-log.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { MINUTE } from '../../util/time/durations.ts';
import type { Guest } from '../inventory/inventory.ts';
import { hasSucceeded, newestTaskFirst, type Task, taskVmid } from './read-tasks.ts';
import { isTaskType } from './task-types.ts';

/**
 * A guest turned up on another node without a migration: HA recovered it, or somebody moved its configuration. `Recovery`
 * has the guest, both nodes and the time.
 */
export interface Takeover extends Recovery {
  /** The guest's first start on the new node. */
  readonly startTask: Task;
}

/** The longest time from the loss of a node to the start of its last guest elsewhere. */
export const MAX_FENCING_SECONDS = 10 * MINUTE;
/** HA needs longer than this to recover a guest from a node that has died. */
const MIN_RECOVERY_S = 2 * MINUTE;

/**
 * Returns the migration that caused this start task on its target node, if one did. A VM that arrives this way keeps
 * running, and doesn't boot.
 */
export function migrationBehind(task: Task, tasks: readonly Task[]): Task | undefined {
  if (!isTaskType(task, 'start')) return undefined;
  const { id, node, start = 0 } = task;
  return tasks.find((move) => {
    const { start: from = 0, end = Number.POSITIVE_INFINITY } = move;
    // A migration that died with its node gets the next boot as its end. Assume a short one instead, so that a start by HA's
    // recovery isn't attributed to it.
    const to = move.state === 'unknown' ? from + MIN_RECOVERY_S : end;
    const isDuringMove = isTaskType(move, 'migrate') && move.id === id && move.node !== node && from <= start && start <= to;
    // A live migration goes on after the start. One that succeeded in the same second was offline, and a script then started the VM.
    const followsOfflineMove = isVmMigration(move) && hasSucceeded(move) && start === end;
    return isDuringMove && !followsOfflineMove;
  });
}

/** Like {@link migrationBehind}, but only for a VM. A container is restarted by its migration. */
export function liveMigrationBehind(task: Task, tasks: readonly Task[]): Task | undefined {
  const migration = migrationBehind(task, tasks);
  return migration !== undefined && isVmMigration(migration) ? migration : undefined;
}

/** Whether a task migrates a VM, and not a container. */
export function isVmMigration({ type }: Task): boolean {
  return type === 'qmigrate';
}

/** Finds the takeovers that the tasks show, oldest first for each guest. */
export function takeoversIn(tasks: readonly Task[]): readonly Takeover[] {
  return [...groupBy(tasks, taskVmid)].flatMap(([vmid, guestTasks]) =>
    vmid === undefined ? [] : findTakeoversOfGuest(vmid, guestTasks),
  );
}

/** Goes through a guest's starts, oldest first, and picks those on another node than the one where it last ran. */
function findTakeoversOfGuest(vmid: number, tasks: readonly Task[]): readonly Takeover[] {
  const takeovers: Takeover[] = [];
  let nodeOfLastSuccess: string | undefined;
  let nodeOfLastAttempt: string | undefined;
  for (const task of tasks.toSorted(newestTaskFirst).reverse()) {
    const { node, start: time = 0 } = task;
    const mayRelocate = isTaskType(task, 'migrate', 'restore', 'destroy') && (hasSucceeded(task) || task.state === 'running');
    // The guest's node is then unknown until its next start.
    if (mayRelocate) nodeOfLastSuccess = undefined;
    if (!isTaskType(task, 'start')) continue;
    const migration = migrationBehind(task, tasks);
    const isPartOfIncompleteMigration = migration !== undefined && !hasSucceeded(migration);
    if (isPartOfIncompleteMigration) continue;
    // Only the first attempt on the new node counts, even if it fails.
    const isOnNewNode = node !== nodeOfLastSuccess && node !== nodeOfLastAttempt;
    if (nodeOfLastSuccess !== undefined && isOnNewNode)
      takeovers.push({ vmid, from: nodeOfLastSuccess, to: node, time, startTask: task });
    nodeOfLastAttempt = node;
    if (hasSucceeded(task)) nodeOfLastSuccess = node;
  }
  return takeovers;
}

/**
 * The node that a guest was on at a time: the one that it left next, or else its present one.
 *
 * @param recoveries by default, those that the tasks show
 */
export function nodeAt(
  guest: Pick<Guest, 'vmid' | 'node'>,
  time: number,
  tasks: readonly Task[],
  recoveries: readonly Recovery[] = takeoversIn(tasks.filter((task) => taskVmid(task) === guest.vmid)),
): string {
  const migrations = tasks
    .filter((task) => isTaskType(task, 'migrate') && hasSucceeded(task))
    .map((task) => ({ vmid: taskVmid(task), from: task.node, time: task.end ?? 0 }));
  const laterMoves = [...migrations, ...recoveries].filter((move) => move.vmid === guest.vmid && move.time > time);
  return least(laterMoves, ({ time }) => time)?.from ?? guest.node;
}
