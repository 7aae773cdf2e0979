/**
 * Keeps a report from calling a finding better when guests have merely been stopped. Many faults are graded lower in a guest that
 * is off, and so is an unreachable storage whose guests are off. Each finding is therefore saved with a count of stopped guests,
 * `guestsOff`, which the next report compares with its own.
 */

import { CHECK } from '../../findings/check-ids.ts';
import { objectKey, type SavedFinding } from '../../findings/health-run.ts';
import { faultKey } from './finding-kinds.ts';
import type { PairedRuns } from './paired-runs.ts';

/** The checks about a storage, a job or a link whose severity depends on the running guests that use it. */
const GRADED_BY_RUNNING_GUESTS: ReadonlySet<string> = new Set([
  CHECK.storageUnreachable,
  CHECK.storagePartlyUnreachable,
  CHECK.noBackupJob,
  CHECK.backupJobDisabled,
  CHECK.backupJobEmpty,
  CHECK.backupsOnGuestDisks,
  CHECK.bondMemberDown,
  CHECK.bridgePortDown,
]);

/** Returns a test of whether an earlier finding is still there, and may be milder only because guests were stopped since. */
export function createStoppedGuestsTest({ now, objectsWithFinding, checkById }: PairedRuns): (old: SavedFinding) => boolean {
  const stoppedGuests = new Set(now.stoppedGuests);
  const todaysFaults = new Set(now.findings.map(faultKey));
  return (old) => {
    const areMoreGuestsOff = countStoppedGuests(old, stoppedGuests) > (old.guestsOff ?? 0);
    if (!areMoreGuestsOff) return false;
    const isAboutGuest = old.vmid !== undefined;
    if (!isAboutGuest) return GRADED_BY_RUNNING_GUESTS.has(old.check) && objectsWithFinding.has(objectKey(old));
    // Stopping a guest is a real fix if it clashed with something else, as with a duplicate IP address.
    const isFixedByStopping = checkById.get(old.check)?.atBoot === 'clashes';
    return todaysFaults.has(faultKey(old)) && !isFixedByStopping;
  };
}

/** For a guest's finding, only that guest is counted. For any other finding, all stopped guests are. */
export function countStoppedGuests({ vmid }: SavedFinding, stoppedGuests: ReadonlySet<number>): number {
  if (vmid === undefined) return stoppedGuests.size;
  return stoppedGuests.has(vmid) ? 1 : 0;
}
