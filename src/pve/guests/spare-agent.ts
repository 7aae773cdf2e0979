/**
 * A backup, snapshot or clone freezes a VM's file systems through its agent. The command that thaws them shares one channel with
 * ours, and the VM hangs if it gets lost. So the agent is left alone meanwhile.
 */

import pLimit from 'p-limit';
import { oncePerCall } from '../../api/call-cache.ts';
import { ApiError } from '../../api/errors.ts';
import { listOf } from '../../api/lenient.ts';
import { attempt } from '../../api/reading.ts';
import { SLOTS } from '../../api/workers/limiter.ts';
import type { Call } from '../api/call.ts';
import type { Guest } from '../inventory/read-inventory.ts';
import { parseTasks, type Task, taskVmid } from '../tasks/read-tasks.ts';
import { isMultiGuestBackup, isTaskType } from '../tasks/task-types.ts';
import { parsePending } from './read-pending.ts';

/** Each is the name of both a kind of task and its lock. */
const FREEZING_OPERATIONS = ['backup', 'snapshot', 'clone'] as const;
type FreezingOperation = (typeof FREEZING_OPERATIONS)[number];

/** A backup can begin during a call, so older tasks and locks are read again. */
const MAX_AGE_MS = 2_000;

export const AGENT_SPARED = 'agent not asked during a backup, snapshot or clone';

/** Nothing has failed, so it has the same kind as an agent that isn't enabled. */
export class AgentSpared extends ApiError {
  constructor(operation: FreezingOperation) {
    super('not-configured', `The guest agent is not asked during a ${operation}.`, { isUnsent: true });
  }
}

/** A command queues before the decision, which would otherwise be old by the time it is sent. */
const queueOf = oncePerCall(
  (_call: Call, _node: string) => pLimit(SLOTS),
  (node) => node,
);

/** Sends a command to the guest's agent, or throws `AgentSpared`. */
export function unlessFreezing<T>(call: Call, guest: Guest, send: () => Promise<T>): Promise<T> {
  const enqueue = queueOf(call, guest.node);
  return enqueue(async () => {
    const operation = await readFreezingOperation(call, guest);
    if (operation !== undefined) throw new AgentSpared(operation);
    return send();
  });
}

async function readFreezingOperation(call: Call, guest: Guest): Promise<FreezingOperation | undefined> {
  // Without the tasks, nothing shows that a lock is only left over.
  if (!(await call.rights.has('Sys.Audit', '/'))) return readLock(call, guest);
  const { data: runningTasks } = await attempt({}, () => readRunningTasks(call));
  if (runningTasks === undefined) return readLock(call, guest);
  // A clone freezes its source, but locks only the new VM.
  const operationOnGuest = FREEZING_OPERATIONS.find((kind) =>
    runningTasks.some((task) => isTaskType(task, kind) && taskVmid(task) === guest.vmid),
  );
  if (operationOnGuest !== undefined) return operationOnGuest;
  // Only the lock shows which guest a job has got to.
  const isJobRunning = runningTasks.some((task) => isMultiGuestBackup(task) && task.node === guest.node);
  return isJobRunning && (await readLock(call, guest)) === 'backup' ? 'backup' : undefined;
}

async function readRunningTasks(call: Call): Promise<readonly Task[]> {
  const path = '/cluster/tasks';
  const cached = await call.get(path, {});
  const { data } = call.now() - cached.at <= MAX_AGE_MS ? cached : await call.readViaGate({ path }, MAX_AGE_MS);
  const unended = listOf(data, 'tasks').filter((row) => row['endtime'] === undefined);
  return parseTasks(unended).filter(({ state }) => state === 'running');
}

async function readLock(call: Call, { node, vmid }: Guest): Promise<FreezingOperation | undefined> {
  const path = '/nodes/{node}/qemu/{vmid}/pending';
  const params = { node, vmid };
  const cached = await call.get(path, params);
  const { data } = call.now() - cached.at <= MAX_AGE_MS ? cached : await call.readViaGate({ path, params }, MAX_AGE_MS);
  const { lock } = parsePending(data).running;
  return FREEZING_OPERATIONS.find((kind) => kind === lock);
}
