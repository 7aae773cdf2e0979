/** Words the unexpected gaps of a health check for its headline: the data that is normally there, but couldn't be read. */

import { counted, inSentence } from '../../answer/units.ts';
import { dataOn, hiddenSentences, namesOrCount, placeName, unreadSentence } from '../../answer/unread-words.ts';
import { nodesLostTo, type Outage } from '../../api/outage.ts';
import type { Gaps } from '../../api/reading.ts';
import { bySeverity } from '../../findings/priority.ts';
import { type CheckGap, hasFailed, isUnexpectedGap } from '../../health/engine/missing-data.ts';
import { hidesProblem } from '../../health/run/check-gaps.ts';
import { INVENTORY, missingDataNames } from '../../health/run/data-names.ts';
import type { HealthVerdict } from '../../health/run/judge.ts';
import { NO_PRIVILEGES } from '../../pve/api/outages.ts';
import { pve } from '../../pve/api/product.ts';
import { unique } from '../../util/collections/unique.ts';

const MAX_NAMED = 2;
const STORAGE_UNAVAILABLE = 'PVE-S01';
export const NODE_OFFLINE = 'PVE-Q02';

export interface Outcome {
  readonly verdict: HealthVerdict;
  readonly outages: readonly Outage[];
  /** What is missing besides the data of single checks. */
  readonly gaps: Gaps;
  /** The name that the cluster gives itself. */
  readonly cluster: string | undefined;
}

interface GapSummary {
  readonly sentence?: string | undefined;
  /** True if something that normally answers didn't. */
  readonly isFailure?: boolean;
}

/**
 * Returns one sentence for all unexpected gaps that no outage explains. The answer's labelled lines, such as `Problem` and
 * `Hidden`, have the details.
 *
 * @param hasEssentialGaps true if the call named its checks, or none could run
 */
export function summariseUnexpectedGaps({ verdict, outages, gaps }: Outcome, hasEssentialGaps = false): GapSummary {
  if (outages.includes(NO_PRIVILEGES)) return {};
  const lostNodes = nodesLostTo(outages);
  const isCoveredByOutage = ({ broken, nodes }: CheckGap): boolean =>
    broken !== undefined || nodes?.every((node) => lostNodes.has(node)) === true;
  const unexpectedGaps = verdict.checkGaps.filter(
    (gap) => hidesProblem(gap) && isUnexpectedGap(gap, hasEssentialGaps) && !isCoveredByOutage(gap),
  );
  const hiddenData = [...gaps.hidden, ...unexpectedGaps.flatMap(({ needs, what }) => (needs && what ? { ...needs, what } : []))];
  // Only the first few are named, so data that is missing altogether leads.
  const unreadGaps = unexpectedGaps
    .filter(({ needs }) => needs === undefined)
    .sort((a, b) => Number(b.isUnread) - Number(a.isUnread) || bySeverity(a.check, b.check));
  if (unreadGaps.length === 0) return { sentence: hiddenSentences(hiddenData, pve)[0] };
  const excusedStorages = findExcusedStorages(verdict);
  const isOfExcusedStorage = ({ places }: CheckGap): boolean =>
    places?.every(({ storage }) => excusedStorages.has(storage)) === true;
  const isFailure = unreadGaps.some((gap) => gap.isDown || gap.isLate || (hasFailed(gap) && !isOfExcusedStorage(gap)));
  const tokenRemark = hiddenData.length > 0 ? ", and this token's view is limited" : '';
  return { sentence: describeUnreadData(unreadGaps, isFailure, verdict) + tokenRemark, isFailure };
}

function describeUnreadData(unreadGaps: readonly CheckGap[], isFailure: boolean, { findings }: HealthVerdict): string {
  const [reason, secondReason] = unique(unreadGaps.map(({ why }) => String(why)));
  const isOneNodeDown = secondReason === undefined && unreadGaps.every(({ isDown }) => isDown);
  if (isOneNodeDown && findings.every(({ check }) => check.id !== NODE_OFFLINE)) return `${reason}, so it couldn't be checked`;
  const lateGaps = unreadGaps.filter(({ isLate }) => isLate).map((gap) => ({ ...gap, isUnread: true }));
  if (lateGaps.length === unreadGaps.length) return unreadSentence(nameUnreadData(lateGaps), 'late');
  if (lateGaps.length > 0) return unreadSentence(nameUnreadData(unreadGaps), 'failed and late');
  return unreadSentence(nameUnreadData(unreadGaps), isFailure ? 'failed' : 'skipped');
}

/**
 * Returns the storages whose silence is no failure: they are known to be offline at times, or the administrator has accepted
 * it.
 */
function findExcusedStorages({ findings, accepted }: HealthVerdict): ReadonlySet<string | undefined> {
  const excusedFindings = [...findings.filter(({ severity }) => severity === 'info'), ...accepted];
  return new Set(
    excusedFindings.filter(({ check }) => check.id === STORAGE_UNAVAILABLE).flatMap(({ finding }) => finding.on.storage ?? []),
  );
}

function nameUnreadData(gaps: readonly CheckGap[]): string {
  const listNames = (names: readonly string[]): string => inSentence(unique(names), 'and', MAX_NAMED) || INVENTORY;
  // A node, guest or storage that wasn't read lacks every kind of data, so it is named instead of those kinds.
  const downNodeGaps = gaps.filter(({ isDown }) => isDown);
  const places = [
    ...(downNodeGaps.length === 0 ? [] : [nameNodes(downNodeGaps)]),
    ...nameMissingData(gaps.filter(({ guests }) => guests !== undefined)),
    ...gaps.flatMap(({ problem }) => placeName({ storage: problem?.where.storage }) ?? []),
  ];
  const otherGaps = gaps.filter(({ isDown, problem }) => !isDown && problem === undefined);
  if (places.length > 0 || otherGaps.some(({ nodes }) => nodes === undefined))
    return listNames([...places, ...nameMissingData(otherGaps)]);
  return dataOn(listNames(otherGaps.flatMap(({ what }) => what ?? [])), nameNodes(otherGaps));
}

function nameNodes(gaps: readonly CheckGap[]): string {
  return namesOrCount(unique(gaps.flatMap(({ nodes = [] }) => nodes)).toSorted(), 'node');
}

/** Names the kinds of missing data. Gaps that count guests are merged into one: `details of 12 guests`. */
export function nameMissingData(gaps: readonly CheckGap[]): readonly string[] {
  const guests = gaps.reduce((largest, { guests = 0 }) => Math.max(largest, guests), 0);
  const details = guests === 0 ? [] : [`details of ${counted(guests, 'guest')}`];
  return [...details, ...missingDataNames(gaps.filter(({ guests }) => guests === undefined))];
}
