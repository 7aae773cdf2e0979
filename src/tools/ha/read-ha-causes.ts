/**
 * Finds out why HA has a problem: from the journal, recent fencings, each node's services, and the storages and bridges of
 * the guests that it fails to run.
 */

import { formatAge, inSentence } from '../../answer/units.ts';
import { attemptReading } from '../../api/attempt.ts';
import { eachNode } from '../../api/fan-out.ts';
import { deniedAsHidden } from '../../api/make-gaps.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import { examineOperations } from '../../health/subject/examine-operations.ts';
import type { Examined } from '../../health/subject/examine-subject.ts';
import { type Fencing, fencingStory } from '../../models/incidents/fencings.ts';
import { readFencings } from '../../models/incidents/read-fencings.ts';
import { findWaitingShutdown } from '../../models/nodes/waiting-shutdown.ts';
import { localDisksOf } from '../../models/placement/guest-dependencies.ts';
import type { Model } from '../../models/placement/model.ts';
import { type PickedLine, readLinesAbout } from '../../models/related-lines/read-lines-about.ts';
import type { Call } from '../../pve/api/call.ts';
import { findLrm, type HaManager } from '../../pve/ha/read-ha.ts';
import { type Guest, type Inventory, onlineNodes } from '../../pve/inventory/inventory.ts';
import { downCoreServices, HA_SERVICES, readServices, serviceVerdict } from '../../pve/inventory/read-services.ts';
import { readCrashes } from '../../pve/tasks/read-crashes.ts';
import { RECENT_TASK_S } from '../../pve/tasks/read-guest-tasks.ts';
import { readTasks } from '../../pve/tasks/read-tasks.ts';
import { groupBy } from '../../util/collections/group-by.ts';

const REQUIRED_SERVICES: ReadonlySet<string> = new Set([...HA_SERVICES, 'corosync', 'pve-cluster']);

const HA_PROGRAMS = [...HA_SERVICES, 'watchdog-mux', 'corosync', 'pmxcfs'];

/** Reads the journal lines of HA and the cluster services, preferring the given nodes in their order. */
export function readHaLines(call: Call, inventory: Inventory, nodes: readonly string[]): Promise<Reading<readonly PickedLine[]>> {
  const online = onlineNodes(inventory);
  const nodesToRead = [...nodes, ...online].filter((node) => online.includes(node));
  return readLinesAbout(call, nodesToRead, { programs: HA_PROGRAMS, names: HA_PROGRAMS.map((program) => `${program}.service`) });
}

/** About as many as a node keeps. */
const MAX_TASKS_PER_NODE = 1_000;

/**
 * Returns the last week's fencings, oldest first. A fenced node has either crashed or is still offline, so the tasks of all
 * nodes are read only if there is such a node.
 */
export async function readRecentFencings(
  call: Call,
  inventory: Inventory,
  managers: readonly HaManager[],
): Promise<Reading<readonly Fencing[]>> {
  // Each node's local resource manager (LRM) writes a heartbeat, so an old one shows that the node was lost long ago.
  const isLongGone = (node: string): boolean => {
    const heartbeat = findLrm(managers, node)?.heartbeat;
    return heartbeat !== undefined && inventory.readAt - heartbeat > RECENT_TASK_S;
  };
  const crashes = await readCrashes(call, inventory, onlineNodes(inventory));
  const lostNodes = inventory.nodes.filter(({ node, status }) => {
    const wentOfflineLately = status === 'offline' && !isLongGone(node);
    const hasCrashed = (crashes.data.get(node) ?? []).length > 0;
    return wentOfflineLately || hasCrashed;
  });
  if (lostNodes.length === 0) return withGaps([], crashes);
  const tasks = await attemptReading(() => readTasks(call, inventory, { maxPerNode: MAX_TASKS_PER_NODE }));
  const fencings = await readFencings(
    call,
    inventory,
    tasks.data?.tasks ?? [],
    lostNodes.map(({ node }) => node),
  );
  return withGaps(fencings.data, crashes, tasks, fencings);
}

