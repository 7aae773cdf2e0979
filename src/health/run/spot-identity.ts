/**
 * Decides which missing data could hide an *alarm* (a warning or a critical finding), and names the *blind spot* that it belongs
 * to. A scheduled report follows each blind spot from day to day:
 *
 *     what happened                         blind spot
 *     the disks of pve1 time out            disks on pve1
 *     pve1 doesn't respond at all           node pve1
 *     the disks are hidden from the token   disks without Sys.Audit
 *     a guest's agent doesn't answer        none
 *
 * A *gap* is a piece of data that one check had to do without: `gap.what` names the data, `gap.where` the place, and `gap.kind`
 * the error. *Vital* data is that of disks, pools and backups.
 */

import { dataOn } from '../../answer/unread-words.ts';
import { isExpectedGap } from '../../api/expected-gaps.ts';
import type { Where } from '../../api/reading.ts';
import { CLUSTER, type FindingTarget, onNode, onStorage } from '../../findings/finding.ts';
import { WHOLE_NODE } from '../../findings/health-run.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import type { FactName, HealthFacts } from '../all-facts.ts';
import { findingName } from '../backup-server/check.ts';
import { type CheckGap, hasFailed, refusedPrivilegeOf, standingOf } from '../engine/missing-data.ts';
import { INVENTORY } from './data-names.ts';
import { isGapIn, type PlacedGap, splitByPlace } from './gap-causes.ts';

/** The vital categories of data, with their facts. Other data is grouped by the area of the first check that lacks it. */
const VITAL_FACTS: Readonly<Record<string, readonly FactName[]>> = {
  disks: ['disks', 'smart'],
  pools: ['zfsPools', 'thinPools', 'volumeGroups'],
  backups: ['backups', 'backupDetails', 'serverBackups', 'serverDatastores', 'serverSnapshots'],
};

export interface SpotIdentity {
  readonly on: FindingTarget;
  /** The category of data (`disks`, `other-ha`), a missing privilege or `WHOLE_NODE`. It is saved, so it must stay stable. */
  readonly fault: string;
  /** For example `disks on pve1`. */
  readonly title: string;
}

export type IdentifiedGap = SpotIdentity & { readonly gap: PlacedGap };

/** Returns the gaps that can hide an alarm, each with the blind spot that it belongs to. Vital data comes first. */
export function identifyGaps(checkGaps: readonly CheckGap[], facts: HealthFacts): readonly IdentifiedGap[] {
  const isVital = (gap: CheckGap): boolean => vitalCategoryOf(gap) !== undefined;
  const vitalFirst = checkGaps.filter(canHideAlarm).sort((a, b) => Number(isVital(b)) - Number(isVital(a)));
  const silentNodes = new Set(vitalFirst.flatMap(splitByPlace).flatMap((gap) => findSilentNode(gap) ?? []));
  return [...groupBy(vitalFirst, ({ what }) => what).values()].flatMap((gapsInSameData) => {
    // Checks of several areas can lack the same data. It is filed under the first one's area, so that it makes only one spot.
    const { area } = gapsInSameData[0].check;
    return gapsInSameData.flatMap(splitByPlace).map((gap) => ({ gap, ...identifySpot(gap, area, facts, silentNodes) }));
  });
}

export function vitalCategoryOf(gap: CheckGap): string | undefined {
  return Object.keys(VITAL_FACTS).find((category) => VITAL_FACTS[category]?.some((fact) => isGapIn(fact, gap)));
}

/** Whether the gap counts towards a blind spot. A gap in a check that gives only infos doesn't. */
function canHideAlarm(gap: CheckGap): boolean {
  if (gap.check.severity === 'info') return false;
  // Data that was skipped on purpose counts only if the settings switched it off.
  if (standingOf(gap) !== 'wanted') return gap.cause === 'off';
  const missingPrivilege = refusedPrivilegeOf(gap);
  // A missing privilege counts, unless the recommended token lacks it too or this token is limited to some guests on purpose.
  if (missingPrivilege !== undefined) return !isExpectedGap({ needs: missingPrivilege });
  // Data from guest agents doesn't count: whether an agent answers is up to its guest.
  if (isGapIn('agents', gap) || isGapIn('fileSystems', gap)) return false;
  if (gap.kind === 'not-found') return !canExpire(gap);
  // The read failed or was refused, or its node is down.
  return hasFailed(gap) || gap.kind === 'forbidden' || gap.cause === 'down';
}

/**
 * Whether "not found" may only mean that the data has expired, as logs and histories do. It can't mean that for a node's lists
 * of disks and pools, or for a storage's list of backups.
 */
function canExpire(gap: CheckGap): boolean {
  const category = vitalCategoryOf(gap);
  const isOnStorage = gap.places?.some(({ storage }) => storage !== undefined) === true;
  if (category === 'backups') return !isOnStorage;
  return category === undefined;
}

/** Names the blind spot that a gap belongs to. Its title is like `disks without Sys.Audit`, `node pve1` or `disks on pve1`. */
function identifySpot(gap: PlacedGap, area: string, facts: HealthFacts, silentNodes: ReadonlySet<string>): SpotIdentity {
  const vitalCategory = vitalCategoryOf(gap);
  const dataName = vitalCategory ?? gap.what ?? INVENTORY;

  // A privilege is missing. All that it hides makes one spot, either on the cluster or on the backup servers as a whole.
  const privilege = refusedPrivilegeOf(gap)?.privilege;
  if (privilege !== undefined) {
    const on = gap.cause === 'server-denied' ? { name: 'backup server' } : CLUSTER;
    return { on, fault: privilege, title: `${dataName} without ${privilege}` };
  }

  // A whole node doesn't respond. That makes one spot for all kinds of data, also for those that fail in another way.
  const silentNode = findSilentNode(gap) ?? [...silentNodes].find((node) => node === gap.where.node);
  if (silentNode !== undefined) return { on: onNode(silentNode), fault: WHOLE_NODE, title: `node ${silentNode}` };

  const fault = vitalCategory ?? `other-${area}`;
  const on = findPlace(gap.where, facts, { isVital: vitalCategory !== undefined });
  return on === undefined ? { on: CLUSTER, fault, title: dataName } : { on, fault, title: dataOn(dataName, on.name) };
}

/** Returns the node whose failure to respond caused the gap, if any. */
function findSilentNode({ cause, kind, where, outage }: PlacedGap): string | undefined {
  return cause === 'down' || kind === 'node-unreachable' ? where.node : outage?.node;
}

/** Returns the backup server, storage or node that a blind spot is on. Only vital data is told apart by storage. */
function findPlace(where: Where, { storages }: HealthFacts, { isVital }: { isVital: boolean }): FindingTarget | undefined {
  const { node, storage, server, datastore } = where;
  if (server !== undefined) return { name: findingName(server, datastore ?? ''), server };
  if (storage !== undefined && isVital) {
    // A shared storage is named without its node, because it can be read through another node tomorrow.
    const isShared = storages.data?.some((candidate) => candidate.storage === storage && candidate.shared);
    return onStorage(storage, isShared ? undefined : node);
  }
  return node === undefined ? undefined : onNode(node);
}
