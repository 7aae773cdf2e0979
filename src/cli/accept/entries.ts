/** Decides which entries accept the findings that a person was shown, and no others. */

import type { Acceptance, AcceptedCause } from '../../config/settings.ts';
import { entryKey } from '../../findings/accepted-entries.ts';
import { type ClusterObjects, faultOf, faultOfAnyGuest, guestAtFault } from '../../findings/accepting.ts';
import { causesAmong, findingsOf, problemsIn } from '../../findings/causes.ts';
import type { CheckFinding } from '../../findings/check.ts';
import { vmidsOf } from '../../findings/finding.ts';
import { rankOf } from '../../findings/severity.ts';
import { groupBy } from '../../util/collections/group-by.ts';

/** What the entries for some findings have in common. There is no `cluster` if there are only backup servers. */
export type Terms = Pick<Acceptance, 'reason' | 'until' | 'cluster' | 'clusterIdentity' | 'cause' | 'allWarnings'>;

/** One entry for each fault, which holds only while it is the same object and the finding gets no worse. */
export function entriesAccepting(findings: readonly CheckFinding[], around: ClusterObjects, terms: Terms): readonly Acceptance[] {
  const { cluster, clusterIdentity, ...rest } = terms;
  const byFault = groupBy(findings, (found) => JSON.stringify([found.check.id, found.finding.on.name, faultOf(found)]));
  return [...byFault.values()].map((same) => {
    const [{ check, finding }] = same;
    const { name, server } = finding.on;
    const guest = guestAtFault(same[0], around);
    return {
      id: check.id,
      on: name,
      exact: true,
      fault: faultOf(same[0]),
      // A backup server can serve several clusters, or none.
      ...(server === undefined ? { cluster, clusterIdentity } : { server }),
      severity: worstOf(same),
      identity: guest && { type: guest.type, name: guest.name, created: guest.created },
      ...rest,
    };
  });
}

/**
 * Only a fault that all these guests have is accepted for the tag, and so for later guests. Any other is accepted for its own guest,
 * or it would be silenced in advance on a guest that was shown without it.
 */
export function entriesForTag(
  tag: string,
  findings: readonly CheckFinding[],
  around: ClusterObjects,
  terms: Terms,
): readonly Acceptance[] {
  const countGuests = (some: readonly CheckFinding[]): number =>
    new Set(some.map(({ finding }) => vmidsOf(finding.on).join())).size;
  const guests = countGuests(findings);
  return [...groupBy(findings, faultOfAnyGuest)].flatMap(([fault, same]) =>
    countGuests(same) === guests
      ? [{ id: same[0].check.id, tag, fault, severity: worstOf(same), ...terms }]
      : entriesAccepting(same, around, terms).map((entry) => ({ ...entry, tag })),
  );
}

function worstOf(findings: readonly CheckFinding[]): CheckFinding['severity'] | undefined {
  return findings.map(({ severity }) => severity).sort((a, b) => rankOf(a) - rankOf(b))[0];
}

/** A finding that no other explains, and those that follow from it. */
export interface Chain {
  readonly cause: CheckFinding;
  readonly consequences: readonly CheckFinding[];
}

export function chainsIn(findings: readonly CheckFinding[]): readonly Chain[] {
  const causesOf = causesAmong(findings);
  return problemsIn(findings.map((found) => ({ ...found, causes: causesOf(found), priority: 0 }))).map((problem) => {
    const cause = problem.cause ?? problem;
    return { cause, consequences: findingsOf(problem).filter((found) => found !== cause) };
  });
}

/** How the entry of a consequence refers to its cause. */
export function asCause(found: CheckFinding, tag?: string): AcceptedCause {
  return { id: found.check.id, on: found.finding.on.name, fault: faultOf(found), tag };
}

/** Equal for two entries of one cluster if the newer replaces the older. */
export function keyOf(entry: Acceptance): string {
  return JSON.stringify([entryKey(entry), entry.cluster === undefined, entry.allWarnings === true]);
}
