/**
 * A report leaves out the backup server's findings that cluster-share.ts gives to other clusters. But it may have announced one
 * before, as while that cluster was down, or before it was configured. It then keeps that alarm until it ends.
 *
 * A server that can't be read hides its sync jobs, so only the earlier report shows that it concerns this cluster too.
 */

import { CHECK } from '../../findings/check-ids.ts';
import type { BackupCount, CurrentFinding, SavedFinding } from '../../findings/health-run.ts';
import type { CurrentRun, SavedRun } from '../runs.ts';
import { wasAnnouncedAsAlarm } from './announced.ts';
import { faultKey } from './finding-kinds.ts';

interface Handover {
  /** The earlier run, without what it had of today's findings of other clusters and never announced. */
  readonly before: SavedRun | undefined;
  /** Today's findings of other clusters that this report has announced, or must. */
  readonly kept: readonly CurrentFinding[];
}

export function keepAnnouncedAlarms(before: SavedRun | undefined, { ofOtherClusters = [] }: CurrentRun): Handover {
  if (before === undefined || ofOtherClusters.length === 0) return { before, kept: [] };
  const earlier = [...before.findings, ...before.carried, ...(before.owedAllClears ?? [])];
  const announcedKeys = new Set(earlier.filter(wasAnnouncedAsAlarm).map(faultKey));
  const isKept = (finding: CurrentFinding): boolean => announcedKeys.has(faultKey(finding)) || hidesOwnCopies(finding, before);
  const kept = ofOtherClusters.filter(isKept);

  // The others are forgotten in silence, or they would count as resolved.
  const forgottenKeys = new Set(ofOtherClusters.filter((finding) => !isKept(finding)).map(faultKey));
  const isRemembered = (old: SavedFinding): boolean => !forgottenKeys.has(faultKey(old));
  return {
    before: { ...before, findings: before.findings.filter(isRemembered), carried: before.carried.filter(isRemembered) },
    kept: kept.map((finding) => ({ ...finding, isRemembered: finding.accepted !== true })),
  };
}

/** Whether the finding is about an unreadable server that, in the earlier report, had second copies of this cluster's backups. */
function hidesOwnCopies({ check, on: server }: CurrentFinding, { backups = [] }: SavedRun): boolean {
  if (check !== CHECK.pbsUnreadable) return false;
  const isOnServer = ({ place }: BackupCount): boolean => place.startsWith(`${server} `);
  const ownersElsewhere = new Set(backups.filter((each) => !isOnServer(each)).map(({ owner }) => owner));
  return backups.some((each) => isOnServer(each) && ownersElsewhere.has(each.owner));
}
