/** The advice to include a volume in its guest's backups, with what that does to them. */

import { boolOf, propertiesOf } from '../../api/lenient.ts';
import { overSsh } from '../../findings/advice.ts';
import type { Change } from '../../findings/finding.ts';
import { volumesText } from '../../models/backups/left-out.ts';
import type { KnownGuest } from '../../models/guests/change-obstacle.ts';
import { snapshotBlockers } from '../../models/guests/snapshot-blockers.ts';
import type { BackupJob } from '../../pve/backups/read-jobs.ts';
import type { GuestDisk } from '../../pve/guests/guest-disks.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import type { StorageRow } from '../../pve/inventory/inventory.ts';
import { capitalise } from '../../util/words/capitalise.ts';
import { adviseChange, type ChangeAdvice } from '../guests/change-advice.ts';

export const INCLUDE_DISK = 'if that data matters, include the disk in backups or save it by other means';
const STOP_SKIPPING = "if that data matters, take its path off the backup job's exclude-path, or save it by other means";

/** Matches an option that is safe to repeat, such as `size=32G`. Any other may have been redacted or cleaned on its way here. */
const PLAIN_OPTION = /^[\w.:/=;%+-]+$/;

type ConfiguredGuest = KnownGuest & { readonly config: GuestConfig };
type StorageTypes = readonly Pick<StorageRow, 'storage' | 'plugin'>[];

/** @param jobs the enabled jobs that select the guest */
export function includeDiskAdvice(
  known: ConfiguredGuest,
  disk: GuestDisk,
  jobs: readonly BackupJob[],
  storages: StorageTypes,
): ChangeAdvice {
  if (disk.isSkipped) return { remark: STOP_SKIPPING };
  const copyWarning = describeTemporaryCopy(known.config, disk, jobs, storages);
  const usualAdvice = { change: buildChange(known, disk, copyWarning), remark: INCLUDE_DISK };
  const isDoneBy = (value: string | undefined): boolean => value !== undefined && isIncluded(value, disk);
  const advice = adviseChange(known, { action: 'set', key: disk.key, isDoneBy }, usualAdvice);
  // The warning also holds for a change that is pending already.
  return copyWarning === undefined ? advice : { ...advice, remark: `${advice.remark}; ${copyWarning}` };
}

/** Whether a volume with this setting is backed up. A VM's disk is by default, and a container's mount point isn't. */
function isIncluded(value: string, { kind }: GuestDisk): boolean {
  return boolOf(propertiesOf(value, 'volume').get('backup')) ?? kind === 'disk';
}

/** Builds the command that sets `backup=1`. Setting a volume replaces all its options, so each must be repeated exactly. */
function buildChange({ guest, config }: ConfiguredGuest, disk: GuestDisk, copyWarning: string | undefined): Change | undefined {
  const { node, vmid, type } = guest;
  const options = (config.values.get(disk.key) ?? '').split(',');
  if (options.some((option) => !PLAIN_OPTION.test(option))) return undefined;
  const value = [...options.filter((option) => !option.startsWith('backup=')), 'backup=1'].join(',');
  const when = type === 'lxc' ? ', and a running container takes the change only at its next start' : '';
  const risk = `Backups then take longer and need room for ${volumesText([disk])} on their storage${when}`;
  return {
    steps: [overSsh(node, type === 'lxc' ? 'pct' : 'qm', 'set', String(vmid), `--${disk.key}`, value)],
    risk: copyWarning === undefined ? risk : `${risk}. ${capitalise(copyWarning)}`,
  };
}

/**
 * Warns if a container's backups would run in suspend mode once they include the disk. vzdump falls back to that mode if any
 * included volume can't take snapshots.
 */
function describeTemporaryCopy(
  config: GuestConfig,
  disk: GuestDisk,
  jobs: readonly BackupJob[],
  storages: StorageTypes,
): string | undefined {
  if (config.type !== 'lxc') return undefined;
  const suspendingJobs = jobs.filter(({ mode }) => mode === 'suspend');
  const snapshotJobs = jobs.filter(({ mode }) => mode === 'snapshot');
  const included = config.disks.filter(({ key, backup }) => backup === true || key === disk.key);
  const canTakeSnapshots = snapshotBlockers({ disks: included }, storages).length === 0;
  if (snapshotJobs.length > 0 && !canTakeSnapshots)
    return `with the disk, the container can't take snapshots, so ${describeCopy([...suspendingJobs, ...snapshotJobs])}`;
  if (suspendingJobs.length > 0) return `in suspend mode, ${describeCopy(suspendingJobs)}`;
  const isStorageUnknown = included.some((volume) => !storages.some(({ storage }) => storage === volume.storage));
  if (snapshotJobs.length === 0 || !isStorageUnknown) return undefined;
  return `if a volume's storage can't take snapshots, ${describeCopy(snapshotJobs)}`;
}

function describeCopy(jobs: readonly BackupJob[]): string {
  const copy = 'each backup copies the whole container, this disk included, to a temporary directory and suspends it';
  if (jobs.every(({ temporaryDirectory }) => temporaryDirectory !== undefined))
    return `${copy}: first make sure that the job's tmpdir has room for that`;
  return `${copy}, which can fill the node's root file system: first give the job a tmpdir with room, or use stop mode`;
}
