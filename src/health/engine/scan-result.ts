/**
 * Picks one *fact* (kind of data, such as snapshots) out of the *scan*, which reads the data of single guests.
 *
 * For each guest, the fact was read, has failed, or wasn't tried because the request *budget* or the time ran out. The untried
 * guests make a *gap*, such as `snapshots were read for 17 of 500 guests`.
 */

import type { ReadProblem } from '../../api/reading.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { type Budget, withSources } from './define-fact.ts';
import type { Details, GuestFact, GuestReader } from './guest-reader.ts';
import type { FactGap } from './missing-data.ts';

/** One fact's part of the scan. */
export interface ScanResult {
  readonly details: Details;
  readonly problems: readonly ReadProblem[];
  /** Holds a gap if the budget or the time didn't reach every guest. The later pages of a deep check don't count. */
  readonly untriedGaps: readonly FactGap[];
}

/** The guests that one call covers. A deep check continues with the others on its next page. */
export interface ScannedPage {
  readonly guests: readonly Guest[];
  readonly lastVmid: number;
  /** The problems of the guests that couldn't be read at all. */
  readonly guestFailures: ReadProblem[];
}

/** @param reader holds what the scan has read and tried so far */
export function collectResult(fact: GuestFact, reader: GuestReader, page: ScannedPage, budget: Budget | undefined): ScanResult {
  const pageDetails = page.guests.map((guest) => reader.details.get(guest.vmid) ?? { guest });
  const triedDetails = pageDetails.filter(({ guest }) => reader.wasTried(fact, guest));
  // A guest can turn out to be a template once its configuration is read.
  const details = new Map(triedDetails.filter(({ guest }) => !guest.template).map((detail) => [detail.guest.vmid, detail]));
  const problems = listProblems(fact, reader, page);
  // The gap counts only the guests that the fact applies to, such as running VMs.
  const applicableGuests = pageDetails
    .map(({ guest }) => guest)
    .filter((guest) => fact.appliesTo === undefined || fact.appliesTo(guest));
  const { succeeded, untried } = countOutcomes(fact, reader, applicableGuests, problems);
  if (untried.length === 0) return { details, problems, untriedGaps: [] };

  const why = `${fact.what} were read for ${succeeded} of ${applicableGuests.length} guests`;
  // The budget counts every guest, whether or not the fact applies to it.
  const triedGuests = triedDetails.length + page.guestFailures.length;
  const cause = whyUntried({ triedGuests, budgetedGuests: budget?.limits.get(fact) ?? 0 });
  const gap: FactGap = { cause, why, guests: untried.length, vmids: untried };
  return { details, problems, untriedGaps: [gap] };
}

function whyUntried(counts: { triedGuests: number; budgetedGuests: number }) {
  // The scan tried fewer guests than the budget allowed, so time must have run out.
  if (counts.triedGuests < counts.budgetedGuests) return 'late-guests';
  // The budget left them out on purpose, to spare a large cluster.
  if (counts.budgetedGuests > 0) return 'spared';
  // No guests were budgeted. That doesn't count as sparing a large cluster: one without quorum gets this, however small it is.
  return 'no-budget';
}

/** Lists the page's failed reads: of the fact, of the facts that it depends on, and of whole guests. */
function listProblems(fact: GuestFact, reader: GuestReader, page: ScannedPage): readonly ReadProblem[] {
  const factFailures = withSources(fact).flatMap(reader.problemsOf);
  return [...factFailures, ...page.guestFailures].filter(({ where }) => (where.vmid ?? 0) <= page.lastVmid);
}

/** Counts the guests for which the fact was read, and lists those for which it wasn't tried. A failed guest is neither. */
function countOutcomes(fact: GuestFact, reader: GuestReader, guests: readonly Guest[], problems: readonly ReadProblem[]) {
  const failedVmids = new Set(problems.map(({ where }) => where.vmid));
  const withoutFailure = guests.filter(({ vmid }) => !failedVmids.has(vmid));
  const untried = withoutFailure.filter((guest) => !reader.wasTried(fact, guest)).map(({ vmid }) => vmid);
  return { succeeded: withoutFailure.length - untried.length, untried };
}
