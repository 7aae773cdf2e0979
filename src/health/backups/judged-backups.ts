/** Gives the checks each guest's coverage: its backup jobs, its backups, and whether those are recent and usable. */

import type { CheckContext } from '../../findings/check.ts';
import { type FindingTarget, onGuest } from '../../findings/finding.ts';
import { isShared } from '../../models/backups/copy.ts';
import { createBackupJudge, type GuestCoverage } from '../../models/backups/coverage.ts';
import { withoutAwaited } from '../../models/backups/job-targets.ts';
import { jobSelects } from '../../pve/backups/job-coverage.ts';
import { type BackupJob, backupJobTitle } from '../../pve/backups/read-jobs.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { DAY } from '../../util/time/durations.ts';
import type { HealthFacts } from '../all-facts.ts';
import type { CheckData } from '../engine/define-check.ts';

/** The facts that coverage is computed from, as a check declares them. */
export const COVERAGE_FACTS = { needs: ['jobs', 'guests', 'nodes', 'backups', 'definitions'], uses: ['allStorages'] } as const;

/** The same facts, for a check that can do without them. */
export const OPTIONAL_COVERAGE_FACTS = [...COVERAGE_FACTS.needs, ...COVERAGE_FACTS.uses] as const;

type CoverageFacts = CheckData<(typeof COVERAGE_FACTS.needs)[number], 'allStorages'>;

/**
 * The last coverage computed, keyed by the `backups` fact's object. It is reused while all other inputs are identical too:
 * several checks ask for it, and there can be thousands of guests.
 */
const coverageCache = new WeakMap<object, { readonly inputs: readonly unknown[]; readonly coverage: readonly GuestCoverage[] }>();

export function coverageOfGuests(facts: CoverageFacts, context: CheckContext): readonly GuestCoverage[] {
  const { backups, jobs, guests, nodes, definitions, allStorages } = facts;
  const inputs = [context.now, jobs, guests, nodes, definitions, allStorages];
  const cached = coverageCache.get(backups);
  if (cached?.inputs.every((value, index) => value === inputs[index])) return cached.coverage;
  const { server, creationTimes } = backups;
  const coverage = guests.map(
    createBackupJudge({ ...facts, everywhere: backups, server, creationTimes, allStorages: allStorages !== undefined }, context),
  );
  coverageCache.set(backups, { inputs, coverage });
  return coverage;
}

/** Returns each guest's coverage, or an empty map if a required fact is missing. */
export function coverageByVmid(
  facts: CheckData<never, keyof CoverageFacts>,
  context: CheckContext,
): ReadonlyMap<number, GuestCoverage> {
  const { backups, jobs, guests, nodes, definitions, allStorages } = facts;
  if (!backups || !jobs || !guests || !nodes || !definitions) return new Map();
  const coverages = coverageOfGuests({ backups, jobs, guests, nodes, definitions, allStorages }, context);
  return new Map(coverages.map((coverage) => [coverage.guest.vmid, coverage]));
}

/** Like `coverageByVmid`, for code that has all facts, and not those of one check. */
export function listCoverage(facts: HealthFacts, context: CheckContext): readonly GuestCoverage[] {
  const coverageFacts = {
    jobs: facts.jobs.data,
    guests: facts.guests.data,
    nodes: facts.nodes.data,
    backups: facts.backups.data,
    definitions: facts.definitions.data,
    allStorages: facts.allStorages.data,
  };
  return [...coverageByVmid(coverageFacts, context).values()];
}

/**
 * Whether each of these guests is known to have a recent backup. Templates are ignored, and the answer for no guests is
 * false.
 *
 * @param besides a storage whose backups don't count
 */
export function haveRecentBackups(
  vmids: readonly number[] = [],
  coverage: ReadonlyMap<number, GuestCoverage>,
  besides?: { readonly storage: string; readonly now: number },
): boolean {
  const hasCopyElsewhere = ({ usableCopies, allowed = 0 }: GuestCoverage): boolean =>
    besides === undefined ||
    usableCopies.some((copy) => copy.storage !== besides.storage && !isShared(copy) && besides.now - (copy.time ?? 0) <= allowed);
  const guests = vmids.map((vmid) => coverage.get(vmid)).filter((guestCoverage) => guestCoverage?.state !== 'template');
  return (
    guests.length > 0 && guests.every((guestCoverage) => guestCoverage?.isRecent === true && hasCopyElsewhere(guestCoverage))
  );
}

/**
 * Matches the digest in the id of a job from `vzdump.cron`, which is `<the file's digest>:<position>`, and captures its
 * first half.
 */
const CRON_DIGEST = /^([\da-f]{20})[\da-f]{20}(?=:\d+$)/;

/** The target for a finding about a backup job: the job itself and the guests it selects. */
export function onJob(job: BackupJob, guests: readonly Guest[] = []): FindingTarget {
  return {
    name: job.id.replace(CRON_DIGEST, '$1...'),
    title: backupJobTitle(job),
    // Earlier releases cut every long id short, so that several jobs could share a name.
    formerNames: job.id.length > 24 ? [`${job.id.slice(0, 20)}...`] : undefined,
    object: job.id,
    node: job.node,
    vmids: guests.filter((guest) => jobSelects(job, guest)).map((guest) => guest.vmid),
  };
}

/** The guests that are neither late nor known to have a recent backup, such as one whose backups can't be listed. */
export function unprovenGuests(facts: CoverageFacts, context: CheckContext): readonly FindingTarget[] {
  const withoutFinding = coverageOfGuests(facts, context).filter(
    (coverage) => !lacksBackup(coverage) && coverage.state !== 'template',
  );
  return withoutFinding.filter((coverage) => !isKnownToBeSaved(coverage)).map(({ guest }) => onGuest(guest));
}

/** For a guest without a job, `isRecent` allows a much older backup, so only one from the last day counts here. */
export function isKnownToBeSaved({ state, isRecent, age = 0 }: GuestCoverage): boolean {
  return isRecent && (state !== 'no-job' || age < DAY);
}

/** Whether a backup or a successful run is known. The backups of earlier guests with this VMID (`others`) count too. */
export function wasEverBackedUp(backups: GuestCoverage | undefined): boolean {
  if (backups === undefined) return false;
  return backups.copies.length > 0 || backups.others.length > 0 || backups.results.some(({ ok }) => ok);
}

export function lacksBackup({ state }: GuestCoverage): boolean {
  return state === 'stale' || state === 'no-usable-backup-found';
}

/** The jobs that should have made a newer backup of the guest. */
export function overdueJobs(coverage: GuestCoverage): readonly BackupJob[] {
  const { targets = [], lateJobs, newFor } = coverage;
  const isNewGuest = newFor !== undefined;
  // Without a recent backup, every job that has had its chance to make one is overdue.
  const overdue = lacksBackup(coverage) && !isNewGuest ? withoutAwaited(targets) : lateJobs;
  return overdue.map(({ job }) => job);
}
