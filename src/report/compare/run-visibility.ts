/**
 * Says what one run of the health check could see, so that a report doesn't mistake missing data for a change. Say that pve2 was
 * offline, so that the check "Disk failing" read the disks of pve1 only:
 *
 * - If that was today's run, it `wouldFind` yesterday's failing disk on pve1, whose absence therefore means something. It
 *   wouldn't find the one on pve2.
 * - If that was yesterday's run, it `missed` pve2, so a failing disk that is found there today may not be new.
 *
 * A *gap* is the data that one check lacked, with the `nodes` concerned and the `reasons`. A check judges its *main data*. Its
 * *optional data* only names, grades or excuses its findings.
 */

import { holds } from '../../api/permissions.ts';
import { type Requirement, requirementText } from '../../api/requirement.ts';
import type { GapReason, IncompleteCheck, SavedFinding, WithheldData } from '../../findings/health-run.ts';
import type { CarriedFinding, SavedRun } from '../runs.ts';

export interface Visibility {
  ran(check: string): boolean;
  gapOf(check: string): IncompleteCheck | undefined;
  /** Returns what the finding's check couldn't read, and the privileges that the token lacked. */
  restrictionsOn(finding: SavedFinding): readonly string[];
  /**
   * Whether the check certainly didn't examine that node. False if in doubt, so that a finding counts as new rather than
   * old.
   */
  missed(check: string, node: string | undefined): boolean;
  /**
   * Whether the run would have the finding if it still applied. False if in doubt, so that it doesn't count as resolved.
   *
   * @param node where the finding's object is now
   */
  wouldFind(finding: CarriedFinding, node: string | undefined): boolean;
}

export function visibilityOf(run: SavedRun): Visibility {
  const checksRun = new Set(run.checksRun);
  const placesWithBackups = new Set(run.backups?.map(({ place }) => place));
  const gaps = new Map(run.mainDataGaps.map((gap) => [gap.check, gap]));
  const missingPrivileges = [...new Set(run.missingPrivileges?.map(requirementText))];
  const restrictionsByCheck = new Map(
    run.mainDataGaps.map(({ check, reasons }) => [check, [...reasons.map(identifyReason), ...missingPrivileges]]),
  );
  return {
    ran: (check) => checksRun.has(check),
    gapOf: (check) => gaps.get(check),
    restrictionsOn: ({ check }) => restrictionsByCheck.get(check) ?? missingPrivileges,
    missed(check, node) {
      if (!checksRun.has(check)) return true;
      const nodesWithGaps = gaps.get(check)?.nodes ?? [];
      return node !== undefined && nodesWithGaps.includes(node);
    },
    wouldFind(finding, node) {
      if (!checksRun.has(finding.check)) return false;
      // A backup server's namespace whose own mount has gone looks empty, without any error.
      const { within: namespace } = finding;
      const isInEmptyNamespace = namespace !== undefined && !placesWithBackups.has(namespace);
      if (isInEmptyNamespace) return false;
      const gap = gaps.get(finding.check);
      return gap === undefined || !mayHideFinding(gap, finding, node);
    },
  };
}

/**
 * Returns what identifies a reason from run to run: its id if the place of the missing data is known, and otherwise its words.
 */
function identifyReason({ isExact: isLocationKnown, id, words }: GapReason): string {
  return isLocationKnown ? id : words;
}

/** Whether the gap may be why the run lacks an earlier finding. A gap that names no nodes may be on any. */
function mayHideFinding(gap: IncompleteCheck, finding: CarriedFinding, currentNode: string | undefined): boolean {
  const isGapOnOtherNodes = currentNode !== undefined && gap.nodes.length > 0 && !gap.nodes.includes(currentNode);
  if (isGapOnOtherNodes) return false;
  // A guest can have moved to where the check has never looked.
  const hasMoved = finding.node !== undefined && currentNode !== finding.node;
  if (hasMoved) return true;
  // A gap that didn't hide the finding when it was last seen doesn't hide it now. If `nas` was already unreadable when `local`
  // was found to be full, then `nas` isn't why that finding has gone.
  const gapsWhenLastSeen = finding.despite;
  const isOldReason = ({ id, words }: GapReason): boolean => gapsWhenLastSeen.includes(id) || gapsWhenLastSeen.includes(words);
  // A gap left by the request budget, or by a time limit on no particular node, can cover other objects in each run. It is saved
  // without reasons, and can't count as the same one.
  const mayHaveShifted = gap.reasons.length === 0;
  return mayHaveShifted || !gap.reasons.every(isOldReason);
}

/** Like `visibilityOf`, for optional data. */
export function optionalDataVisibility(run: SavedRun): Visibility {
  const { optionalDataGaps = [] } = run;
  return visibilityOf({ ...run, mainDataGaps: optionalDataGaps });
}

/** Returns the ids of the optional data that the finding's check uses and the token isn't allowed to read. */
export function hiddenDataIds({ check }: SavedFinding, hiddenData: readonly WithheldData[] = []): readonly string[] {
  return hiddenData.filter(({ checks }) => checks.includes(check)).map(({ id }) => id);
}

/** Every run needs these privileges, so a run that wasn't denied one had it. */
const ALWAYS_NEEDED: ReadonlySet<string> = new Set(['Sys.Audit', 'VM.Audit', 'Datastore.Audit']);

/** Whether the token is known to have met the requirement in that run. One that it never met isn't lost. */
export function hadPrivilege({ permissions, missingPrivileges }: SavedRun, needs: Requirement): boolean {
  const { privilege, path } = needs;
  // An earlier release saved no denials, so nothing is known.
  if (missingPrivileges === undefined) return false;
  // It saved denials, but no list of permissions.
  if (permissions === undefined)
    return ALWAYS_NEEDED.has(privilege) && missingPrivileges.every((other) => other.privilege !== privilege);
  // The token was denied, whatever its list of permissions suggests. That list omits a path on which the token has no privilege,
  // so it doesn't show a NoAccess entry.
  if (missingPrivileges.some((other) => other.path === path && other.privilege === privilege)) return false;
  return permissionsMeet({ permissions }, needs);
}

/** Whether the run's list of permissions meets the requirement. Unlike `hadPrivilege`, this ignores what was actually denied. */
export function permissionsMeet(
  { permissions }: Pick<SavedRun, 'permissions'>,
  { privilege, or = [], and = [], path }: Requirement,
): boolean {
  const has = (name: string): boolean => permissions !== undefined && holds(permissions, name, path);
  return [privilege, ...or].some(has) && and.every(has);
}
