import { runsByGuest } from '../../src/pve/backups/read-backup-log.ts';
import type { LastRuns } from '../../src/pve/backups/read-last-runs.ts';
import { survivedErrors } from '../../src/pve/tasks/survived-errors.ts';
import { backupOutcomes } from '../../src/pve/tasks/task-failure.ts';
import { task } from './health-facts.ts';

/** A successful backup on n1, an hour ago, with these lines in guest 100's part of its log. */
export function lastRunWith(...texts: readonly string[]): LastRuns {
  const lines = ['INFO: Starting Backup of VM 100 (qemu)', ...texts, 'INFO: Finished Backup of VM 100 (00:01:00)'].map(
    (text, at) => ({ n: at + 1, text }),
  );
  const found = { guests: backupOutcomes(lines), errors: survivedErrors(lines) };
  const log = { task: task('vzdump'), head: [], storage: 'store', isOutside: false, isWhole: true, ...found };
  return { logs: [log], byGuest: runsByGuest([log.task], [log]), unsearched: [] };
}
