/** Keeps a headline from beginning with an all-clear when something that normally answers didn't. */

import { counted, inSentence } from '../../answer/units.ts';
import type { Outage } from '../../api/outage.ts';
import { bySeverity } from '../../findings/priority.ts';
import { hasFailed, type Unchecked } from '../../health/engine/missing-data.ts';
import { missingData } from '../../health/run/data-names.ts';
import type { HealthVerdict } from '../../health/run/judge.ts';

const MAX_NAMED = 2;
const STORAGE_AWAY = 'PVE-S01';

interface Outcome {
  readonly verdict: HealthVerdict;
  readonly outages: readonly Outage[];
}

export function unansweredFirst(outcome: Outcome, headline: string): string {
  const { down, failed } = unansweredIn(outcome);
  const clauses = [down.length > 0 && `No answer from ${nodesOf(down)}`, failed.length > 0 && `Couldn't read ${dataOf(failed)}`];
  return [...clauses, headline].filter(Boolean).join('. ');
}

/** The verdict without what `unansweredFirst` names, so that a headline names nothing twice. */
export function withoutUnanswered(outcome: Outcome): HealthVerdict {
  const { down, failed } = unansweredIn(outcome);
  const named = new Set([...down, ...failed]);
  return { ...outcome.verdict, unchecked: outcome.verdict.unchecked.filter((gap) => !named.has(gap)) };
}

/** An outage begins the headline anyway, and a critical finding is worth hearing first. */
function unansweredIn({ verdict, outages }: Outcome): Readonly<Record<'down' | 'failed', readonly Unchecked[]>> {
  if (outages.length > 0 || verdict.findings.some(({ severity }) => severity === 'critical')) return { down: [], failed: [] };
  return { down: verdict.unchecked.filter(({ isDown }) => isDown === true), failed: failedReads(verdict) };
}

/** Storages that are known to be away at times, or that the administrator knows about. They don't normally answer. */
function absentStorages({ findings, accepted }: HealthVerdict): ReadonlySet<string | undefined> {
  const known = [...findings.filter(({ severity }) => severity === 'info'), ...accepted];
  return new Set(known.filter(({ check }) => check.id === STORAGE_AWAY).flatMap(({ finding }) => finding.on.storage ?? []));
}

function failedReads(verdict: HealthVerdict): readonly Unchecked[] {
  const absent = absentStorages(verdict);
  const isExpected = ({ places }: Unchecked): boolean => places?.every(({ storage }) => absent.has(storage)) === true;
  return verdict.unchecked.filter((gap) => hasFailed(gap) && !isExpected(gap)).sort((a, b) => bySeverity(a.check, b.check));
}

function dataOf(failed: readonly Unchecked[]): string {
  const listed = (names: readonly string[]): string => inSentence(names, 'and', MAX_NAMED) || 'data';
  if (failed.some(({ nodes }) => nodes === undefined)) return listed(missingData(failed));
  return `${listed([...new Set(failed.flatMap(({ what }) => what ?? []))])} from ${nodesOf(failed)}`;
}

function nodesOf(unchecked: readonly Unchecked[]): string {
  const nodes = [...new Set(unchecked.flatMap(({ nodes = [] }) => nodes))].sort();
  return nodes.length > MAX_NAMED ? counted(nodes.length, 'node') : inSentence(nodes);
}
