/**
 * Decides which gaps (data that couldn't be read) an answer about one guest's backups mentions.
 *
 * Say that VM 100 has a fresh backup on `nas`, and that the storage `usb`, which it doesn't use, can't be read. That problem is
 * dropped. It is kept if a fresh backup or a second copy was looked for and not found, because `usb` might hold one.
 */

import { asComplete, countReasons } from '../../answer/weigh-gaps.ts';
import { coverageOf, type Gaps, mergeGaps, NO_GAPS, type ReadProblem } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { hiddenDetails } from '../../pve/storage/read-backups.ts';
import type { GuestCoverage } from './coverage.ts';
import type { ServerListing } from './servers/listing.ts';

/**
 * @param coverage the guest's verdict, with its backups (`copies`) and the storages of its jobs (`targets`)
 * @param listing what the configured backup servers hold, if there are any
 * @param searchGaps what the search for backups couldn't read: failed requests (`problems`), missing privileges (`hidden`), and
 *   the omissions
 */
export async function backupGapsForGuest(
  call: Call,
  coverage: GuestCoverage,
  listing: ServerListing | undefined,
  searchGaps: readonly Gaps[],
): Promise<Gaps> {
  const { guest, targets = [], copies, judged, best, restorable, safety } = coverage;
  // The answer shows the backup whose age was judged, and the best one to restore. The token may not see all their details.
  const backupsInAnswer = [judged, best].filter((copy) => copy !== undefined);
  const detailGaps = await hiddenDetails(call, backupsInAnswer);
  const serverGaps = listing?.gaps ?? NO_GAPS;
  const hasFreshBackup = restorable === 'fresh';
  const isSecondCopyUnknown = safety?.hasSecond === 'unseen';
  // Any unread storage may hold what wasn't found, so all gaps are kept.
  if (!hasFreshBackup || isSecondCopyUnknown) return mergeGaps(...searchGaps, serverGaps, detailGaps);

  const guestStorages = new Set([...targets, ...copies].map(({ storage }) => storage));
  // The omissions say why some storages weren't matched to a backup server. Drop their words unless the guest uses one of them.
  const usesUnmatchedStorage = [...guestStorages].some((storage) => listing?.sitesOfUnjoinedStorages.has(storage));
  const relevantServerGaps = usesUnmatchedStorage
    ? serverGaps
    : { ...serverGaps, omissions: serverGaps.omissions.map(({ cause }) => ({ cause })) };
  const allGaps = mergeGaps(...searchGaps, relevantServerGaps, detailGaps);
  return keepProblems(allGaps, (problem) => concernsGuest(problem, guest.node, guestStorages));
}

function concernsGuest(
  { where: { node, storage }, kind }: ReadProblem,
  guestNode: string,
  guestStorages: ReadonlySet<string>,
): boolean {
  const isOnOtherNode = node !== undefined && node !== guestNode;
  if (storage === undefined) return !isOnOtherNode;
  // Another node that is down hides only its local storages, because a shared one is read through any node that is online.
  if (isOnOtherNode && kind === 'node-unreachable') return false;
  return guestStorages.has(storage);
}

/** Keeps only the relevant problems. If nothing is missing then, the data counts as complete. */
function keepProblems(gaps: Gaps, isRelevant: (problem: ReadProblem) => boolean): Gaps {
  const problems = gaps.problems.filter(isRelevant);
  const isNothingMissing = countReasons({ ...gaps, problems }) === 0;
  return isNothingMissing && coverageOf(gaps) === 'partial' ? asComplete(gaps) : { ...gaps, problems };
}
