/** What a health check says about the entries themselves, whatever it finds today. */

import type { HealthIgnore, SkippedEntry } from '../config/settings.ts';
import { hasExpired, type Sorted } from './accepting.ts';
import type { Found } from './check.ts';
import { CLUSTER } from './finding.ts';
import { FINDS_SEVERAL_FAULTS } from './several-faults.ts';

export interface EntryInForce {
  /** The same in every run, also after the entry's reason, expiry or severity, or the cluster's address, has changed. */
  readonly key: string;
  readonly entry: HealthIgnore;
}

export interface BroadEntry extends EntryInForce {
  /** What it accepts today. */
  readonly covers: readonly Found[];
}

export interface EntryStates {
  /** All that haven't expired, whether or not their finding is there today. */
  readonly inForce: readonly EntryInForce[];
  /** Those in force that would also silence a fault which nobody has seen. */
  readonly broad: readonly BroadEntry[];
  readonly skipped: readonly SkippedEntry[];
}

export const NO_ENTRIES: EntryStates = { inForce: [], broad: [], skipped: [] };

/** What an entry of one cluster is about. */
export function entryKey({ id, on, exact, fault, tag, server, cause }: HealthIgnore): string {
  return JSON.stringify([id, on, exact === true, fault, tag?.toLowerCase(), server, cause && [cause.id, cause.on, cause.fault]]);
}

/** @param now in seconds since the epoch */
export function statesOf(entries: readonly HealthIgnore[], { covered }: Sorted, now: number): Omit<EntryStates, 'skipped'> {
  const inForce = entries.filter((entry) => !hasExpired(entry, now)).map((entry) => ({ key: entryKey(entry), entry }));
  const broad = inForce.map((one) => ({ ...one, covers: covered.get(one.entry) ?? [] })).filter(isBroad);
  return { inForce, broad };
}

export function isBroad({ entry, covers }: Omit<BroadEntry, 'key'>): boolean {
  if (entry.fault !== undefined) return false;
  return (
    FINDS_SEVERAL_FAULTS.has(entry.id) || covers.some((found) => found.finding.fault !== undefined || isOneOfMany(found, entry))
  );
}

/** True if the entry names no object, or one that holds the finding's. A tag is meant to cover many guests. */
function isOneOfMany({ finding: { on } }: Found, entry: HealthIgnore): boolean {
  if (entry.tag !== undefined || entry.on === on.name) return false;
  if (entry.on === undefined) return on.name !== CLUSTER.name;
  return [on.node, on.storage, ...(on.formerNames ?? [])].includes(entry.on);
}
