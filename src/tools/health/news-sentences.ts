/** Words what a health check couldn't see, for its first line. */

import { few, hiddenSentences } from '../../answer/news-first.ts';
import { counted, inSentence } from '../../answer/units.ts';
import { nodesLostTo, type Outage } from '../../api/outage.ts';
import type { Gaps } from '../../api/reading.ts';
import { bySeverity } from '../../findings/priority.ts';
import { hasFailed, isNews, type Unchecked } from '../../health/engine/missing-data.ts';
import { missingData } from '../../health/run/data-names.ts';
import type { HealthVerdict } from '../../health/run/judge.ts';
import { hidesProblem } from '../../health/run/unchecked.ts';
import { NO_PRIVILEGES } from '../../pve/api/outages.ts';
import { groupBy } from '../../util/collections/group-by.ts';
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
  /** What normally answers, and didn't. */
  readonly failures: readonly string[];
  readonly others: readonly string[];
}

/**
 * Leaves out what the outages stand for.
 *
 * @param isAsked true if the call named its checks
 */
export function newsOf({ verdict, outages, gaps }: Outcome, isAsked = false): News {
  if (outages.includes(NO_PRIVILEGES)) return { failures: [], others: [] };
  const lost = nodesLostTo(outages);
  const isTold = ({ broken, nodes }: Unchecked): boolean =>
    broken !== undefined || nodes?.every((node) => lost.has(node)) === true;
  const news = verdict.unchecked.filter((gap) => hidesProblem(gap) && isNews(gap, isAsked) && !isTold(gap));
  const absent = absentStorages(verdict);
  const kinds = groupBy(
    news.toSorted((a, b) => bySeverity(a.check, b.check)),
    (gap) => kindOf(gap, absent),
  );
  const worded = (kind: Kind, sentence: (those: readonly Unchecked[]) => string): readonly string[] => {
    const those = kinds.get(kind);
    return those === undefined ? [] : [sentence(those)];
  };
  const denied = (kinds.get('denied') ?? []).flatMap(({ needs, what }) => (needs && what ? { ...needs, what } : []));
  return {
    failures: [
      ...worded('down', (those) => downText(those, verdict)),
      ...worded('failed', (those) => `Couldn't read ${dataOf(those)}`),
      ...worded('late', (those) => `Time ran out while reading ${dataOf(those.map((gap) => ({ ...gap, isUnread: true })))}`),
    ],
    others: [...hiddenSentences([...gaps.hidden, ...denied]), ...worded('other', (those) => `Couldn't check ${dataOf(those)}`)],
  };
}

type Kind = 'down' | 'denied' | 'late' | 'failed' | 'other';

function kindOf(gap: Unchecked, absent: ReadonlySet<string | undefined>): Kind {
  if (gap.isDown) return 'down';
  if (gap.needs !== undefined) return 'denied';
  if (gap.isLate) return 'late';
  const isExpected = gap.places?.every(({ storage }) => absent.has(storage)) === true;
  return hasFailed(gap) && !isExpected ? 'failed' : 'other';
}

/** Storages that are known to be away at times, or that the administrator knows about. They don't normally answer. */
function absentStorages({ findings, accepted }: HealthVerdict): ReadonlySet<string | undefined> {
  const known = [...findings.filter(({ severity }) => severity === 'info'), ...accepted];
  return new Set(known.filter(({ check }) => check.id === STORAGE_AWAY).flatMap(({ finding }) => finding.on.storage ?? []));
}

function downText(down: readonly Unchecked[], { findings }: HealthVerdict): string {
  const [state, another] = unique(down.map(({ why }) => String(why)));
  const isFinding = findings.some(({ check }) => check.id === NODE_OFFLINE);
  if (isFinding) return `Couldn't check ${nodesOf(down)}`;
  return another === undefined ? `${state}, so it couldn't be checked` : `No answer from ${nodesOf(down)}`;
}

function dataOf(gaps: readonly Unchecked[]): string {
  const listed = (names: readonly string[]): string => inSentence(names, 'and', MAX_NAMED) || 'some data';
  const isOnStorage = ({ problem }: Unchecked): boolean => problem !== undefined;
  if (gaps.every((gap) => gap.nodes !== undefined && !isOnStorage(gap)))
    return `${listed(unique(gaps.flatMap(({ what }) => what ?? [])))} from ${nodesOf(gaps)}`;
  // All kinds of data are missing from a storage that can't be read, so it stands for them.
  const storages = unique(gaps.flatMap(({ problem }) => (problem === undefined ? [] : `storage ${problem.where.storage}`)));
  return listed([...storages, ...namesOf(gaps.filter((gap) => !isOnStorage(gap)))]);
}

function nodesOf(gaps: readonly Unchecked[]): string {
  return few(unique(gaps.flatMap(({ nodes = [] }) => nodes)).toSorted(), 'node');
}

export function namesOf(gaps: readonly Unchecked[]): readonly string[] {
  const guests = gaps.reduce((largest, { guests = 0 }) => Math.max(largest, guests), 0);
  const details = guests === 0 ? [] : [`details of ${counted(guests, 'guest')}`];
  return [...details, ...missingData(gaps.filter(({ guests }) => guests === undefined))];
}
