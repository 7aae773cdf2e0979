/**
 * Suggests a smaller call if a health check ran out of time, and no later page will read the data either. Such data is *late*:
 *
 *     Next: check_health check=G20,F10 reads what time left out
 *
 * A *deep* check reads every guest. A *quick* one reads only as many as its budget of requests allows.
 */

import { shortId } from '../../findings/check.ts';
import type { Check } from '../../health/engine/define-check.ts';
import { type CheckGap, isLate } from '../../health/engine/missing-data.ts';
import { comparisonOf } from '../../health/run/comparing-checks.ts';
import type { Examination, HealthRequest } from '../../health/run/examine.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';
import { type CallArguments, suggestCall, type Words } from '../../util/words/phrase.ts';
import { checksForPage, type NextPage } from './continuation.ts';

/** If a quick check has more late checks than this, the suggested call names their areas instead of their ids. */
const MAX_NAMED_CHECKS = 6;

/** How the call was made: whether it is deep, and the node that it is limited to. */
type Scope = Pick<HealthRequest, 'deep' | 'nodeToQuery'>;

/** A check that lacked late data, and the nodes on which it did. */
type LateGap = Pick<CheckGap, 'check' | 'nodes'>;

/** Suggests calls for the late data that the next page won't read either. */
export function lateSteps(
  { verdict, facts }: Examination,
  requestedChecks: readonly Check[],
  scope: Scope = {},
  nextPage?: NextPage,
): readonly Words[] {
  const onNextPage = nextPage === undefined ? [] : checksForPage(nextPage.from, requestedChecks);
  // `stoppedAfter` is set if the backup servers weren't asked about every guest.
  const hasUnreadBackups = facts.backups.data?.server.stoppedAfter !== undefined;
  // Unread backups get a suggestion of their own below, so their checks are left out here.
  const lateGaps = verdict.checkGaps
    .filter((gap) => isLate(gap) && !onNextPage.some(({ id }) => id === gap.check.id))
    .filter(({ check }) => !hasUnreadBackups || check.area !== 'backups');
  const backupSteps = hasUnreadBackups ? [suggestCall('check_backup_coverage', "reads every guest's backups, page by page")] : [];
  const smallerCalls = narrowerScopes(lateGaps, requestedChecks, scope);
  return [...backupSteps, ...smallerCalls.map((args) => suggestCall('check_health', args, 'reads what time left out'))];
}

/**
 * Returns the arguments of the smaller calls that run the late checks, such as `check=D01 node=pve1`.
 *
 * Some checks compare all guests with each other, by their configurations (G20) or by their firewalls (F10). They can't be spread
 * over pages, so they finish only if the call reads little for each guest. After a deep check, each of these two kinds therefore
 * gets a call of its own.
 */
export function narrowerScopes(
  lateGaps: readonly LateGap[],
  requestedChecks: readonly Check[],
  scope: Scope,
): readonly CallArguments[] {
  const callFor = ({ check }: LateGap): string => (scope.deep ? (comparisonOf(check) ?? 'shared call') : 'shared call');
  const gapsByCall = groupBy(lateGaps, callFor);
  return [...gapsByCall.values()].map((gaps) => narrowerScope(gaps, requestedChecks, scope)).filter((args) => args !== undefined);
}

/** Returns undefined if no call is smaller than the one that was made. */
function narrowerScope(
  lateGaps: readonly LateGap[],
  requestedChecks: readonly Check[],
  { deep: wasDeep, nodeToQuery: queriedNode }: Scope,
): CallArguments | undefined {
  const ids = unique(lateGaps.map(({ check }) => shortId(check)));
  const areas = unique(lateGaps.map(({ check }) => check.area));
  // After a deep check, the ids are named however many they are: it would run out of time in the same areas again.
  const selection = wasDeep || ids.length <= MAX_NAMED_CHECKS ? { check: ids } : { area: areas, deep: true };
  const selectsFewerChecks = ids.length < requestedChecks.length;
  if (selectsFewerChecks) return { ...selection, node: queriedNode };
  // Every requested check was late, so only limiting the call to one node can make it smaller.
  const [lateNode] = lateGaps.flatMap(({ nodes = [] }) => nodes);
  const areAllAboutCluster = requestedChecks.every(({ about }) => about === 'cluster');
  const canLimitToNode = queriedNode === undefined && lateNode !== undefined && !areAllAboutCluster;
  return canLimitToNode ? { ...selection, node: lateNode } : undefined;
}
