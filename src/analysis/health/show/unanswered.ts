/** Keeps a headline from beginning with an all-clear when something that normally answers didn't. */

import { counted, inSentence } from '../../../answer/units.ts';
import type { Outage } from '../../../api/outage.ts';
import { bySeverity } from '../../../findings/priority.ts';
import type { HealthVerdict } from '../judge.ts';
import { hasFailed, type Unchecked } from '../missing-data.ts';

const MAX_NAMED = 2;
const STORAGE_AWAY = 'PVE-S01';

interface Outcome {
  readonly verdict: HealthVerdict;
  readonly outages: readonly Outage[];
}

/** An outage begins the headline anyway, and a critical finding is worth hearing first. */
export function unansweredFirst({ verdict, outages }: Outcome, headline: string): string {
  if (outages.length > 0 || verdict.findings.some(({ severity }) => severity === 'critical')) return headline;
  const clauses = [...downNodes(verdict.unchecked), ...failedReads(verdict)];
  return [...clauses, headline].join('. ');
}

function downNodes(unchecked: readonly Unchecked[]): readonly string[] {
  const down = unchecked.filter(({ isDown }) => isDown === true);
  return down.length === 0 ? [] : [`No answer from ${nodesOf(down)}`];
}

/** Storages that are known to be away at times, or that the administrator knows about. They don't normally answer. */
function absentStorages({ findings, accepted }: HealthVerdict): ReadonlySet<string | undefined> {
  const known = [...findings.filter(({ severity }) => severity === 'info'), ...accepted];
  return new Set(known.filter(({ check }) => check.id === STORAGE_AWAY).flatMap(({ finding }) => finding.on.storage ?? []));
}

function failedReads(verdict: HealthVerdict): readonly string[] {
  const absent = absentStorages(verdict);
  const isExpected = ({ places }: Unchecked): boolean => places?.every(({ storage }) => absent.has(storage)) === true;
  const failed = verdict.unchecked
    .filter((gap) => hasFailed(gap) && !isExpected(gap))
    .sort((a, b) => bySeverity(a.check, b.check));
  if (failed.length === 0) return [];
  const names = [...new Set(failed.flatMap(({ what }) => what ?? []))];
  const data = inSentence(names, 'and', MAX_NAMED) || 'data';
  const isOnNodes = failed.every(({ nodes }) => nodes !== undefined);
  return [isOnNodes ? `Couldn't read ${data} from ${nodesOf(failed)}` : `Couldn't read all ${data}`];
}

function nodesOf(unchecked: readonly Unchecked[]): string {
  const nodes = [...new Set(unchecked.flatMap(({ nodes = [] }) => nodes))].sort();
  return nodes.length > MAX_NAMED ? counted(nodes.length, 'node') : inSentence(nodes);
}
