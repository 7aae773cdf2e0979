/** Runs the health checks on the nodes, storages and guests that a task needed, whether or not its log names them. */

import { attempt, attemptReading } from '../../api/attempt.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import { examineOperations, type Operation } from '../../health/subject/examine-operations.ts';
import type { Examined } from '../../health/subject/examine-subject.ts';
import { wholeNamePattern } from '../../models/related-lines/guest-patterns.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import { readStorageDefinitions, type StorageDefinition } from '../../pve/storage/read-storage.ts';
import { escapedForPattern, findInvolved, type Involved, vmidsOfTask } from '../../pve/tasks/involved.ts';
import { sharingLogOf } from '../../pve/tasks/read-causes.ts';
import { readTaskLogForSearch } from '../../pve/tasks/read-task-log.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import { backupOutcomes } from '../../pve/tasks/task-failure.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';

/** Tasks that bring a guest's network up. */
const USES_NETWORK = ['start', 'reboot', 'migrate', 'resume', 'ha-start', 'ha-migrate'] as const;

export async function examineTask(
  call: Call,
  inventory: Inventory,
  { node, type }: Pick<Task, 'node' | 'type'>,
  { guests, storages: namedStorages, candidates: possibleStorages, target: migrationTarget }: Involved,
  log: string,
): Promise<Reading<Examined>> {
  const nodes = migrationTarget === undefined ? [node] : [node, migrationTarget];
  const { data: definitions = [], ...definitionGaps } = await attemptReading(() => readStorageDefinitions(call));
  // A log may give only a storage's path or server, and not its name.
  const mentionedByLocation = definitions.filter(
    (definition) =>
      possibleStorages.some(({ storage }) => storage === definition.storage) &&
      (mentionsPlace(log, definition) || mentionsServer(log, definition)),
  );
  const storageNames = [...namedStorages, ...mentionedByLocation].map(({ storage }) => storage);
  // An operation tells the checks what was used on a node: the storages on the task's own, and each guest at both ends.
  const operations: Operation[] = [
    { node, storages: storageNames },
    ...guests.flatMap((guest) =>
      nodes.map((name) => ({ node: name, guest, usesNetwork: isTaskType({ type }, ...USES_NETWORK) })),
    ),
  ];
  // Anything that isn't on the `home` node is shown with its node's name.
  const examined = await examineOperations(call, inventory, operations, { home: node });
  return withGaps(examined.data, definitionGaps, examined);
}

/** Like `examineTask`, but reads the task's log first. */
export async function examineListedTask(call: Call, inventory: Inventory, task: Task): Promise<Reading<Examined>> {
  const log = await attempt({ node: task.node }, () => readTaskLogForSearch(sharingLogOf(call, task), task.node, task.upid));
  const lines = log.data?.lines ?? [];
  const text = [task.status, ...lines.map((line) => line.text)].join('\n');
  const involved = findInvolved(task.node, vmidsOfTask(task, backupOutcomes(lines)), text, inventory);
  const examined = await examineTask(call, inventory, task, involved, text);
  return withGaps(examined.data, log, examined);
}

/** Whether the log names the storage's server. A short host name can be any word, so only an address or a full name counts. */
export function mentionsServer(log: string, { server = '' }: Pick<StorageDefinition, 'server'>): boolean {
  return /[.:]/.test(server) && new RegExp(wholeNamePattern(server)).test(log);
}

/** True if the log names something in the storage's directory, dataset or volume group, as the programs under a task do. */
function mentionsPlace(log: string, { plugin, path, place, vgname }: StorageDefinition): boolean {
  const parents = [path, plugin === 'zfspool' ? place : undefined, vgname].filter((parent) => parent !== undefined);
  // For the parent `tank`, this matches ` tank/vm-100-disk-0` and `/dev/zvol/tank/vm-100-disk-0`.
  return parents.some((parent) => new RegExp(`(?:^|[\\s'"(=]|/dev/(?:zvol/)?)${escapedForPattern(parent)}/\\w`, 'm').test(log));
}
