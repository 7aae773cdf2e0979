/** Completes a backup job's retention with what its backup server removes by itself. */

import { inSentence } from '../../answer/units.ts';
import { withTimeout } from '../../api/call.ts';
import { keepText } from '../../models/backup-server/retention.ts';
import { readPruning } from '../../models/backups/servers/read-pruning.ts';
import type { Call } from '../../pve/api/call.ts';
import { type BackupJob, targetStoragesOf } from '../../pve/backups/read-jobs.ts';
import { findJobsKeepingAll } from '../../pve/backups/retention.ts';
import type { StorageDefinition } from '../../pve/storage/read-storage.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';

/**
 * For example, "The backup server prunes pbs by a job of its own, which keeps 7 daily." If the server's jobs weren't read, a note
 * is needed only where a backup job seems to keep everything.
 */
export async function readPruningNotes(
  call: Call,
  jobs: readonly BackupJob[],
  definitions: readonly StorageDefinition[],
): Promise<readonly string[]> {
  const targetNames = new Set(jobs.filter(({ enabled }) => enabled).flatMap(targetStoragesOf));
  const targets = definitions.filter(({ storage, plugin }) => plugin === 'pbs' && targetNames.has(storage));
  const pruning = await withTimeout(call, LIMIT_MS.backupServerAside).wait(readPruning(call, targets));

  const notes = targets.flatMap(({ storage }) => {
    const rules = pruning?.get(storage)?.map(keepText) ?? [];
    return rules.map((rule) => `The backup server prunes ${storage} by a job of its own, which keeps ${rule}.`);
  });
  const unread = targets.map(({ storage }) => storage).filter((storage) => pruning?.has(storage) !== true);
  const seemUnpruned = unread.filter((storage) => findJobsKeepingAll(storage, jobs, definitions).length > 0);
  if (seemUnpruned.length === 0) return notes;
  return [...notes, `The backup server may prune ${inSentence(seemUnpruned)} by jobs of its own, which weren't read.`];
}
