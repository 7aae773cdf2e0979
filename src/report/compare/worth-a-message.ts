/**
 * Says whether the changes since the last report are worth a message, and whether they are bad news. A new warning is both. A
 * resolved warning is only worth a message. A new info is normally neither.
 *
 * An *alarm* is a warning or a critical finding. A change's `was` is the finding's earlier severity, if that was another.
 */

import { isAlarm } from '../../findings/severity.ts';
import { type FindingChange, isNewOrWorseAlarm, NO_NEWS } from './classify-changes.ts';
import type { Comparison } from './compare-findings.ts';
import { hasLostVisibility } from './compare-visibility.ts';

/** Whether a storage or node has just become unavailable, and isn't so regularly. That is news once, even as an info. */
export function isNewAbsence({ kind, finding }: Pick<FindingChange, 'finding'> & Partial<FindingChange>): boolean {
  return (kind === 'new' || kind === 'first_seen') && finding.isUnexpectedAbsence === true;
}

/** Whether the changes are worth a message. Info findings come and go, so they are listed only beside something else. */
export function hasChanged(comparison: Comparison): boolean {
  const { changes, unexplained, acceptedInAdvance } = comparison;
  // Data that is back counts only if no finding, such as "Node offline", explained its loss.
  return (
    hasLostData(comparison) || unexplained.seenAgain.length > 0 || acceptedInAdvance.length > 0 || changes.some(isWorthAMessage)
  );
}

/** Whether less can be read than before, or backups have vanished. */
function hasLostData(comparison: Comparison): boolean {
  return hasLostVisibility(comparison) || comparison.lostBackups.length > 0 || comparison.storagesNoLongerListed.length > 0;
}

function isWorthAMessage({ kind, finding, was }: FindingChange): boolean {
  if (kind === 'accepted' || isNewAbsence({ kind, finding })) return true;
  if (NO_NEWS.includes(kind)) return false;
  const hasSeverityChanged = was !== undefined;
  return isAlarm(finding) || hasSeverityChanged;
}

/** Whether there is a new or worse alarm, or less can be seen. After an upgrade, a warning counts only if it is certainly new. */
export function hasWorsened(comparison: Comparison): boolean {
  if (hasLostData(comparison)) return true;
  if (comparison.changes.some(isNewAbsence)) return true;
  const alarms = comparison.changes.filter(isNewOrWorseAlarm);
  return alarms.some(({ kind, finding }) => finding.severity === 'critical' || kind === 'new' || comparison.isSameRelease);
}

/**
 * Whether some of the bad news may be over within minutes, so that the report should read the cluster again before it is
 * sent.
 */
export function needsRecheck({ changes, newlyUnanswered, noLongerVisible, unexplained }: Comparison): boolean {
  const alarms = changes.filter((change) => isNewOrWorseAlarm(change) || isNewAbsence(change));
  // Repairs are rechecked too, because one that fails in the meantime belongs in this report.
  const underRepair = changes.filter(({ kind, finding }) => kind === 'held_back' && finding.isBeingFixed === true);
  // A problem that was a warning already has lasted since the last report, so it won't pass in minutes.
  const mayEndSoon = ({ finding, was }: FindingChange): boolean => finding.recheckBeforeAlert === true && was !== 'warning';
  if ([...alarms, ...underRepair].some(mayEndSoon)) return true;
  // Read again if a node has stopped answering, or if a place has become unreadable and no finding explains some of the loss.
  const hasUnexplainedGap = unexplained.places.length > 0 || unexplained.checks.length > 0;
  return newlyUnanswered.length > 0 || (noLongerVisible.length > 0 && hasUnexplainedGap);
}
