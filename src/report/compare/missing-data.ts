/**
 * Tests whether today's run lacks data without which it can't have found an earlier finding (`old`). A check judges its *main
 * data*. Its *optional data* only names a finding, sets its severity or excuses it. finding-status.ts has a case for each test.
 */

import { requirementText } from '../../api/requirement.ts';
import { objectKey } from '../../findings/health-run.ts';
import type { CarriedFinding } from '../runs.ts';
import { indexBackupLogs } from './logged-backups.ts';
import type { LostProtectionLookup } from './lost-protections.ts';
import type { PairedRuns } from './paired-runs.ts';
import { hiddenDataIds, optionalDataVisibility, visibilityOf } from './run-visibility.ts';

export function createMissingDataTests({ now, nodeOf, objectsWithFinding }: PairedRuns, lostProtectionsOf: LostProtectionLookup) {
  const mainData = visibilityOf(now);
  const optionalData = optionalDataVisibility(now);
  const deniedPrivileges = (now.missingPrivileges ?? []).map(requirementText);
  // If the token can't list a storage's backups, the logs of backup tasks stand in for the list.
  const backupLogs = indexBackupLogs(now.logged);
  return {
    lacksOptionalData: (old: CarriedFinding): boolean => !optionalData.wouldFind(old, nodeOf(old)),

    lacksMainData(old: CarriedFinding): boolean {
      // If logs decide about this guest's backups, the check's gaps about other guests don't matter.
      const isAboutGuestsBackups = old.vmid !== undefined && now.logged?.checksOfBackups.includes(old.check);
      if (isAboutGuestsBackups && backupLogs.isJudgedByLogs(old)) return false;
      return !mainData.wouldFind(old, nodeOf(old));
    },

    /** Whether logs decide the finding, and show no backup that is new enough to end it. */
    lacksNewerBackup(old: CarriedFinding): boolean {
      if (!backupLogs.isJudgedByLogs(old) || backupLogs.hasBackupAfterThreshold(old)) return false;
      // Once its job is off, no newer backup will come.
      if (lostProtectionsOf(old).length > 0) return false;
      // Some findings, such as a guest that is in no job, use backups only for their severity. They can go without a new backup.
      const usesBackupsOnlyForSeverity = now.logged?.checksGradedByBackups.includes(old.check);
      return !usesBackupsOnlyForSeverity || objectsWithFinding.has(objectKey(old));
    },

    /** Whether the token has lost any access since the finding was seen. Any loss counts, because the API hides data silently. */
    isTokenMoreRestricted(old: CarriedFinding): boolean {
      const restrictionsNow = [...deniedPrivileges, ...hiddenDataIds(old, now.hiddenOptionalData)];
      return restrictionsNow.some((restriction) => !old.despite.includes(restriction));
    },
  };
}
