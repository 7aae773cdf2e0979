/** Finds the guests that went down without a task. The journal dates each such end; without it, a guest's history dates its last. */

import { eachGuest } from '../../api/fan-out.ts';
import { attemptReading, capGaps, deniedAsHidden, type Reading, withGaps } from '../../api/reading.ts';
import { gradeOfDeath } from '../../health/guests/guest-intent.ts';
import { endedUnasked } from '../../models/guests/last-change.ts';
import { findUnfulfilledStart, readLastStarts } from '../../models/guests/read-last-starts.ts';
import type { Call } from '../../pve/api/call.ts';
import { readGuestConfig } from '../../pve/guests/read-guest-config.ts';
import type { Guest, Inventory } from '../../pve/inventory/read-inventory.ts';
import type { NodeDigest } from '../../pve/logs/read-digest.ts';
import { hasSucceeded, readTasks, type Task, taskVmid, timeOfTask } from '../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { unique } from '../../util/collections/unique.ts';
import type { Period } from '../../util/time/period.ts';
import { type LastActivity, readLastActivity } from './read-last-activity.ts';

export const TASKS_PER_NODE = 1_000;
/** Without the journal, each stopped guest costs a request. */
const MAX_HISTORIES = 20;

interface End {
  readonly guest: Guest;
  /** Where it ran then. */
  readonly node: string;
  readonly time: number;
}

export interface Death extends End {
  readonly grade: 'warning' | 'info';
}

interface Scope extends Period {
  readonly guests: readonly Guest[];
  readonly node: string | undefined;
  /** Those of the period, with the runs of backup jobs. Each guest's newest first. */
  readonly tasks: readonly Task[];
}

/** Each guest's oldest first. */
export async function readDeaths(
  call: Call,
  inventory: Inventory,
  scope: Scope,
  digests: readonly NodeDigest[],
): Promise<Reading<readonly Death[]>> {
  // A token that can't see a node's uptime can't see other users' tasks either, so "no task" would be a guess.
  const nodes = inventory.nodes.filter(({ node, uptime }) => uptime !== undefined && (scope.node ?? node) === node);
  const isLogged = (node: string): boolean => digests.some((digest) => digest.node === node);
  const logged = digests.filter((digest) => nodes.some(({ node }) => node === digest.node));
  const boots = new Map(
    nodes.filter(({ node }) => !isLogged(node)).map(({ node, uptime = 0 }) => [node, inventory.readAt - uptime]),
  );
  const readings = await Promise.all([
    ...logged.map((digest) => attemptReading(() => readLoggedDeaths(call, inventory, scope, digest), { node: digest.node })),
    attemptReading(() => readLastDeaths(call, inventory, scope, boots)),
  ]);
  const ends = readings.flatMap(({ data }) => data ?? []);
  const { byItem: configs, gaps } = await eachGuest(call, unique(ends.map(({ guest }) => guest)), readGuestConfig);
  const deaths = ends.map((end) => ({ ...end, grade: gradeOfDeath(end.guest, configs.get(end.guest)) }));
  return withGaps(deaths, ...readings, gaps);
}

/** Source: GET /nodes/{node}/tasks, which a timeline of all guests has read already. */
async function readLoggedDeaths(
  call: Call,
  inventory: Inventory,
  { guests, from, to }: Scope,
  { node, guestEnds }: NodeDigest,
): Promise<Reading<readonly End[]>> {
  const ends = guestEnds.flatMap((end) => guests.filter(({ vmid }) => vmid === end.vmid).map((guest) => ({ end, guest })));
  if (ends.length === 0) return withGaps([]);
  const listed = await readTasks(call, inventory, { node, since: from, until: to, perNode: TASKS_PER_NODE });
  const { tasks: around, answered, more, keptSince } = listed.data;
  // "No task" can be said only of a time whose tasks were all read.
  const oldestRead = more ? Math.min(...around.map((task) => timeOfTask(task).to)) : 0;
  const knownSince = answered === 0 ? to : Math.max(oldestRead, keptSince.get(node) ?? 0);
  const deaths = ends.filter(({ end, guest }) => {
    const tasks = around.filter((task) => taskVmid(task) === guest.vmid);
    return (
      end.time > knownSince && endedUnasked(end, { guest, tasks, nodeTasks: around, now: inventory.readAt, boot: undefined }, to)
    );
  });
  return withGaps(
    deaths.map(({ guest, end }) => ({ guest, node, time: end.time })),
    listed,
  );
}

/**
 * Source: GET /nodes/{node}/{qemu,lxc}/{vmid}/rrddata of stopped guests, and the tasks of those that ran in the period.
 *
 * @param boots when each node whose journal wasn't read last booted. A guest that went down before that may have done so with it.
 */
async function readLastDeaths(
  call: Call,
  inventory: Inventory,
  { guests, tasks, from, to }: Scope,
  boots: ReadonlyMap<string, number>,
): Promise<Reading<readonly End[]>> {
  const stopped = guests.filter((guest) => guest.status === 'stopped' && boots.has(guest.node) && !wasShutDown(guest, tasks, to));
  const histories = await eachGuest(call, stopped.slice(0, MAX_HISTORIES), (_, guest) =>
    readLastActivity(call, guest, { from, to: inventory.readAt }, (values) => values.has('cpu')),
  );
  const ends = histories.results.flatMap(({ item: guest, data: last }): End[] => {
    if (last === undefined || last.from <= (boots.get(guest.node) ?? 0)) return [];
    if (ranOnlyForBackup(guest, last, tasks)) return [];
    return from <= last.to && last.to <= to ? [{ guest, node: guest.node, time: last.to }] : [];
  });
  const starts = await readLastStarts(
    call,
    inventory,
    ends.map(({ guest }) => guest),
  );
  const why = `without the journal, only ${MAX_HISTORIES} of ${stopped.length} stopped guests were checked for a crash`;
  return withGaps(
    ends.filter((end) =>
      starts.data.some(({ guest, task }) => guest === end.guest && isTaskType(task, 'start') && hasSucceeded(task)),
    ),
    deniedAsHidden(histories.gaps, 'metrics'),
    starts,
    capGaps(stopped.length > MAX_HISTORIES, 'the other stopped guests', why),
  );
}

function wasShutDown(guest: Guest, tasks: readonly Task[], now: number): boolean {
  const own = tasks.filter((task) => taskVmid(task) === guest.vmid);
  return own.some((task) => isTaskType(task, 'stop', 'shutdown')) && findUnfulfilledStart(guest, own, now) === undefined;
}

/** A backup starts a stopped VM, without a task, for as long as it reads its disks. */
function ranOnlyForBackup({ node, vmid }: Guest, last: LastActivity, tasks: readonly Task[]): boolean {
  const backups = tasks.filter((task) => isTaskType(task, 'backup') && task.node === node && (taskVmid(task) ?? vmid) === vmid);
  return backups.some(({ start = 0, end = last.from }) => start <= last.first.to && last.from <= end);
}
