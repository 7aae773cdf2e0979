/** Follows a timeline's subject from node to node: whose journals to read, which nodes were fenced, and who moved what. */

import { attempt, attemptReading, NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import { type Fencing, fencingsIn } from '../../models/incidents/fencings.ts';
import { readTakeovers } from '../../models/incidents/read-fencings.ts';
import type { Call } from '../../pve/api/call.ts';
import type { HaStatus } from '../../pve/ha/read-ha.ts';
import { isManaged } from '../../pve/inventory/guest-state.ts';
import { type Guest, type Inventory, onlineNodes } from '../../pve/inventory/read-inventory.ts';
import { type NodeDigest, readDigests } from '../../pve/logs/read-digest.ts';
import { migrationBehind, nodeAt, takeoversIn } from '../../pve/tasks/guest-moves.ts';
import { canBeOfHa, readRunByHa } from '../../pve/tasks/read-ha-tasks.ts';
import { readClusterTasks, readTasks, type Task, taskVmid, timeOfTask } from '../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { unique } from '../../util/collections/unique.ts';
import type { Period } from '../../util/time/period.ts';
import type { TaskOrigins } from './task-events.ts';

/** About as many as a node keeps. */
const MAX_TASKS = 1_000;
/** The logs of so many tasks are asked whether HA ran them, the newest first. */
const MAX_TASK_LOGS = 12;

export interface Whereabouts {
  readonly digests: readonly NodeDigest[];
  /** The nodes that the guest was on in the period. */
  readonly hosts: readonly string[];
  /** With a guest, only those that HA recovered it from. */
  readonly fencings: readonly Fencing[];
  /** Whether the guest was on a node, or on its way there. */
  wasOn(node: string, time: number): boolean;
}

/** What the timeline was asked for. */
interface Scope extends Period {
  readonly node?: string | undefined;
  readonly guest?: Guest | undefined;
}

interface EarlierReads {
  /** Those of the period. */
  readonly tasks: readonly Task[];
  readonly ha: HaStatus | undefined;
  readonly crashes: ReadonlyMap<string, readonly number[]>;
}

export async function readWhereabouts(
  call: Call,
  inventory: Inventory,
  query: Scope,
  earlierReads: EarlierReads,
): Promise<Reading<Whereabouts>> {
  const { guest, node: only, from, to } = query;
  const online = onlineNodes(inventory);
  const isLost = ({ node, status }: Inventory['nodes'][number]): boolean =>
    (only ?? node) === node && (status === 'offline' || (earlierReads.crashes.get(node) ?? []).some((boot) => boot > from));
  const hasLoss = earlierReads.ha?.resources.some(({ state }) => isManaged(state)) === true && inventory.nodes.some(isLost);
  // Where a guest was can show only in its tasks before and after the period.
  const listed =
    inventory.nodes.length > 1 && (guest !== undefined || hasLoss)
      ? await attemptReading(() => readTasks(call, inventory, { vmid: guest?.vmid, perNode: MAX_TASKS }))
      : NOT_ASKED;
  const tasks = listed.data?.tasks ?? [];
  const takeovers = await readTakeovers(call, inventory, tasks, from);
  const masters = (earlierReads.ha?.managers ?? []).flatMap(({ role, node }) => (role === 'master' ? node : []));

  const moves = [...takeoversIn(tasks), ...takeovers.data];
  const visited = guest && [
    nodeAt(guest, from, tasks, moves),
    nodeAt(guest, to, tasks, moves),
    ...earlierReads.tasks.map(({ node }) => node),
  ];
  const shown = only === undefined ? (visited ?? online) : [only];
  const hasWitness = only === undefined || hasLoss;
  const read = (nodes: readonly string[]) =>
    readDigests(
      call,
      online.filter((node) => nodes.includes(node)),
      { from, to },
    );
  const asked = [...shown, ...(hasWitness ? masters : [])];
  const first = await read(asked);
  // A guest that has run for long may have no task left on the node that was fenced.
  const logged = first.data
    .flatMap(({ cluster }) => cluster.recoveries)
    .filter(({ vmid, time }) => vmid === guest?.vmid && time >= from);
  const fenced = only === undefined ? logged.map((recovery) => recovery.from) : [];
  const second = await read(fenced.filter((node) => !asked.includes(node)));
  const digests = [...first.data, ...second.data];

  const fencings = fencingsIn(digests, takeovers.data).filter(
    ({ recoveries }) => guest === undefined || recoveries.some(({ vmid }) => vmid === guest.vmid),
  );
  const isAtWorkOn = (node: string, time: number): boolean =>
    earlierReads.tasks.some((task) => task.node === node && timeOfTask(task).from <= time && time <= timeOfTask(task).to);
  const whereabouts: Whereabouts = {
    digests: digests.filter(({ node }) => (only ?? node) === node),
    hosts: guest === undefined ? [] : unique([...shown, ...fenced]),
    fencings,
    wasOn: (node, time) =>
      guest === undefined || nodeAt(guest, time, tasks, [...moves, ...logged]) === node || isAtWorkOn(node, time),
  };
  return withGaps(whereabouts, listed, takeovers, first, second);
}

/** @param tasks those of the period, newest first */
export async function readTaskOrigins(
  call: Call,
  inventory: Inventory,
  tasks: readonly Task[],
  { node }: Scope,
): Promise<Reading<TaskOrigins>> {
  const possibleHaTasks = tasks.filter(canBeOfHa);
  // A migration is listed on the node that the guest left.
  const mayHaveArrived =
    node !== undefined && inventory.nodes.length > 1 && possibleHaTasks.some((task) => isTaskType(task, 'start'));
  const clusterTasks = mayHaveArrived ? await attempt({}, () => readClusterTasks(call)) : NOT_ASKED;
  const migrations = [...tasks, ...(clusterTasks.data ?? [])].filter((task) => isTaskType(task, 'migrate'));
  const haVmids = new Set<number | undefined>(
    inventory.guests.filter(({ haState }) => isManaged(haState)).map(({ vmid }) => vmid),
  );
  const unexplainedTasks = possibleHaTasks.filter(
    (task) => haVmids.has(taskVmid(task)) && migrationBehind(task, migrations) === undefined,
  );
  const byHa = await readRunByHa(call, unexplainedTasks.slice(0, MAX_TASK_LOGS));
  return withGaps({ byHa: byHa.data, migrations }, clusterTasks, byHa);
}