/** Describes a fencing, and names the guests that HA recovered to another node without their local disks. */
export function fencingClauses(
  fencing: Fencing,
  failingGuests: readonly Guest[],
  model: Model | undefined,
  nowMs: number,
): readonly string[] {
  const wasRecoveredElsewhere = ({ vmid, node }: Guest): boolean =>
    node !== fencing.node && fencing.recoveries.some((recovery) => recovery.vmid === vmid);
  const hasLocalDisks = ({ vmid }: Guest): boolean =>
    model !== undefined && localDisksOf(model.facts.configs?.get(vmid), model.facts.inventory).length > 0;
  const stranded = failingGuests.filter(
    (guest) => guest.status === 'stopped' && wasRecoveredElsewhere(guest) && hasLocalDisks(guest),
  );
  const disksClause = `the local disks of ${inSentence(stranded.map(({ vmid }) => vmid))} should still be on ${fencing.node}`;
  return [...fencingStory(fencing, formatAge(fencing.time, nowMs)), ...(stranded.length === 0 ? [] : [disksClause])];
}

/** A service that HA needs, and that isn't running. */
export interface DownService {
  readonly service: string;
  readonly node: string;
  /** For example, `failed on pve1 and pve2`. */
  readonly state: string;
}

interface HaCauses {
  readonly services: readonly DownService[];
  /** The checks' findings about what the failing guests depend on. */
  readonly examined: Examined;
}

export async function readHaCauses(call: Call, inventory: Inventory, guests: readonly Guest[]): Promise<Reading<HaCauses>> {
  const operations = guests.map((guest) => ({ node: guest.node, guest, usesNetwork: true }));
  const [serviceLists, examined] = await Promise.all([
    eachNode(call, onlineNodes(inventory), readServices),
    examineOperations(call, inventory, operations),
  ]);
  const clusterFeatures = { isClustered: inventory.nodes.length > 1, usesHa: true };
  // A node that is shutting down stops its services on purpose.
  const stayingUp = serviceLists.results.filter(({ item: node, data }) => findWaitingShutdown(node, data) === undefined);
  const downServices = stayingUp.flatMap(({ item: node, data }) =>
    downCoreServices(data, clusterFeatures)
      .filter(({ service }) => REQUIRED_SERVICES.has(service))
      .map((unit) => ({ node, service: unit.service, verdict: serviceVerdict(unit) })),
  );
  const mergedAcrossNodes = [...groupBy(downServices, ({ service, verdict }) => `${service} ${verdict}`).values()].map(
    (group) => {
      const [{ service, verdict, node }] = group;
      return { service, node, state: `${verdict} on ${inSentence(group.map((entry) => entry.node))}` };
    },
  );
  // Drop the nodes with a service that is down from the dependencies, because their rows would only repeat that.
  const dependencies = examined.data.dependencies.filter(
    ({ kind, name }) => kind !== 'node' || downServices.every(({ node }) => node !== name),
  );
  return withGaps(
    { services: mergedAcrossNodes, examined: { ...examined.data, dependencies } },
    deniedAsHidden(serviceLists.gaps, 'services'),
    examined,
  );
}

/**
 * Returns those of the nodes that are shutting down. Under the policy `migrate`, HA shows such a node only as being in
 * maintenance mode.
 */
export async function readNodesShuttingDown(call: Call, nodes: readonly string[]): Promise<Reading<readonly string[]>> {
  const { results, gaps } = await eachNode(call, nodes, readServices);
  const shuttingDown = results.filter(({ item: node, data }) => findWaitingShutdown(node, data) !== undefined);
  return withGaps(
    shuttingDown.map(({ item: node }) => node),
    deniedAsHidden(gaps, 'services'),
  );
}
