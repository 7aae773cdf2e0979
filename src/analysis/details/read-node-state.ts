/** How a node is doing now: what presses on it, what the health check finds, and the state of what it needs. */

import { attempt, attemptReading, complete, deniedAsHidden, NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import { thresholdOf } from '../../config/health-thresholds.ts';
import type { Judged } from '../../findings/check.ts';
import type { CheckId } from '../../findings/check-ids.ts';
import { groupsOf } from '../../findings/groups.ts';
import type { Call } from '../../pve/api/call.ts';
import { type Inventory, type Node, withAges } from '../../pve/inventory/read-inventory.ts';
import type { NeedState } from '../../pve/needs/needs.ts';
import { readNeeds, readQuorate } from '../../pve/needs/read-needs.ts';
import { mayBeCache, nodeMemory, readZfsCaches } from '../../pve/nodes/node-memory.ts';
import { readRecentIoDelay } from '../../pve/nodes/read-io-delay.ts';
import type { NodeStatus } from '../../pve/nodes/read-node-status.ts';
import { readTasks, type Task } from '../../pve/tasks/read-tasks.ts';
import { does } from '../../pve/tasks/task-types.ts';
import { healthChecks } from '../health/checks/catalog.ts';
import { examine } from '../health/examine.ts';
import { readHealthBase } from '../health/read/read-facts.ts';
import { gapsOf } from '../health/unchecked.ts';
import { nodeStrains, type Strain } from './node-strain.ts';
import { readDiskUse } from './read-disk-use.ts';

export interface NodeState {
  readonly ioDelay: number | undefined;
  /** Undefined while all nodes are online. */
  readonly quorate: boolean | undefined;
  /** The ZFS cache in bytes: all of it, and the part that ZFS would give back. */
  readonly cache: { readonly size: number; readonly spare: number } | undefined;
  readonly strains: readonly Strain[];
  /** Whether the node is waiting for its disks. */
  readonly waitsForDisks: boolean;
  /** Only read if the node is under strain. */
  readonly running: readonly Task[];
  readonly findings: readonly Judged[];
  /** What is in trouble or busy, and every pool if the node waits for its disks. */
  readonly needs: readonly NeedState[];
}

/** The checks that say what the node's figures don't show at a glance. Only the last needs data of its own. */
const CHECK_IDS: readonly string[] = ['PVE-N02', 'PVE-N04', 'PVE-N05', 'PVE-N10', 'PVE-N16', 'PVE-N17'] satisfies CheckId[];
const MAX_RUNNING = 20;

export async function readNodeState(
  call: Call,
  inventory: Inventory,
  node: Node,
  status: NodeStatus,
): Promise<Reading<NodeState>> {
  const name = node.node;
  const { thresholds } = call.session.health;
  const [caches, ioDelay, findings, quorate] = await Promise.all([
    readZfsCaches(call, [name]),
    // The status has no figure if the API worker hasn't measured before.
    status.ioWait === undefined ? attempt({ node: name }, () => readRecentIoDelay(call, name)) : complete(status.ioWait),
    readFindings(call, name),
    readQuorate(call, inventory),
  ]);
  const size = caches.data.get(name);
  const memory = nodeMemory({ node: name, mem: status.memory.used, maxMem: status.memory.total }, caches.data);
  const spare = memory?.cache;
  const isCache = memory !== undefined && mayBeCache(name, memory, inventory);
  const waitsForDisks = (ioDelay.data ?? 0) * 100 >= thresholdOf(thresholds, 'io-wait-warning');
  const diskUse = waitsForDisks ? await readDiskUse(call, inventory, name) : NOT_ASKED;
  const load = { node, status, ioDelay: ioDelay.data, cache: spare, mayBeCache: isCache, diskUse: diskUse.data };
  const strains = nodeStrains(load, inventory.guests, thresholds);
  const aged = withAges(call.session, inventory, new Map(status.uptime === undefined ? [] : [[name, status.uptime]]));
  const [needs, tasks] = await Promise.all([
    readNeeds(call, aged, { node: name, storages: 'all', bridges: 'all', withoutNode: true, withDisks: waitsForDisks }),
    strains.length === 0
      ? NOT_ASKED
      : attemptReading(() => readTasks(call, inventory, { node: name, states: ['running'], perNode: MAX_RUNNING })),
  ]);
  const isWorthShowing = ({ kind, fault, isBusy }: NeedState): boolean =>
    fault !== undefined || isBusy === true || (waitsForDisks && kind !== 'storage');
  const state = {
    ioDelay: ioDelay.data,
    quorate: quorate.data,
    cache: size === undefined || spare === undefined ? undefined : { size, spare },
    strains,
    waitsForDisks,
    running: tasks.data?.tasks.filter((task) => task.state === 'running' && !does(task, 'console')) ?? [],
    findings: findings.data,
    needs: needs.data.filter(isWorthShowing),
  };
  return withGaps(state, caches, ioDelay, findings, quorate, diskUse, needs, deniedAsHidden(tasks, 'running tasks'));
}

/** Criticals and warnings that haven't been accepted, worst first. */
async function readFindings(call: Call, node: string): Promise<Reading<readonly Judged[]>> {
  const checks = healthChecks.filter(({ id }) => CHECK_IDS.includes(id));
  const { verdict } = await examine(call, await readHealthBase(call), { checks, node, host: node, isAboutAll: false });
  // What the other checks lack, the answer's own sections lack too, and report.
  const unchecked = verdict.unchecked.filter(({ check }) => check.id === 'PVE-N17');
  const findings = groupsOf(verdict.findings, 'warning').flatMap(({ members }) => members);
  return withGaps(
    findings,
    gapsOf(unchecked, () => 'how its last boot came about'),
  );
}
