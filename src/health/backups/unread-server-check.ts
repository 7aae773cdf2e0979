/**
 * Reports a backup server that can't be read, and adds what the cluster knows: which guests' backups to it are overdue. A server
 * that is switched on only for the night's backups is just a warning, until one of them is missed.
 */

import type { GuestCoverage } from '../../models/backups/coverage.ts';
import { type Identity, serversMatching } from '../../pbs/api/read-identity.ts';
import type { BackupJob } from '../../pve/backups/read-jobs.ts';
import type { ExpectedBackups } from '../backup-server/check.ts';
import { unreadServerCheck } from '../backup-server/unread-server.ts';
import { defineCheck } from '../engine/define-check.ts';
import { coverageByVmid, lacksBackup, OPTIONAL_COVERAGE_FACTS } from './judged-backups.ts';

export const unreadServerClusterCheck = defineCheck({
  ...unreadServerCheck,
  needs: ['unreadServers'],
  uses: [...OPTIONAL_COVERAGE_FACTS, 'failedRuns', 'clusterShare'],
  uncertainWithout: [],
  judge(facts, context) {
    function expectedBackupsOn(server: Identity): ExpectedBackups {
      const storages = (facts.definitions ?? [])
        .filter(({ enabled, backupServer }) => enabled && backupServer && serversMatching(backupServer, [server]).length > 0)
        .map(({ storage }) => storage);
      const failedJobs = (facts.failedRuns ?? []).map(({ job }) => job);
      const coverages = [...coverageByVmid(facts, context).values()];
      const overdue = coverages.filter((coverage) => isOverdue(coverage, storages, failedJobs));
      return { storages, overdue: overdue.map(({ guest }) => guest.vmid) };
    }
    // With several clusters, `shareOut` decides which of them shows the finding.
    const shareOut = facts.clusterShare?.shareOut;
    return unreadServerCheck.judge({ unread: facts.unreadServers, awaited: expectedBackupsOn, shareOut }, context) ?? [];
  },
});

/** Whether a job should have backed the guest up to one of these storages, and hasn't. */
function isOverdue(coverage: GuestCoverage, storages: string[], failedJobs: BackupJob[]): boolean {
  const { isRecent, targets = [] } = coverage;
  if (isRecent) return false;
  const jobs = targets.filter(({ storage }) => storages.includes(storage)).map(({ job }) => job);
  // While the cluster can't list the storage either, the state isn't late, and only a failed run shows that a backup is missing.
  return jobs.some((job) => lacksBackup(coverage) || failedJobs.includes(job));
}
