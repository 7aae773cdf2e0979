/** Turns a log into the backups that it made on the storages that the token can't list. */

import type { BackupLog } from '../../../pve/backups/read-backup-log.ts';
import type { BackupJob } from '../../../pve/backups/read-jobs.ts';
import type { SavedGuest } from '../../../pve/backups/saved-guests.ts';
import type { StorageDefinition } from '../../../pve/storage/read-storage.ts';
import type { BackupCopy } from '../copy.ts';

/** An active storage whose list of backups was refused. */
export interface UnlistedPlace {
  readonly storage: string;
  /** Only set if the storage is local. */
  readonly node: string | undefined;
  readonly isUnmounted?: boolean | undefined;
  /** The guests whose backups the token can list there all the same. */
  readonly listed?: ReadonlySet<number> | undefined;
}

export interface BackupSettings {
  readonly places: readonly UnlistedPlace[];
  readonly jobs: readonly BackupJob[];
  readonly definitions: readonly StorageDefinition[];
}

export function unlistedPlace(
  places: readonly UnlistedPlace[],
  storage: string | undefined,
  { node, vmid }: { readonly node: string; readonly vmid: number },
): UnlistedPlace | undefined {
  return places.find((place) => place.storage === storage && (place.node ?? node) === node && !place.listed?.has(vmid));
}

const NO_DETAILS = { size: undefined, protected: undefined, encrypted: undefined, verification: undefined, notes: undefined };

export function loggedCopies(log: BackupLog, settings: BackupSettings): readonly BackupCopy[] {
  if (log.isOutside) return [];
  const { node } = log.task;
  return log.saved.flatMap((saved): BackupCopy[] => {
    const { vmid, type, time } = saved;
    const place = unlistedPlace(settings.places, storageOf(saved, log, settings), { node, vmid });
    if (place === undefined) return [];
    const strandedOn = place.isUnmounted ? node : undefined;
    return [{ source: 'log', storage: place.storage, node: place.node, strandedOn, vmid, type, time, ...NO_DETAILS }];
  });
}

/** Whether a log shows all that its run saved, and where. */
export function isConclusive(log: BackupLog, settings: BackupSettings): boolean {
  if (!log.isWhole || log.head.length === 0) return false;
  return log.isOutside || log.saved.every((saved) => (saved.file ?? storageOf(saved, log, settings)) !== undefined);
}

/** The logged command lacks what the node's vzdump.conf sets, which can be a storage or any directory. */
function storageOf({ file }: SavedGuest, { storage, task }: BackupLog, settings: BackupSettings): string | undefined {
  const { jobs, definitions } = settings;
  if (storage !== undefined) return storage;
  if (file !== undefined) {
    const forBackups = definitions.filter(({ content }) => content.includes('backup'));
    return forBackups.find(({ path }) => path !== undefined && file.startsWith(`${path}/dump/`))?.storage;
  }
  const [byDefault] = jobs.flatMap(({ defaults }) => defaults.get(task.node) ?? []);
  return definitions.find((one) => one.storage === byDefault && one.plugin === 'pbs')?.storage;
}
