/** Completes a backup job's retention with what its backup server removes by itself. */

import { type Reading, withGaps } from '../../api/reading.ts';
import { keepText } from '../../models/backup-server/retention.ts';
import { readPruning } from '../../models/backups/servers/read-pruning.ts';
import type { Call } from '../../pve/api/call.ts';
import { type BackupJob, targetStoragesOf } from '../../pve/backups/read-jobs.ts';
import { findJobsKeepingAll } from '../../pve/backups/retention.ts';
import type { StorageDefinition } from '../../pve/storage/read-storage.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';

/** Says for each storage on a backup server what its prune jobs keep, or `unknown` if a backup job seems to keep everything. */
export async function readServerRetention(
  call: Call,
  jobs: readonly BackupJob[],
  definitions: readonly StorageDefinition[],
): Promise<Reading<ReadonlyMap<string, string>>> {
  const targetNames = new Set(jobs.filter(({ enabled }) => enabled).flatMap(targetStoragesOf));
  const targets = definitions.filter(({ storage, plugin }) => plugin === 'pbs' && targetNames.has(storage));
  const { data: pruning, ...gaps } = await readPruning(call, targets, LIMIT_MS.backupServerAside);

  const rules = targets.flatMap(({ storage }): [string, string][] => {
    const pruneJobs = pruning.get(storage);
    if (pruneJobs === undefined) return findJobsKeepingAll(storage, jobs, definitions).length > 0 ? [[storage, 'unknown']] : [];
    return pruneJobs.length === 0 ? [] : [[storage, pruneJobs.map((job) => keepText(job)).join('; ')]];
  });
  return withGaps(new Map(rules), gaps);
}
