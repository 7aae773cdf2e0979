/** Recognises a node that is shutting down, and so has stopped some of its services on purpose. */

import type { HaStatus } from '../../pve/ha/read-ha.ts';
import { HA_SERVICES, type Service, serviceVerdict } from '../../pve/inventory/read-services.ts';
import { type Task, taskVmid } from '../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';

/** One service may have been stopped by hand. A shutdown first stops several, such as pvescheduler, cron and chrony. */
const MIN_STOPPED_SERVICES = 2;

/** In these states, HA's manager doesn't count a guest as running on its node. */
const HA_STATES_OFF: ReadonlySet<string> = new Set(['stopped', 'disabled', 'ignored', 'error', 'freeze']);

export interface WaitingShutdown {
  /** The guests that it waits for, as far as they are known. */
  readonly vmids: readonly number[];
  readonly waitsForHa: boolean;
}

/**
 * Returns the shutdown that a node is in. It first waits for its task `stopall`, and then for HA's local service, which ends
 * only once HA's guests have stopped or left. An update restarts that service too, but stops no others.
 *
 * @param running the cluster's running tasks
 */
export function findWaitingShutdown(
  node: string,
  services: readonly Service[],
  running: readonly Task[] = [],
  ha?: HaStatus,
): WaitingShutdown | undefined {
  if (services.filter(isStoppedByShutdown).length < MIN_STOPPED_SERVICES) return undefined;
  if (services.some(({ service, active }) => service === 'pve-ha-lrm' && active === 'deactivating')) {
    const resources = ha?.resources.filter((resource) => resource.node === node && !HA_STATES_OFF.has(resource.state)) ?? [];
    return { vmids: resources.flatMap(({ vmid }) => vmid ?? []), waitsForHa: true };
  }
  const nodeTasks = running.filter((task) => task.node === node);
  if (!nodeTasks.some((task) => isTaskType(task, 'stop-all'))) return undefined;
  const stops = nodeTasks.filter((task) => isTaskType(task, 'shutdown', 'stop'));
  return { vmids: stops.flatMap((task) => taskVmid(task) ?? []), waitsForHa: false };
}

/** corosync and HA's services don't count: a shutdown stops them last, and many nodes never run them. */
function isStoppedByShutdown(entry: Service): boolean {
  if (entry.service === 'corosync' || HA_SERVICES.has(entry.service)) return false;
  return entry.unit === 'enabled' && serviceVerdict(entry) === 'stopped';
}
