/**
 * Compares the volumes in a backup's log with those that the guest's next backup will hold.
 *
 * In a `LeftOut`, `volumes` are all that are left out, `data` are those of them that matter, and `included` are the saved ones. A
 * volume has a *key*, such as `scsi1`, and an *id* (`volume`), such as `local-lvm:vm-100-disk-1`.
 */

import type { IncludedVolume } from '../../pve/backups/backup-log.ts';
import { type Task, wasActiveAfter } from '../../pve/tasks/read-tasks.ts';
import { isTaskType } from '../../pve/tasks/task-types.ts';
import type { GuestRun } from './history/history.ts';
import { type LeftOut, lossOf } from './left-out.ts';

/**
 * Returns what one existing backup lacks, which can differ from what the next one will. A disk that was added this morning isn't
 * in last night's backup (`isNew`), and one that was excluded this morning still is (`dropped`). The backup's log shows which
 * volumes it holds. Without that, today's configuration is the best guess.
 *
 * @param today what the next backup will leave out
 * @param run the guest's result in the task that made the backup
 * @param tasks the guest's tasks
 */
export function leftOutOfBackup(today: LeftOut, run: GuestRun | undefined, tasks: readonly Task[] = []): LeftOut {
  const loggedVolumes = run?.log?.volumes;
  if (run === undefined || loggedVolumes === undefined) return today;
  const { included = [] } = today;
  // These tasks can renumber the disks, so that `vm-100-disk-1` is no longer the disk that the log calls so.
  const mayBeRenumbered = tasks.some(
    (task) => isTaskType(task, 'restore', 'migrate', 'move-disk') && wasActiveAfter(task, run.time),
  );
  const savedKeys = findSavedKeys(loggedVolumes, [...included, ...today.volumes], mayBeRenumbered);
  const addedSinceBackup = included.filter(({ key }) => !savedKeys.has(key)).map(({ key }) => ({ key, isNew: true }));
  // The log lists a volume even if the job skips its path (`isSkipped`), so such a volume doesn't count as saved.
  const excludedSinceBackup = today.data.filter(({ key, isSkipped }) => savedKeys.has(key) && !isSkipped);
  const isUnchanged = addedSinceBackup.length === 0 && excludedSinceBackup.length === 0;
  if (isUnchanged) return today;
  const lackedData = [...today.data.filter((volume) => !excludedSinceBackup.includes(volume)), ...addedSinceBackup];
  return {
    ...today,
    volumes: [...today.volumes, ...addedSinceBackup],
    data: lackedData,
    dropped: excludedSinceBackup,
    loss: lossOf({ ...today, data: lackedData }, loggedVolumes.length),
  };
}

/**
 * Returns today's keys of the volumes that a backup holds. Each matches at most one: first by its id, which survives a move to
 * another bus, and then by its key, which survives a move to another storage.
 */
function findSavedKeys(
  loggedVolumes: readonly IncludedVolume[],
  currentVolumes: readonly IncludedVolume[],
  mayBeRenumbered: boolean,
): ReadonlySet<string> {
  const findById = (id: string | undefined) => currentVolumes.find(({ volume }) => id !== undefined && volume === id);
  const matchedKeys = new Set(loggedVolumes.map(({ key, volume }) => findById(volume)?.key ?? key));
  // If the disks may have been renumbered, and two logged volumes match the same one of today's, only the keys count.
  const isDiskMatchedTwice = matchedKeys.size < loggedVolumes.length;
  const areIdsUnreliable = mayBeRenumbered && isDiskMatchedTwice;
  return areIdsUnreliable ? new Set(loggedVolumes.map(({ key }) => key)) : matchedKeys;
}
