/** How a node is doing: what the health checks find, what loads it, and what has happened to it lately. */

import { attempt, attemptReading } from '../../api/attempt.ts';
import { deniedAsHidden } from '../../api/make-gaps.ts';
import { complete, gather, NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import { thresholdOf } from '../../config/health-thresholds.ts';
import { readVotingClocks } from '../../health/nodes/read-voting-clocks.ts';
import { examineSubject, type SubjectExamination } from '../../health/subject/examine-subject.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Inventory, Node } from '../../pve/inventory/inventory.ts';
import { markStaleNodes } from '../../pve/inventory/read-inventory.ts';
import { readRecentIoDelay } from '../../pve/nodes/read-io-delay.ts';
import type { NodeClock, NodeStatus } from '../../pve/nodes/read-node-status.ts';
import { readZfsCaches } from '../../pve/nodes/read-zfs-caches.ts';
import { readTasks, type Task } from '../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import { containersAtLimit, isBusy, isShortOf, type Load } from './node-load.ts';
import { activeGuestsOn, readLoads } from './read-loads.ts';
import { hasCpuRisen, type NodePast, readNodePast } from './read-node-past.ts';

export interface NodeDiagnosis {
  readonly examination: SubjectExamination;
  readonly past: NodePast;
  readonly ioDelay: number | undefined;
  /** The size of the ZFS cache, in bytes. */
  readonly zfsCache: number | undefined;
  /** True if IO delay is high now, or a check reports it. */
  readonly waitsForDisks: boolean;
  readonly loads: readonly Load[];
  /** Only read if something loads the node. */
  readonly runningTasks: readonly Task[];
}

const MAX_RUNNING_TASKS = 20;

export async function readNodeDiagnosis(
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
  const hasHighIoDelay = (ioDelay ?? 0) * 100 >= thresholdOf(thresholds, 'io-wait-warning');
  // The live uptime shows whether the inventory's figures for this node are out of date, which the checks need to know.
  const liveUptimes = new Map(status.uptime === undefined ? [] : [[name, status.uptime]]);
  const markedInventory = markStaleNodes(call.session, inventory, liveUptimes);
  const clocks = clock && (await readVotingClocks(call, inventory, name, clock));
  const examination = await examineSubject(call, markedInventory, {
    isNode: true,
    directDependencies: { node: name, storages: 'all' },
    // This symptom makes the checks look for a cause in the node and its storages.
    symptoms: hasHighIoDelay ? ['infrastructure'] : [],
    preloadedFacts: clocks && { clocks },
  });

  const { findings } = examination.data;
  const waitsForDisks = hasHighIoDelay || isShortOf('disks', findings);
  const symptoms = { findings, ioDelay, waitsForDisks, isCpuBusy: isBusy(node, hasCpuRisen(past)) };
  const resourceLoads = await readLoads(call, inventory, node, symptoms);
  const loads = [
    ...containersAtLimit(activeGuestsOn(node, inventory), thresholdOf(thresholds, 'guest-memory')),
    ...resourceLoads.data,
  ];
  const tasks =
    loads.length === 0
      ? NOT_ASKED
      : await attemptReading(() =>
          readTasks(call, inventory, { node: name, states: ['running'], maxPerNode: MAX_RUNNING_TASKS }),
        );
  const diagnosis = {
    examination: examination.data,
    past,
    ioDelay,
    zfsCache: caches.get(name),
    waitsForDisks,
    loads,
    runningTasks: tasks.data?.tasks.filter((task) => task.state === 'running' && !isTaskType(task, 'console')) ?? [],
  };
  return withGaps(diagnosis, gaps, examination, resourceLoads, deniedAsHidden(tasks, 'running tasks'));
}
