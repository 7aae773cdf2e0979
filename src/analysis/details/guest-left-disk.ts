/** HA, and a configuration that is moved by hand, take a guest to another node without its local disks. */

import type { GuestDisk } from '../../pve/guests/guest-disks.ts';
import { volumeName } from '../../pve/storage/read-guest-volumes.ts';
import { hasSucceeded, type Task } from '../../pve/tasks/read-tasks.ts';
import { does } from '../../pve/tasks/task-types.ts';
import { saysIsGone } from '../placement/start-obstacles.ts';
import type { GuestReview } from './read-guest-review.ts';

export interface LeftDisk {
  readonly disk: GuestDisk;
  /** The node that the guest left without a migration, if its tasks show one. */
  readonly cameFrom: string | undefined;
}

type Facts = Pick<GuestReview, 'guest' | 'inventory' | 'dossier' | 'open' | 'causes' | 'obstacles'>;

/** A migration also ends like this if it moved the guest, and only its clean-up failed. */
const MAY_HAVE_MOVED = 'migration problems';

/** Finds a disk on a node's own storage that a stopped guest of a cluster can't find there. */
export function leftDiskOf({ guest, inventory, dossier, open, causes, obstacles }: Facts): LeftDisk | undefined {
  if (guest.status !== 'stopped' || inventory.nodes.length < 2) return undefined;
  const local = inventory.storages.filter(({ node, shared, status }) => node === guest.node && !shared && status === 'available');
  const disks = (dossier.config?.disks ?? []).filter(
    (disk) => disk.kind !== 'cdrom' && local.some(({ storage }) => storage === disk.storage),
  );
  const past = whereabouts(dossier.tasks ?? []);
  const isHere = (task: Task): boolean => task.node === guest.node && !does(task, 'migrate');
  // A guest that has started here since it came had its disks here.
  const lastRun = past.find((task) => does(task, 'start') || !isHere(task));
  if (lastRun !== undefined && isHere(lastRun)) return undefined;
  const [last] = past;
  const cameFrom = last === undefined || does(last, 'migrate') || isHere(last) ? undefined : last.node;
  const lost = disks.find((disk) => obstacles.some(({ kind, key }) => kind === 'volume' && key === disk.key));
  if (lost !== undefined) return { disk: lost, cameFrom };
  // The recommended token can't list disks, so the failed start is all that shows one to be missing.
  const failed = open.find((task) => does(task, 'start') && task.state === 'failed' && task.node === guest.node);
  const reason = (failed && (causes.get(failed.upid) ?? failed.status)) ?? '';
  if (cameFrom === undefined && !saysIsGone(reason)) return undefined;
  const named = disks.find((disk) => namesVolume(reason, disk));
  return named && { disk: named, cameFrom };
}

function namesVolume(reason: string, { volume }: GuestDisk): boolean {
  const name = volumeName(volume);
  return reason.split(/[^\w.-]+/).some((word) => word === name);
}

/** The tasks that show which node had the guest, or that can have moved it. */
function whereabouts(tasks: readonly Task[]): readonly Task[] {
  const migrations = tasks.filter((task) => does(task, 'migrate'));
  // A migration starts the guest on its target, and stops it there if it fails.
  const isOfMigration = ({ start = 0 }: Task): boolean =>
    migrations.some((migration) => start >= (migration.start ?? 0) && start <= (migration.end ?? Number.POSITIVE_INFINITY));
  return tasks.filter((task) =>
    does(task, 'migrate')
      ? hasSucceeded(task) || task.status === MAY_HAVE_MOVED
      : hasSucceeded(task) && does(task, 'start', 'stop', 'shutdown', 'reboot', 'create', 'restore') && !isOfMigration(task),
  );
}
