/** Decides what speaks against one usable backup, going by that backup alone. */

import { type BackupCopy, hasNameOf, isShared, isUnchecked, type NamedGuest, otherGuestNameOn } from './copy.ts';

/**
 * Worst first. The last two rest on a read that is missing, and the others on something that was seen.
 * - `owner`: it may be another guest's or another cluster's
 * - `unfinished`: no task shows that it was completed
 * - `damage`: it may share data with a backup that failed verification
 * - `key`: it is encrypted, and its storage has no key or another
 * - `gone`: only a log shows it, and its storage can't be holding it
 * - `age`: it may be an earlier guest's, because this guest's origin wasn't read
 * - `unread`: its verification or its storage's key wasn't read
 */
export type Doubt = 'owner' | 'unfinished' | 'damage' | 'key' | 'gone' | 'age' | 'unread';

/** Returns the worst doubt, if there is any. */
export function doubtAbout(copy: BackupCopy): Doubt | undefined {
  if (isShared(copy) || copy.otherOwner !== undefined || copy.hasOtherName) return 'owner';
  if (copy.mayBeUnfinished) return 'unfinished';
  if (copy.isDoubtful) return 'damage';
  if (lacksKey(copy)) return 'key';
  if (copy.mayBeGone !== undefined) return 'gone';
  if (copy.mayPredate) return 'age';
  return isUnchecked(copy) || copy.storageKey === 'unread' ? 'unread' : undefined;
}

export function lacksKey(copy: BackupCopy | undefined): boolean {
  return copy?.storageKey === 'none' || copy?.storageKey === 'another';
}

export function isBeyondDoubt(copy: BackupCopy): boolean {
  return doubtAbout(copy) === undefined;
}

/** Whether something that was seen speaks against a backup. */
export function isSuspect(copy: BackupCopy): boolean {
  const doubt = doubtAbout(copy);
  return doubt !== undefined && doubt !== 'age' && doubt !== 'unread';
}

interface Origin {
  readonly guest: NamedGuest;
  readonly isInNoJob: boolean;
  /** Backups from before this time may be an earlier guest's. */
  readonly undatedBefore: number | undefined;
}

/**
 * Marks the backups that may be another guest's. Guests get renamed, so another name in a backup's note counts only if an older
 * backup already has today's name, or if no job shows that the backups with this VMID are made of this guest.
 *
 * @param copies newest first
 */
export function withOriginFacts(copies: readonly BackupCopy[], origin: Origin): readonly BackupCopy[] {
  const { guest, isInNoJob, undatedBefore = 0 } = origin;
  const namedSince = isInNoJob ? 0 : copies.findLast((copy) => copy.notes && hasNameOf(copy, guest))?.time;
  return copies.map((copy) => {
    const { time = 0, notes } = copy;
    const mayBeRenamed = namedSince === undefined || time <= namedSince;
    const hasOtherName = !mayBeRenamed && notes !== guest.name && otherGuestNameOn(copy, guest) !== undefined;
    const mayPredate = time < undatedBefore;
    return hasOtherName || mayPredate ? { ...copy, hasOtherName, mayPredate } : copy;
  });
}
