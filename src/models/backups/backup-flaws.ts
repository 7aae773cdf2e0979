/**
 * Finds what is wrong with a guest's individual backups (*copies*), and says it in one sentence for each kind of flaw and
 * storage:
 *
 *     newest backup is unusable: only 161 bytes (dir, 2033-05-18T02:33Z)
 *     2 older backups are unusable: failed verification (pbs, 2033-05-18T01:33Z)
 *
 * Such flaws are *fatal*: the backup doesn't count. The one flaw that isn't fatal is a suspicious drop in size.
 */

import { counted, formatBytes, isoMinute } from '../../answer/units.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { DAY } from '../../util/time/durations.ts';
import type { BackupCopy } from './copy.ts';

/**
 * Backups below this size count as empty. The VM threshold is lower because a diskless VM's backup holds little more than its
 * configuration, whereas a container backup always includes its files.
 */
const MIN_BYTES = { qemu: 1_024, lxc: 65_536 };

/** A backup that is this many times smaller than the one before it has probably lost its data. */
const SHRINK_FACTOR = 10;
/** Below this size in bytes, backups vary too much to compare. */
const MIN_COMPARED_BYTES = 2 ** 30;

/** `empty`: too small to hold anything. `shrunk`: far smaller than the one before it, but still usable. */
type FlawKind = 'verification' | 'manifest' | 'unfinished' | 'empty' | 'future' | 'shrunk';

/** One kind of flaw on one storage. */
export interface Flaw {
  readonly kind: FlawKind;
  /** The newest backup that has it. */
  readonly copy: BackupCopy;
  /** True if that is the guest's newest backup. */
  readonly isOfNewest: boolean;
  readonly text: string;
}

/**
 * Returns why a backup can't be relied on, or undefined if it is fine. A field hidden from this token doesn't count as a flaw.
 *
 * @param now seconds since the epoch
 */
export function whyUnusable(copy: BackupCopy, now: number): string | undefined {
  return fatalFlawOf(copy, now)?.why;
}

function fatalFlawOf(copy: BackupCopy, now: number): { readonly kind: FlawKind; readonly why: string } | undefined {
  if (copy.verification === 'failed') return { kind: 'verification', why: 'failed verification' };
  if (copy.hasDamagedManifest === true) return { kind: 'manifest', why: 'damaged manifest' };
  if (copy.unfinished === true) return { kind: 'unfinished', why: 'unfinished' };
  // Only backups on a backup server say whether they are finished. For a file, the size is the only sign.
  const isCompletionKnown = copy.unfinished !== undefined;
  if (!isCompletionKnown && copy.size !== undefined && copy.size < MIN_BYTES[copy.type ?? 'qemu'])
    return { kind: 'empty', why: `only ${counted(copy.size, 'byte')}` };
  // A backup from the future would look fresh until then. The day's margin is for file names, which use their node's time
  // zone.
  return (copy.time ?? 0) > now + DAY ? { kind: 'future', why: 'dated in the future' } : undefined;
}

/**
 * Returns a storage's newest finished backup if it failed verification, among those that a backup server has listed itself
 * (`source: 'snapshot'`). Expects the newest first.
 */
export function failedNewest(copies: readonly BackupCopy[]): BackupCopy | undefined {
  const byStorage = [...groupBy(copies, ({ storage }) => storage).values()];
  const newestFinishedPerStorage = byStorage.flatMap(
    (onStorage) => onStorage.find(({ unfinished }) => unfinished !== true) ?? [],
  );
  return newestFinishedPerStorage.find(({ source, verification }) => source === 'snapshot' && verification === 'failed');
}

/** Returns the backup that is being written now, which looks like an interrupted one. Expects the newest first. */
export function runningBackup(copies: readonly BackupCopy[], lock: string | undefined, now: number): BackupCopy | undefined {
  const [newest] = copies;
  // Some tokens can list backups only by a dry run of pruning. For those backups, the tasks have shown which is being written.
  if (newest?.source === 'dry-run') return copies.find(({ isBeingWritten }) => isBeingWritten);
  // Otherwise an unfinished backup counts as running if the guest is locked for a backup, and it began less than a day ago.
  const isMerelyUnfinished = newest?.unfinished === true && newest.hasDamagedManifest !== true;
  return isMerelyUnfinished && lock === 'backup' && now - (newest.time ?? 0) < DAY ? newest : undefined;
}

/** Takes one guest's backups, newest first, and its lock. A backup that is still being written has no flaw. */
export function findBackupFlaws(allCopies: readonly BackupCopy[], lock: string | undefined, now: number): readonly Flaw[] {
  const running = runningBackup(allCopies, lock, now);
  const copies = allCopies.filter((copy) => copy !== running);
  const flawed = copies.flatMap((copy) => {
    const flaw = fatalFlawOf(copy, now);
    return flaw === undefined ? [] : [{ ...flaw, copy }];
  });
  const byKindAndStorage = [...groupBy(flawed, ({ kind, copy }) => `${kind}\n${copy.storage}`).values()];
  const fatalFlaws = byKindAndStorage.map((alike) => {
    const [{ kind, why, copy: newestAffected }] = alike;
    const olderBackupsAre = `${counted(alike.length, 'older backup')} ${alike.length === 1 ? 'is' : 'are'}`;
    const isOfNewest = newestAffected === copies[0];
    const subject = isOfNewest ? 'newest backup is' : olderBackupsAre;
    return { kind, copy: newestAffected, isOfNewest, text: `${subject} unusable: ${why} (${placeAndTime(newestAffected)})` };
  });
  const usableCopies = copies.filter((copy) => fatalFlawOf(copy, now) === undefined);
  return [...fatalFlaws, ...findShrinkage(usableCopies)];
}

export function describeFlaws(flaws: readonly Flaw[]): readonly string[] {
  return flaws.map(({ text }) => text);
}

/** Compares the newest backup with the one before it on the same storage. */
function findShrinkage([newest, ...older]: readonly BackupCopy[]): readonly Flaw[] {
  const previousSize = older.find(({ storage }) => storage === newest?.storage)?.size;
  if (newest?.size === undefined || previousSize === undefined) return [];
  const hasShrunk = previousSize >= MIN_COMPARED_BYTES && newest.size * SHRINK_FACTOR <= previousSize;
  if (!hasShrunk) return [];
  const text = `newest backup has only ${formatBytes(newest.size)}, down from ${formatBytes(previousSize)} (${placeAndTime(newest)})`;
  return [{ kind: 'shrunk', copy: newest, isOfNewest: true, text }];
}

function placeAndTime({ storage, time }: BackupCopy): string {
  return time === undefined ? storage : `${storage}, ${isoMinute(time)}`;
}
