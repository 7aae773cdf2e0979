/**
 * Works out which guests the backup jobs select. An "unknown setting" is a setting of a job that this program doesn't
 * recognise, and that could therefore change the selection.
 */

import { unreadGaps } from '../../api/make-gaps.ts';
import type { Gaps } from '../../api/reading.ts';
import { unique } from '../../util/collections/unique.ts';
import type { Guest } from '../inventory/inventory.ts';
import { unknownText } from '../inventory/unknown-settings.ts';
import type { Storage } from '../storage/read-storage.ts';
import { type BackupJob, enabledJobsOn } from './read-jobs.ts';

type Candidate = Pick<Guest, 'vmid' | 'node' | 'pool'>;

/**
 * Whether a job selects a guest, even if the job is disabled. A job selects either all guests minus exclusions, a pool's direct
 * members, or an explicit list, and can be restricted to one node. Returns undefined if the guest's pool is hidden, or if an
 * unknown setting could add the guest.
 */
export function jobSelects(job: BackupJob, guest: Candidate): boolean | undefined {
  const byKnownSettings = knownSettingsSelect(job, guest);
  const mayBeAdded = byKnownSettings === false && mayUnknownSettingApply(job, guest);
  return mayBeAdded ? undefined : byKnownSettings;
}

/** Whether a job selects a guest, or `jobSelects` can't tell. */
export function jobMaySelect(job: BackupJob, guest: Candidate): boolean {
  return jobSelects(job, guest) !== false;
}

function certainlySelects(job: BackupJob, guest: Candidate): boolean {
  return knownSettingsSelect(job, guest) === true && !mayUnknownSettingApply(job, guest);
}

/** Like `jobSelects`, but ignores unknown settings. */
export function knownSettingsSelect(job: BackupJob, guest: Candidate): boolean | undefined {
  const { selection } = job;
  if (job.node !== undefined && job.node !== guest.node) return false;
  if (selection.kind === 'all') return !selection.exclude.includes(guest.vmid);
  if (selection.kind === 'guests') return selection.vmids.includes(guest.vmid);
  const mayBeInHiddenPool = guest.pool === undefined && selection.hidden;
  return mayBeInHiddenPool ? undefined : guest.pool === selection.pool;
}

/**
 * Whether an unknown setting of the job could add or remove the guest. An unknown setting is not taken to overrule the job's
 * node, or a VMID that it lists or excludes.
 */
function mayUnknownSettingApply({ unknown, node, selection }: BackupJob, guest: Candidate): boolean {
  if (unknown === undefined) return false;
  if (node !== undefined && node !== guest.node) return false;
  if (selection.kind === 'pool') return true;
  const named = selection.kind === 'all' ? selection.exclude : selection.vmids;
  return !named.includes(guest.vmid);
}

/** Returns a job whose unknown settings leave it uncertain whether any enabled job selects the guest. */
export function undecidedJob(jobs: readonly BackupJob[], guest: Candidate): BackupJob | undefined {
  const enabledJobs = jobs.filter((job) => job.enabled);
  if (enabledJobs.some((job) => certainlySelects(job, guest))) return undefined;
  return enabledJobs.find((job) => mayUnknownSettingApply(job, guest));
}

export function unknownJobText({ id, unknown = [] }: BackupJob): string {
  return unknownText(`backup job ${id}`, unknown);
}

/** Returns a gap if unknown settings mean that more guests may lack a job than were counted. */
export function selectionGaps(jobs: readonly BackupJob[], guests: readonly Guest[]): Gaps {
  const undecided = unique(guests.flatMap((guest) => undecidedJob(jobs, guest) ?? []));
  return unreadGaps(undecided.length > 0, `more guests may be without a job: ${undecided.map(unknownJobText).join('; ')}`);
}

export interface JobCoverage {
  /** Guests known not to be in any enabled job, excluding templates. */
  readonly uncovered: readonly Guest[];
  /** Templates known not to be in any enabled job. */
  readonly templates: readonly Guest[];
  /** For each job, any vmids in its guest list that don't match a visible guest. */
  readonly missing: ReadonlyMap<BackupJob, readonly number[]>;
}

/** Matches guests to enabled jobs. The API's "not backed up" list can't be used, because it counts disabled jobs. */
export function jobCoverage(jobs: readonly BackupJob[], guests: readonly Guest[]): JobCoverage {
  const enabled = jobs.filter((job) => job.enabled);
  const visibleVmids = new Set(guests.map((guest) => guest.vmid));
  const missing = new Map(
    jobs.flatMap((job) => {
      const missingVmids = job.selection.kind === 'guests' ? job.selection.vmids.filter((vmid) => !visibleVmids.has(vmid)) : [];
      return missingVmids.length === 0 ? [] : [[job, missingVmids] as const];
    }),
  );
  const unselected = guests.filter((guest) => !enabled.some((job) => jobMaySelect(job, guest)));
  return {
    uncovered: unselected.filter((guest) => !guest.template),
    templates: unselected.filter((guest) => guest.template),
    missing,
  };
}

/** Returns the guests that no enabled job selects, and that no job excludes. Even a disabled job's exclusion shows a choice. */
export function findForgottenGuests(jobs: readonly BackupJob[], guests: readonly Guest[]): readonly Guest[] {
  const excluded = new Set(jobs.flatMap(({ selection }) => (selection.kind === 'all' ? selection.exclude : [])));
  return jobCoverage(jobs, guests).uncovered.filter(({ vmid }) => !excluded.has(vmid));
}

/** Returns the enabled jobs that back up any of these guests to a storage. A job runs on the nodes that host its guests. */
export function jobsWritingTo(storage: Storage, jobs: readonly BackupJob[], guests: readonly Guest[]): readonly BackupJob[] {
  const candidates = enabledJobsOn(storage.storage, jobs);
  return candidates.filter((job) =>
    guests.some((guest) => storage.nodes.includes(guest.node) && jobSelects(job, guest) === true),
  );
}
