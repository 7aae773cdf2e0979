/** Decides which findings a command means, and which entries accept them. */

import type { HealthVerdict } from '../../analysis/health/judge.ts';
import { groupBy } from '../../api/group-by.ts';
import type { HealthIgnore } from '../../config/settings.ts';
import { entryKey } from '../../findings/accepted-entries.ts';
import { faultOf, guestOf, isWithin, namedBy, type Surroundings } from '../../findings/accepting.ts';
import { troublesIn } from '../../findings/causes.ts';
import type { Found } from '../../findings/check.ts';
import { rankOf } from '../../findings/severity.ts';

export interface Wanted {
  readonly id: string;
  /** If there are none, all of the check's findings are meant. */
  readonly names: readonly string[];
  readonly tag?: string | undefined;
}

/** A name that is the whole name of a finding means only that one. */
export function findingsNamed(name: string, findings: readonly Found[], around: Surroundings): readonly Found[] {
  const exact = findings.filter(({ finding }) => finding.on.name === name);
  return exact.length > 0 ? exact : namedBy({ on: name }, findings, around);
}

/** Includes those that are accepted already, so that an entry can get another reason or end. */
export function findingsOfCheck({ findings, accepted }: HealthVerdict, id: string): readonly Found[] {
  return [...findings, ...accepted].filter(({ check }) => check.id === id);
}

export function findingsMeant(verdict: HealthVerdict, { id, names, tag }: Wanted): readonly Found[] {
  const { around } = verdict;
  const own = findingsOfCheck(verdict, id).filter(({ finding }) => isWithin({ tag }, finding.on, around));
  return names.length === 0 ? own : [...new Set(names.flatMap((name) => findingsNamed(name, own, around)))];
}

/** The findings that share a row with these and aren't more severe. They would take the row over. */
export function consequencesOf(meant: readonly Found[], { findings }: HealthVerdict): readonly Found[] {
  const chosen = new Set(meant.map(({ finding }) => finding));
  return troublesIn(findings)
    .filter(({ finding, cause }) => cause === undefined && chosen.has(finding))
    .flatMap(({ consequences }) => consequences)
    .filter(({ finding, severity }) => severity !== 'info' && !chosen.has(finding));
}

export interface Terms extends Pick<HealthIgnore, 'reason' | 'until'> {
  /** As entries name it. Undefined if there are only backup servers. */
  readonly cluster: string | undefined;
}

/** One entry for each fault, which holds only while it is the same object and the finding gets no worse. */
export function entriesAccepting(findings: readonly Found[], around: Surroundings, terms: Terms): readonly HealthIgnore[] {
  const byFault = groupBy(findings, (found) => JSON.stringify([found.check.id, found.finding.on.name, faultOf(found)]));
  return [...byFault.values()].map((same) => {
    const [{ check, finding }] = same;
    const { name, server } = finding.on;
    const guest = guestOf(finding.on, around);
    return {
      id: check.id,
      on: name,
      exact: true,
      fault: faultOf(same[0]),
      // A backup server can serve several clusters, or none.
      ...(server === undefined ? { cluster: terms.cluster } : { server }),
      severity: worstOf(same),
      identity: guest && { type: guest.type, name: guest.name, created: guest.created },
      until: terms.until,
      reason: terms.reason,
    };
  });
}

export function entryForTag(
  id: string,
  tag: string,
  findings: readonly Found[],
  { cluster, until, reason }: Terms,
): HealthIgnore {
  return { id, tag, cluster, severity: worstOf(findings), until, reason };
}

function worstOf(findings: readonly Found[]): Found['severity'] | undefined {
  return findings.map(({ severity }) => severity).sort((a, b) => rankOf(a) - rankOf(b))[0];
}

/** Equal for two entries if the newer replaces the older. */
export function keyOf(entry: HealthIgnore): string {
  return `${entry.cluster} ${entryKey(entry)}`;
}
