/** Why no job selects a guest, if one nearly does. */

import { inSentence, shortList } from '../../answer/units.ts';
import { jobSelects } from '../../pve/backups/job-coverage.ts';
import { type BackupJob, backupJobTitle, selectionText, targetStoragesOf } from '../../pve/backups/read-jobs.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { BackupCopy } from './copy.ts';

export interface NearMiss {
  readonly why: 'disabled' | 'other-node' | 'excluded' | 'other-pool';
  readonly jobs: readonly [BackupJob, ...BackupJob[]];
}

/**
 * The jobs that would select a guest if they were enabled, ran on its node or didn't exclude it, or if it were in their pool.
 *
 * @param newest its newest usable backup
 */
export function findNearMiss(jobs: readonly BackupJob[], guest: Guest, newest: BackupCopy | undefined): NearMiss | undefined {
  const enabled = jobs.filter((job) => job.enabled);
  const selectsOnOtherNode = (job: BackupJob): boolean =>
    job.selection.kind !== 'all' && jobSelects({ ...job, node: undefined }, guest) === true;
  const excludes = ({ selection }: BackupJob): boolean => selection.kind === 'all' && selection.exclude.includes(guest.vmid);
  // A guest that leaves a pool leaves its job without a trace, except for its backups.
  const mayHaveLeftPool = (job: BackupJob): boolean =>
    job.selection.kind === 'pool' &&
    (job.node === undefined || job.node === guest.node) &&
    targetStoragesOf(job).some((storage) => storage === newest?.storage);
  return (
    toNearMiss('disabled', findDisabledJobs(jobs, [guest])) ??
    toNearMiss('other-node', enabled.filter(selectsOnOtherNode)) ??
    toNearMiss('excluded', enabled.filter(excludes)) ??
    toNearMiss('other-pool', enabled.filter(mayHaveLeftPool))
  );
}

/** Returns the jobs that would back up any of these guests if they were enabled. */
export function findDisabledJobs(jobs: readonly BackupJob[], guests: readonly Guest[]): readonly BackupJob[] {
  return jobs.filter((job) => !job.enabled && guests.some((guest) => jobSelects(job, guest)));
}

/** Such as `job nightly is disabled`. */
export function disabledJobsText(jobs: readonly BackupJob[]): string {
  const titles = inSentence(jobs.map(backupJobTitle), 'and', 2);
  return jobs.length === 1 ? `job ${titles} is disabled` : `jobs ${titles} are disabled`;
}

function toNearMiss(why: NearMiss['why'], [job, ...others]: readonly BackupJob[]): NearMiss | undefined {
  return job && { why, jobs: [job, ...others] };
}

export function nearMissText({ why, jobs }: NearMiss, { pool }: Guest): string {
  const [job] = jobs;
  switch (why) {
    case 'disabled':
      return `only in disabled job ${shortList(jobs.map(backupJobTitle), 2)}`;
    case 'other-node':
      return `job ${backupJobTitle(job)} includes it, but runs only on ${job.node}`;
    case 'excluded':
      return `excluded from job ${backupJobTitle(job)}`;
    case 'other-pool': {
      const selections = jobs.map((poolJob) => `job ${backupJobTitle(poolJob)} selects ${selectionText(poolJob)}`);
      // A guest whose pool the token can't see seems to have none.
      const membership = pool === undefined ? "isn't a member" : `is in pool ${pool}`;
      return `${shortList(selections, 2)}, but the guest ${membership}`;
    }
  }
}
