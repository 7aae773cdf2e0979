/**
 * Decides whether the owner already knows why some data can't be read. If the request for pve1's disks times out, the result is:
 *
 *     none        if no finding accounts for it
 *     alarm       if the warning "Part of a node doesn't answer" is open for pve1
 *     explained   if the owner has accepted that warning
 *
 * A *gap* is a piece of data that one check had to do without: `gap.where` is the place, and `gap.kind` the error. A *blind spot*
 * holds the gaps of one category of data, such as `disks`, in one place.
 */

import type { Where } from '../../api/reading.ts';
import type { CheckFinding } from '../../findings/check.ts';
import { CHECK } from '../../findings/check-ids.ts';
import type { CurrentBlindSpot, LoggedBackups } from '../../findings/health-run.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import type { CheckGap } from '../engine/missing-data.ts';
import { explainsGap, type PlacedGap } from './gap-causes.ts';
import { type IdentifiedGap, vitalCategoryOf } from './spot-identity.ts';

type Explanation = CurrentBlindSpot['explanation'];

/** What the health check has found. `logged` says on which storages task logs stand in for the list of backups. */
export interface Verdict {
  readonly findings: readonly CheckFinding[];
  readonly accepted: readonly CheckFinding[];
  readonly checkGaps: readonly CheckGap[];
  readonly logged: LoggedBackups | undefined;
}

/** The checks that themselves report that something can't be read: part of a node, a storage, a backup server. */
const UNREADABLE_ALARMS: ReadonlySet<string> = new Set([CHECK.nodePartHangs, CHECK.storageNotAnswering, CHECK.pbsUnreadable]);

/** Finds the explanation of each distinct error in a blind spot, and returns the weakest: `none`, then `alarm`. */
export function weakestExplanation(spotGaps: readonly IdentifiedGap[], verdict: Verdict): Explanation {
  const byError = groupBy(spotGaps, ({ gap: { kind, where } }) => [kind, where.node, where.storage].join());
  const explanations = [...byError.values()].map(([{ gap, fault: category }]) => findExplanation(gap, category, verdict));
  if (explanations.includes('none')) return 'none';
  return explanations.includes('alarm') ? 'alarm' : 'explained';
}

function findExplanation(gap: PlacedGap, category: string, verdict: Verdict): Explanation {
  // The owner has switched the read off, or its node is known to be down.
  if (gap.cause === 'off' || gap.cause === 'down') return 'explained';
  // No finding explains a privilege that the cluster's token lacks: the data would be hidden anyway.
  if (gap.cause === 'denied') return 'none';
  // Time ran out before all backups or disks were read. The next report begins with those that are left.
  const isPostponed = gap.cause === 'late' && gap.nodes === undefined && (category === 'backups' || category === 'disks');
  if (isPostponed) return 'explained';
  if (category === 'backups' && isJudgedByLogs(gap.where, verdict.logged)) return 'explained';
  return explanationByFindings(gap, verdict);
}

function explanationByFindings(gap: PlacedGap, { findings, accepted }: Verdict): Explanation {
  // A finding accounts for the gap, and the owner has accepted it, or another cluster reports it.
  if (accepted.some((checkFinding) => explainsGap(checkFinding, gap))) return 'explained';
  const causes = findings.filter((checkFinding) => explainsGap(checkFinding, gap));
  if (causes.length === 0) return 'none';
  // A finding about a backup server, such as that it is off, fully explains the loss of its data, unless that is *vital*
  // (about disks, pools or backups).
  if (gap.where.server !== undefined && vitalCategoryOf(gap) === undefined) return 'explained';
  // "Storage not reachable" gives a cause, while "Part of a node doesn't answer" only repeats that the data is missing.
  const onlySayUnreadable = causes.every(({ check, severity }) => UNREADABLE_ALARMS.has(check.id) && severity !== 'info');
  return onlySayUnreadable ? 'alarm' : 'explained';
}

/** Whether task logs stand in for the storage's list of backups, and give a verdict on at least one guest. */
function isJudgedByLogs({ storage }: Where, logged: LoggedBackups | undefined): boolean {
  if (logged === undefined) return false;
  const isKnownOnlyFromLogs = logged.places.some((place) => place.storage === storage);
  return isKnownOnlyFromLogs && logged.guests.some(({ isByLogs, hasVerdict }) => isByLogs && hasVerdict);
}
