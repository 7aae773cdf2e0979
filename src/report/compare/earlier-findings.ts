/**
 * Lists the findings that the last report saved, each with when it was last seen (`seenAt`) and what it was found `despite`.
 *
 * `despite` names *restrictions*: unreadable data and missing privileges. One that didn't hide a finding then can't be hiding it
 * today. So a full storage that was found without Sys.Syslog can be called resolved without it, whereas any other restriction
 * leaves it "not checked".
 */

import { requirementText } from '../../api/requirement.ts';
import type { CarriedFinding, CurrentRun, OwedAllClear, SavedRun } from '../runs.ts';
import { announcedSeverity } from './announced.ts';
import { dropOutdatedThresholds } from './logged-backups.ts';
import { hadPrivilege, hiddenDataIds, optionalDataVisibility, visibilityOf } from './run-visibility.ts';

interface SavedLists {
  /** The findings of the last report's own run. */
  readonly found: readonly CarriedFinding[];
  /** Those that it kept from runs before it, mostly because it couldn't check them. */
  readonly carried: readonly CarriedFinding[];
  /** The alarms that had gone, but that it didn't call resolved yet. */
  readonly owed: readonly OwedAllClear[];
}

export function listEarlierFindings(before: SavedRun, now: CurrentRun): SavedLists {
  const newlyNeeded = listNewlyNeededPrivileges(before, now);
  const addNewlyNeeded = <F extends CarriedFinding>(old: F): F => ({ ...old, despite: [...old.despite, ...newlyNeeded] });
  return {
    found: dropOutdatedThresholds(listFoundBy(before), before, now).map(addNewlyNeeded),
    carried: before.carried.map(addNewlyNeeded),
    owed: (before.owedAllClears ?? []).map(addNewlyNeeded),
  };
}

/** Returns a run's own findings, each with that run's time and restrictions. */
function listFoundBy(run: SavedRun): readonly CarriedFinding[] {
  const mainData = visibilityOf(run);
  const optionalData = optionalDataVisibility(run);
  return run.findings.map((finding) => ({
    ...finding,
    // Go by what the reader has heard, so that a worsening that was held back still counts as a change.
    severity: announcedSeverity(finding) ?? finding.severity,
    seenAt: run.asOf,
    despite: [
      ...mainData.restrictionsOn(finding),
      ...optionalData.restrictionsOn(finding),
      ...hiddenDataIds(finding, run.hiddenOptionalData),
    ],
  }));
}

/**
 * Returns the privileges that are denied today, and that the earlier run neither had nor asked for. Say that a storage was added
 * today, and the token has no privilege on it. The token has lost nothing, so every earlier finding was found despite that.
 */
function listNewlyNeededPrivileges(before: SavedRun, now: CurrentRun): readonly string[] {
  const askedForBefore = new Set(before.missingPrivileges?.map(requirementText));
  const lackedInBothRuns = (now.missingPrivileges ?? []).filter((needs) => !hadPrivilege(before, needs));
  return lackedInBothRuns.map(requirementText).filter((privilege) => !askedForBefore.has(privilege));
}
