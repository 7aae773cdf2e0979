/** Chooses which of a health check's gaps its first line names. */

import { counted, inSentence } from '../../answer/units.ts';
import { dataOn, few, hiddenSentences, placeName, unreadSentence } from '../../answer/unread-words.ts';
import { nodesLostTo, type Outage } from '../../api/outage.ts';
import type { Gaps } from '../../api/reading.ts';
import { bySeverity } from '../../findings/priority.ts';
import { type CheckGap, hasFailed, isUnexpectedGap } from '../../health/engine/missing-data.ts';
import { hidesProblem } from '../../health/run/check-gaps.ts';
import { INVENTORY, missingData } from '../../health/run/data-names.ts';
import type { HealthVerdict } from '../../health/run/judge.ts';
import { NO_PRIVILEGES } from '../../pve/api/outages.ts';
import { pve } from '../../pve/api/product.ts';
import { unique } from '../../util/collections/unique.ts';

const MAX_NAMED = 2;
const STORAGE_AWAY = 'PVE-S01';
export const NODE_OFFLINE = 'PVE-Q02';

export interface Outcome {
  readonly verdict: HealthVerdict;
  readonly outages: readonly Outage[];
  /** What is missing besides the data of single checks. */
  readonly gaps: Gaps;
  /** The name that the cluster gives itself. */
  readonly cluster: string | undefined;
}

interface News {
  readonly sentence?: string | undefined;
  /** True if something that normally answers didn't. */
  readonly isFailure?: boolean;
}

/**
 * One sentence for all the news, apart from what the outages stand for. The labelled lines have the details.
 *
 * @param isAsked true if the call named its checks
 */
export function newsOf({ verdict, outages, gaps }: Outcome, isAsked = false): News {
  if (outages.includes(NO_PRIVILEGES)) return {};
  const lost = nodesLostTo(outages);
  const isTold = ({ broken, nodes }: CheckGap): boolean =>
    broken !== undefined || nodes?.every((node) => lost.has(node)) === true;
  const news = verdict.checkGaps.filter((gap) => hidesProblem(gap) && isUnexpectedGap(gap, isAsked) && !isTold(gap));
  const denied = [...gaps.hidden, ...news.flatMap(({ needs, what }) => (needs && what ? { ...needs, what } : []))];
  // Only the first few are named, so data that is missing altogether leads.
  const unread = news
    .filter(({ needs }) => needs === undefined)
    .sort((a, b) => Number(b.isUnread) - Number(a.isUnread) || bySeverity(a.check, b.check));
  if (unread.length === 0) return { sentence: hiddenSentences(denied, pve)[0] };
  const absent = absentStorages(verdict);
  const isExpected = ({ places }: CheckGap): boolean => places?.every(({ storage }) => absent.has(storage)) === true;
  const isFailure = unread.some((gap) => gap.isDown || gap.isLate || (hasFailed(gap) && !isExpected(gap)));
  const limited = denied.length > 0 ? ", and this token's view is limited" : '';
  return { sentence: sentenceAbout(unread, isFailure, verdict) + limited, isFailure };
}

function sentenceAbout(unread: readonly CheckGap[], isFailure: boolean, { findings }: HealthVerdict): string {
  const [state, another] = unique(unread.map(({ why }) => String(why)));
  const isOneNode = another === undefined && unread.every(({ isDown }) => isDown);
  if (isOneNode && findings.every(({ check }) => check.id !== NODE_OFFLINE)) return `${state}, so it couldn't be checked`;
  const late = unread.filter(({ isLate }) => isLate).map((gap) => ({ ...gap, isUnread: true }));
  if (late.length === unread.length) return unreadSentence(dataOf(late), 'late');
  if (late.length > 0) return unreadSentence(dataOf(unread), 'failed and late');
  return unreadSentence(dataOf(unread), isFailure ? 'failed' : 'skipped');
}

/** Storages that are known to be away at times, or that the administrator knows about. They don't normally answer. */
function absentStorages({ findings, accepted }: HealthVerdict): ReadonlySet<string | undefined> {
  const known = [...findings.filter(({ severity }) => severity === 'info'), ...accepted];
  return new Set(known.filter(({ check }) => check.id === STORAGE_AWAY).flatMap(({ finding }) => finding.on.storage ?? []));
}

function dataOf(gaps: readonly CheckGap[]): string {
  const listed = (names: readonly string[]): string => inSentence(unique(names), 'and', MAX_NAMED) || INVENTORY;
  // All kinds of data are missing from a node, guest or storage that wasn't read, so it stands for them.
  const down = gaps.filter(({ isDown }) => isDown);
  const places = [
    ...(down.length === 0 ? [] : [nodesOf(down)]),
    ...namesOf(gaps.filter(({ guests }) => guests !== undefined)),
    ...gaps.flatMap(({ problem }) => placeName({ storage: problem?.where.storage }) ?? []),
  ];
  const rest = gaps.filter(({ isDown, problem }) => !isDown && problem === undefined);
  if (places.length > 0 || rest.some(({ nodes }) => nodes === undefined)) return listed([...places, ...namesOf(rest)]);
  return dataOn(listed(rest.flatMap(({ what }) => what ?? [])), nodesOf(rest));
}

function nodesOf(gaps: readonly CheckGap[]): string {
  return few(unique(gaps.flatMap(({ nodes = [] }) => nodes)).toSorted(), 'node');
}

export function namesOf(gaps: readonly CheckGap[]): readonly string[] {
  const guests = gaps.reduce((largest, { guests = 0 }) => Math.max(largest, guests), 0);
  const details = guests === 0 ? [] : [`details of ${counted(guests, 'guest')}`];
  return [...details, ...missingData(gaps.filter(({ guests }) => guests === undefined))];
}
