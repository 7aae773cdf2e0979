/** What a health check says about the entries themselves, whatever it finds today. */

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
  /** What it accepts today. */
  readonly covers: readonly CheckFinding[];
}

export interface EntryStates {
  /** All that haven't expired, whether or not their finding is there today. */
  readonly inForce: readonly EntryInForce[];
  /** Those in force that would also silence a fault which nobody has seen. */
  readonly broad: readonly BroadEntry[];
  readonly skipped: readonly SkippedEntry[];
}

/** What an entry of one cluster is about. */
export function entryKey({ id, on, exact, fault, tag, server, cause }: Acceptance): string {
  return JSON.stringify([id, on, exact === true, fault, tag?.toLowerCase(), server, cause && [cause.id, cause.on, cause.fault]]);
}

/** @param now in seconds since the epoch */
export function statesOf(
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

export function isBroad({ entry, covers }: Omit<BroadEntry, 'key'>, checks: readonly CheckInfo[]): boolean {
  if (entry.fault !== undefined) return false;
  if (checks.find(({ id }) => id === entry.id)?.hasSeveralFaults === true) return true;
  // A fault that used to have no key is only a milder form of its check's one fault.
  if (covers.some(({ finding }) => finding.fault !== undefined && finding.formerFault !== '')) return true;
  // A tag is meant to cover many guests.
  if (entry.tag !== undefined) return false;
  const { on: entryTarget } = entry;
  if (entryTarget === undefined) return covers.length === 0 || covers.some(({ finding }) => finding.on.name !== CLUSTER.name);
  return covers.some(({ finding }) => isContainedIn(finding.on, entryTarget));
}

/** True if the name stands for something that holds the object, and can hold others. */
function isContainedIn({ name, node, storage, formerNames = [] }: FindingTarget, container: string): boolean {
  return name !== container && [node, storage, ...formerNames].includes(container);
}
