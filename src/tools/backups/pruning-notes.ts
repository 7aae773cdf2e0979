/** Completes a backup job's retention with what its backup server removes by itself. */

import { inSentence } from '../../answer/units.ts';
import { keepText } from '../../models/backup-server/retention.ts';
import { readPruning } from '../../models/backups/servers/read-pruning.ts';
import type { PruneJob } from '../../pbs/jobs/job.ts';
import type { Call } from '../../pve/api/call.ts';
import { type BackupJob, targetStoragesOf } from '../../pve/backups/read-jobs.ts';
import { findJobsKeepingAll } from '../../pve/backups/retention.ts';
import type { StorageDefinition } from '../../pve/storage/read-storage.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';

/**
 * Names the servers' prune jobs. If those weren't read, a note is needed only where a backup job seems to keep everything.
 */
export async function readPruningNotes(
  call: Call,
  jobs: readonly BackupJob[],
  definitions: readonly StorageDefinition[],
): Promise<readonly string[]> {
  const targetNames = new Set(jobs.filter(({ enabled }) => enabled).flatMap(targetStoragesOf));
  const targets = definitions.filter(({ storage, plugin }) => plugin === 'pbs' && targetNames.has(storage));
  const pruning = await readPruning(call, targets, LIMIT_MS.backupServerAside);

  const notes = [...pruning].flatMap(([storage, pruneJobs]) =>
    pruneJobs.length === 0 ? [] : describePruning(storage, pruneJobs),
  );
  const unread = targets.map(({ storage }) => storage).filter((storage) => !pruning.has(storage));
  const seemUnpruned = unread.filter((storage) => findJobsKeepingAll(storage, jobs, definitions).length > 0);
  if (seemUnpruned.length === 0) return notes;
  return [...notes, `The backup server may prune ${inSentence(seemUnpruned)} by jobs of its own, which weren't read.`];
}

/** For example, "The backup server prunes pbs too, whatever the retention here: its prune job keeps only 7 daily." */
function describePruning(storage: string, pruneJobs: readonly PruneJob[]): string {
  const rules = pruneJobs.map((job, index) => {
    if (index > 0) return `another only ${keepText(job)}`;
    return `${pruneJobs.length === 1 ? 'its' : 'one'} prune job keeps only ${keepText(job)}`;
  });
  return `The backup server prunes ${storage} too, whatever the retention here: ${rules.join('; ')}.`;
}
