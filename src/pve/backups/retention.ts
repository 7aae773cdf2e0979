import type { StorageDefinition } from '../storage/read-storage.ts';
import { type BackupJob, enabledJobsOn } from './read-jobs.ts';

/** The retention that applies to a job's backups on a storage: its own, or else the storage's. */
export function retentionOf(job: BackupJob, storage: string, definitions: readonly StorageDefinition[]): string | undefined {
  return job.retention ?? definitions.find((d) => d.storage === storage)?.retention;
}

/** Whether nothing is ever pruned. The dialog for adding a storage sets `keep-all=1`, and a count of 0 sets no limit. */
export function keepsAll(retention: string | undefined): boolean {
  return !/keep-(?!all)\w+=[1-9]/.test(retention ?? '');
}

/** Returns the enabled jobs that back up to a storage, and never remove a backup there. */
export function findJobsKeepingAll(
  storage: string,
  jobs: readonly BackupJob[],
  definitions: readonly StorageDefinition[],
): readonly BackupJob[] {
  return enabledJobsOn(storage, jobs).filter((job) => keepsAll(retentionOf(job, storage, definitions)));
}
