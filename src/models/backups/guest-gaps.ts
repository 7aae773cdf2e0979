/** Keeps, of all that a search for backups couldn't read, what bears on the answer about one guest. */

import { type Gaps, mergeGaps, NO_GAPS, type ReadProblem } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { hiddenDetails } from '../../pve/storage/read-backups.ts';
import type { GuestCoverage } from './coverage.ts';
import type { ServerListing } from './servers/listing.ts';

export async function gapsAbout(
  call: Call,
  coverage: GuestCoverage,
  listing: ServerListing | undefined,
  others: readonly Gaps[],
): Promise<Gaps> {
  const { guest, targets = [], copies, judged, best, restorable, safety } = coverage;
  const named = [judged, best].filter((copy) => copy !== undefined);
  const details = await hiddenDetails(call, named);
  const ofServers = listing?.gaps ?? NO_GAPS;
  // Any place that wasn't read may hold the backup, or the second copy, that the answer lacks.
  if (restorable !== 'fresh' || safety?.hasSecond === 'unseen') return mergeGaps(...others, ofServers, details);

  const own = new Set([...targets, ...copies].map(({ storage }) => storage));
  const concerns = ({ where: { node = guest.node, storage }, kind }: ReadProblem): boolean => {
    if (storage === undefined) return node === guest.node;
    // A shared storage is read through any node that is online.
    return own.has(storage) && (node === guest.node || kind !== 'node-unreachable');
  };
  const isUnlisted = [...own].some((storage) => listing?.unjoined.has(storage));
  const all = mergeGaps(...others, isUnlisted ? ofServers : { ...ofServers, why: undefined }, details);
  const problems = all.problems.filter(concerns);
  const isComplete = all.coverage === 'partial' && problems.length + all.hidden.length === 0 && all.why === undefined;
  return { ...all, problems, coverage: isComplete ? 'complete' : all.coverage };
}
