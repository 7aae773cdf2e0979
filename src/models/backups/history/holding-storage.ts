/**
 * Finds the storage that holds a logged backup today. That needn't be the *target* that its task (a *run*) was told to write to:
 * if the log has a file in /mnt/pve/nas/dump, the backup belongs to the storage that has this folder now.
 */

import { posix } from 'node:path';
import type { GuestPart } from '../../../pve/backups/backup-log.ts';
import { isDefinedFor } from '../../../pve/inventory/storage-kinds.ts';
import type { StorageDefinition } from '../../../pve/storage/read-storage.ts';
import type { BackupRun, HistorySources } from './history.ts';

/**
 * Returns the storage that holds a guest's backup today, if any.
 *
 * @param part what the run's log says about that guest; it has a folder only if the backup is a file
 */
export function findHoldingStorage(run: BackupRun, part: GuestPart, sources: HistorySources): string | undefined {
  return part.folder === undefined ? findStorageWithoutFolder(run, part, sources) : findStorageOfFile(run, part.folder, sources);
}

function findStorageWithoutFolder(
  { task, log, target }: BackupRun,
  part: GuestPart,
  { definitions, jobs }: HistorySources,
): string | undefined {
  if (log?.isOutsideStorages) return undefined;
  // The backup went to a backup server, but the storage's name has since been given to a directory.
  const wentToBackupServer = part.snapshotTime !== undefined;
  const isTargetNowDirectory = definitions.find(({ storage }) => storage === target)?.path !== undefined;
  if (wentToBackupServer && isTargetNowDirectory) return undefined;
  if (target !== undefined) return target;
  // The command names no storage, so the node's default applied. As no file was logged, it counts only if it is a backup server.
  const defaultStorage = definitions.find(({ storage }) => jobs.some(({ defaults }) => defaults.get(task.node) === storage));
  return defaultStorage?.plugin === 'pbs' ? defaultStorage.storage : undefined;
}

/**
 * Goes by the file's folder rather than the logged command. The command lacks what the node's vzdump.conf sets, and that can be
 * any directory.
 */
function findStorageOfFile(
  { task, log, target }: BackupRun,
  folder: string,
  { definitions }: HistorySources,
): string | undefined {
  // No storage's settings could be read, so there is no path to compare the folder with.
  if (definitions.length === 0 && !log?.isOutsideStorages) return target;
  // The run wrote to `nas`, which still has that folder, or has no known path to say otherwise. If `nas` has since been removed,
  // pointed elsewhere or made a backup server, look for the storage that has the folder now.
  const targetStorage = definitions.find(({ storage }) => storage === target);
  if (targetStorage !== undefined && targetStorage.plugin !== 'pbs') {
    const targetFolder = backupFolderOf(targetStorage);
    if (targetFolder === undefined || targetFolder === folder) return target;
  }
  return findStorageByFolder(folder, task.node, definitions);
}

export function findStorageByFolder(folder: string, node: string, definitions: readonly StorageDefinition[]): string | undefined {
  const backupStorages = definitions.filter(
    (definition) => definition.content.includes('backup') && isDefinedFor(definition, node),
  );
  return backupStorages.find((definition) => backupFolderOf(definition) === folder)?.storage;
}

/** The folder of a storage's backup files: `<path>/dump`, unless an option such as `content-dirs=backup=custom` moves it. */
function backupFolderOf({ path, options = [] }: StorageDefinition): string | undefined {
  const [folder = 'dump'] = options.flatMap((option) => /^content-dirs=(?:.*,)?backup=([^,]+)/.exec(option)?.[1] ?? []);
  return path && posix.join(path, folder, '.');
}
