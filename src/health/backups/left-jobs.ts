/**
 * Helps `backupJobMakesNoBackups` and `backupJobDisabled` with guests that have dropped out of one backup job, and are still in
 * another.
 */

import { formatDuration } from '../../answer/units.ts';
import { type Finding, onStorage } from '../../findings/finding.ts';
import type { GuestCoverage } from '../../models/backups/coverage.ts';
import type { LostCopy } from '../../models/backups/lost-copies.ts';
import { backupJobTitle } from '../../pve/backups/read-jobs.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { usageOf } from '../guests/guest-intent.ts';
import { onJob } from './judged-backups.ts';

/** Returns the copies that jobs have stopped making, each with its guest. Guests that are switched off are left out. */
export function lostCopiesInUse(coverage: Iterable<GuestCoverage>): readonly (LostCopy & { readonly guest: Guest })[] {
  return [...coverage]
    .filter(({ guest }) => usageOf(guest, undefined) !== 'off')
    .flatMap(({ guest, lostCopies }) => lostCopies.map((copy) => ({ ...copy, guest })));
}

/** One finding for each guest that an enabled job no longer selects. `backupJobDisabled` reports the disabled jobs. */
export function leftJobFindings(coverage: Iterable<GuestCoverage>): readonly Finding[] {
  return lostCopiesInUse(coverage)
    .filter(({ job }) => job.enabled)
    .map(({ job, storage, age, guest: { vmid, node } }) => {
      const runsOnGuestsNode = job.node === undefined || job.node === node;
      const why = runsOnGuestsNode ? 'it no longer selects that guest' : `that guest is now on ${node}`;
      return {
        on: { ...onStorage(storage), vmids: [vmid] },
        fault: `${onJob(job).name} ${vmid}`,
        faultTitle: `${vmid} in job ${backupJobTitle(job)}`,
        evidence: `job ${backupJobTitle(job)} has made no backup of ${vmid} for ${formatDuration(age)}: ${why}`,
      };
    });
}
