/** Decides which findings a person means by what they typed. */

import {
  type ClusterObjects,
  directNamesOf,
  faultOf,
  guestNamesOf,
  matchesServerAndTag,
  namedBy,
} from '../../findings/accepting.ts';
import type { CheckFinding } from '../../findings/check.ts';
import type { HealthVerdict } from '../../health/run/judge.ts';
import { oneLine } from '../../redact/plain-text.ts';
import { guestInLabel } from '../../util/words/guest-label.ts';

export interface Wanted {
  /** The check's id. */
  readonly id: string;
  /** Objects, such as `502`, or single faults, such as `502:scsi1`. If there are none, all of the check's findings are meant. */
  readonly names: readonly string[];
  readonly tag?: string | undefined;
}

/** Picks the findings or entries that a name stands for. Objects and faults can have colons of their own, so each split is tried. */
export function itemsNamed<T>(
  name: string,
  itemsOn: (object: string) => readonly T[],
  faultIn: (item: T) => string | undefined,
): readonly T[] {
  const wholeNameMatches = itemsOn(name);
  if (wholeNameMatches.length > 0) return wholeNameMatches;
  for (const { index } of name.matchAll(/:/g)) {
    const faultMatches = matchSpelling(name.slice(index + 1), itemsOn(name.slice(0, index)), (item) => [faultIn(item)]);
    if (faultMatches.length > 0) return faultMatches;
  }
  return [];
}

/**
 * Returns the items with exactly this name, or else those whose name differs only in case or in characters that answers
 * don't print.
 */
export function matchSpelling<T>(
  typed: string,
  items: readonly T[],
  namesOf: (item: T) => readonly (string | undefined)[],
): readonly T[] {
  const exact = items.filter((item) => namesOf(item).includes(typed));
  if (exact.length > 0) return exact;
  const wanted = normalise(typed);
  return items.filter((item) => namesOf(item).some((name) => name !== undefined && normalise(name) === wanted));
}

function normalise(name: string): string {
  return oneLine(name, Number.POSITIVE_INFINITY).toLowerCase();
}

export function findingsNamed(
  name: string,
  findings: readonly CheckFinding[],
  clusterObjects: ClusterObjects,
): readonly CheckFinding[] {
  return itemsNamed(name, (object) => findingsOn(object, findings, clusterObjects), faultOf);
}

/**
 * Returns the findings on an object, which can be given by its name, a guest's label or a title. An object's whole name
 * means only that object.
 */
function findingsOn(typed: string, findings: readonly CheckFinding[], clusterObjects: ClusterObjects): readonly CheckFinding[] {
  const knownNames = new Set(
    findings.flatMap(({ finding: { on } }) => [...directNamesOf(on), ...guestNamesOf(on, clusterObjects)]),
  );
  const asTyped = matchSpelling(typed, [...knownNames], (name) => [name]);
  const names = asTyped.length > 0 ? asTyped : [...knownNames].filter((name) => name === guestInLabel(typed)?.vmid.toString());
  // A job's title is shown in quotation marks, which the shell takes off.
  if (names.length === 0) return matchSpelling(typed, findings, ({ finding }) => [finding.on.title?.replaceAll('"', '')]);
  return names.flatMap((name) => {
    const wholeNameMatches = findings.filter(({ finding }) => finding.on.name === name);
    return wholeNameMatches.length > 0 ? wholeNameMatches : namedBy({ on: name }, findings, clusterObjects);
  });
}

/** Includes the findings that are accepted already, so that an entry can get another reason or end date. */
export function findingsOfCheck({ findings, accepted }: HealthVerdict, id: string): readonly CheckFinding[] {
  return [...findings, ...accepted].filter(({ check }) => check.id === id);
}

export function findingsMeant(verdict: HealthVerdict, { id, names, tag }: Wanted): readonly CheckFinding[] {
  const { clusterObjects } = verdict;
  const candidates = findingsOfCheck(verdict, id).filter(({ finding }) =>
    matchesServerAndTag({ tag }, finding.on, clusterObjects),
  );
  return names.length === 0 ? candidates : [...new Set(names.flatMap((name) => findingsNamed(name, candidates, clusterObjects)))];
}
