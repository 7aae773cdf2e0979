/** Reviews the entries with which the administrator accepts findings: which are in force, and which silence too much. */

import type { Acceptance, SkippedEntry } from '../config/settings.ts';
import { type AppliedEntries, hasExpired } from './accepting.ts';
import type { CheckFinding, CheckInfo } from './check.ts';
import { CLUSTER, type FindingTarget } from './finding.ts';

interface EntryInForce {
  /** The same in every run, also after the entry's reason, expiry or severity, or the cluster's address, has changed. */
  readonly key: string;
  readonly entry: Acceptance;
}

export interface BroadEntry extends EntryInForce {
  /** The findings that the entry accepts today. */
  readonly covers: readonly CheckFinding[];
}

export interface EntryStates {
  /** All that haven't expired, whether or not their finding is there today. */
  readonly inForce: readonly EntryInForce[];
  /** Those in force that would also silence a fault which nobody has seen. */
  readonly broad: readonly BroadEntry[];
  readonly skipped: readonly SkippedEntry[];
}

/** Identifies an entry within its cluster by what it accepts. */
export function entryKey({ id, on, exact, fault, tag, server, cause }: Acceptance): string {
  return JSON.stringify([id, on, exact === true, fault, tag?.toLowerCase(), server, cause && [cause.id, cause.on, cause.fault]]);
}

/** @param now in seconds since the epoch */
export function reviewEntries(
  entries: readonly Acceptance[],
  { covered }: AppliedEntries,
  checks: readonly CheckInfo[],
  now: number,
): Omit<EntryStates, 'skipped'> {
  const inForce = entries.filter((entry) => !hasExpired(entry, now)).map((entry) => ({ key: entryKey(entry), entry }));
  const broad = inForce
    .map((candidate) => ({ ...candidate, covers: covered.get(candidate.entry) ?? [] }))
    .filter((candidate) => isBroad(candidate, checks));
  return { inForce, broad };
}

/** Whether an entry would also silence future faults or objects, for example because it names a guest but not which disk. */
export function isBroad({ entry, covers }: Omit<BroadEntry, 'key'>, checks: readonly CheckInfo[]): boolean {
  if (entry.fault !== undefined) return false;
  if (checks.find(({ id }) => id === entry.id)?.hasSeveralFaults === true) return true;
  // A finding that names its fault shows that there can be others. The exception, marked by an empty `formerFault`, is a
  // milder form of the check's only fault.
  if (covers.some(({ finding }) => finding.fault !== undefined && finding.formerFault !== '')) return true;
  // A tag is meant to cover many guests.
  if (entry.tag !== undefined) return false;
  const { on: entryTarget } = entry;
  // An entry without an object accepts every object. That is harmless only if its findings are about the cluster as a whole.
  if (entryTarget === undefined) return covers.length === 0 || covers.some(({ finding }) => finding.on.name !== CLUSTER.name);
  return covers.some(({ finding }) => isContainedIn(finding.on, entryTarget));
}

/** Whether `container` names something that holds the object and can hold others, such as its node or storage. */
function isContainedIn({ name, node, storage, formerNames = [] }: FindingTarget, container: string): boolean {
  return name !== container && [node, storage, ...formerNames].includes(container);
}
