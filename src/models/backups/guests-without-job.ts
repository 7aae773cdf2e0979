import { counted } from '../../answer/units.ts';
import { type Gaps, mergeGaps, visiblePrefix } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { jobCoverage, selectionGaps } from '../../pve/backups/job-coverage.ts';
import { readSelections } from '../../pve/backups/read-jobs.ts';
import { type Guest, guestCoverage } from '../../pve/inventory/read-inventory.ts';
import { see } from '../../util/words/phrase.ts';

/** Finds the guests that aren't in any enabled backup job. This needs only the jobs, so no backups are read. */
export async function guestsWithoutJob(call: Call, guests: readonly Guest[], unread: Gaps) {
  const [{ data: jobs, ...gaps }, coverage] = await Promise.all([readSelections(call), guestCoverage(call)]);
  const { uncovered } = jobCoverage(jobs, guests);
  return {
    headline: `${uncovered.length} of ${counted(guests.length, `${visiblePrefix(coverage)}guest`)} not in any enabled backup job`,
    sections: {
      guests: {
        rows: uncovered.map(({ vmid, name, node }) => ({ vmid, name, node, state: 'no-job' })),
        key: ({ vmid = 0 }: { readonly vmid?: number }) => [vmid],
      },
    },
    gaps: mergeGaps(gaps, selectionGaps(jobs, guests), coverage, unread),
    next: uncovered
      .slice(0, 1)
      .map(({ vmid }) => see('check_backup_coverage', `vmid=${vmid} shows whether that guest has any backups`)),
  };
}
