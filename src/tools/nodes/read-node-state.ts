/** How a node is doing: what the health checks find, what loads it, and what has happened to it lately. */

import {
  attempt,
  attemptReading,
  complete,
  deniedAsHidden,
  gather,
  NOT_ASKED,
  type Reading,
  withGaps,
} from '../../api/reading.ts';
import { thresholdOf } from '../../config/health-thresholds.ts';
import { examineSubject, type SubjectExamination } from '../../health/subject/examine-subject.ts';
import type { Call } from '../../pve/api/call.ts';
import { type Inventory, markStaleNodes, type Node } from '../../pve/inventory/read-inventory.ts';
import { readRecentIoDelay } from '../../pve/nodes/read-io-delay.ts';
import type { NodeClock, NodeStatus } from '../../pve/nodes/read-node-status.ts';
import { readZfsCaches } from '../../pve/nodes/read-zfs-caches.ts';
import { readTasks, type Task } from '../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { containersAtLimit, isBusy, isShortOf, type Load } from './node-load.ts';
import { activeOn, readLoads } from './read-loads.ts';
import { hasCpuRisen, type NodePast, readNodePast } from './read-node-past.ts';

export interface NodeDiagnosis {
  readonly examination: SubjectExamination;
  readonly past: NodePast;
  readonly ioDelay: number | undefined;
  /** The size of the ZFS cache, in bytes. */
  readonly cache: number | undefined;
  readonly waitsForDisks: boolean;
  readonly loads: readonly Load[];
  /** Only read if something loads the node. */
  readonly running: readonly Task[];
}

const MAX_RUNNING = 20;

export async function readNodeState(
  call: Call,
  inventory: Inventory,
  node: Node,
  status: NodeStatus,
  clock: NodeClock | undefined,
): Promise<Reading<NodeDiagnosis>> {
  const name = node.node;
  const { thresholds } = call.session.health;
  const { data, ...gaps } = await gather({
    caches: readZfsCaches(call, [name]),
    // The status has no figure if the API worker hasn't measured before.
    ioDelay: status.ioWait === undefined ? attempt({ node: name }, () => readRecentIoDelay(call, name)) : complete(status.ioWait),
    past: readNodePast(call, inventory, name),
  });
  const { caches, ioDelay, past } = data;
  const waitsNow = (ioDelay ?? 0) * 100 >= thresholdOf(thresholds, 'io-wait-warning');
  const aged = markStaleNodes(call.session, inventory, new Map(status.uptime === undefined ? [] : [[name, status.uptime]]));
  const examined = await examineSubject(call, aged, {
    isNode: true,
    needs: { node: name, storages: 'all' },
    symptoms: waitsNow ? ['infrastructure'] : [],
    preloadedFacts: clock && { clocks: { data: new Map([[name, clock]]), factGaps: [] } },
  });

  const { findings } = examined.data;
  const waitsForDisks = waitsNow || isShortOf('disks', findings);
  const signs = { findings, ioDelay, waitsForDisks, isCpuBusy: isBusy(node, hasCpuRisen(past)) };
  const loaded = await readLoads(call, inventory, node, signs);
  const loads = [...containersAtLimit(activeOn(node, inventory), thresholdOf(thresholds, 'guest-memory')), ...loaded.data];
  const tasks =
    loads.length === 0
      ? NOT_ASKED
      : await attemptReading(() => readTasks(call, inventory, { node: name, states: ['running'], perNode: MAX_RUNNING }));
  const state = {
    examination: examined.data,
    past,
    ioDelay,
    cache: caches.get(name),
    waitsForDisks,
    loads,
    running: tasks.data?.tasks.filter((task) => task.state === 'running' && !isTaskType(task, 'console')) ?? [],
  };
  return withGaps(state, gaps, examined, loaded, deniedAsHidden(tasks, 'running tasks'));
}
