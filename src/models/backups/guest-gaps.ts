/** Narrows the gaps of a search for backups to those that matter to one guest. */

import { type Gaps, mergeGaps, NO_GAPS, type ReadProblem } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { hiddenDetails } from '../../pve/storage/read-backups.ts';
import type { GuestCoverage } from './coverage.ts';
import type { ServerListing } from './servers/listing.ts';

export async function backupGapsForGuest(
  call: Call,
  coverage: GuestCoverage,
  listing: ServerListing | undefined,
  searchGaps: readonly Gaps[],
): Promise<Gaps> {
  const { guest, targets = [], copies, judged, best, restorable, safety } = coverage;
  const shownCopies = [judged, best].filter((copy) => copy !== undefined);
  const detailGaps = await hiddenDetails(call, shownCopies);
  const serverGaps = listing?.gaps ?? NO_GAPS;
  // Any place that wasn't read may hold the backup, or the second copy, that the answer lacks.
  if (restorable !== 'fresh' || safety?.hasSecond === 'unseen') return mergeGaps(...searchGaps, serverGaps, detailGaps);

  const guestStorages = new Set([...targets, ...copies].map(({ storage }) => storage));
  const concernsGuest = ({ where: { node, storage }, kind }: ReadProblem): boolean => {
    const isOnOtherNode = node !== undefined && node !== guest.node;
    if (storage === undefined) return !isOnOtherNode;
    // A shared storage is read through any node that is online.
    if (isOnOtherNode && kind === 'node-unreachable') return false;
    return guestStorages.has(storage);
  };
  // The servers' explanation matters only if the guest uses a storage on a backup server that only the cluster could list.
  const usesUnmatchedStorage = [...guestStorages].some((storage) => listing?.unjoined.has(storage));
  const allGaps = mergeGaps(...searchGaps, usesUnmatchedStorage ? serverGaps : { ...serverGaps, why: undefined }, detailGaps);
  const problems = allGaps.problems.filter(concernsGuest);
  const isNothingMissing = problems.length === 0 && allGaps.hidden.length === 0 && allGaps.why === undefined;
  const becomesComplete = allGaps.coverage === 'partial' && isNothingMissing;
  return { ...allGaps, problems, coverage: becomesComplete ? 'complete' : allGaps.coverage };
}
