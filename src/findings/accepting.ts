/** Decides which findings the administrator has accepted, and what has become of each entry. */

import { groupBy } from '../api/group-by.ts';
import type { AcceptedCause, AcceptedEntries, GuestIdentity, HealthIgnore, HealthSettings } from '../config/settings.ts';
import type { Found } from './check.ts';
import { type FindingTarget, vmidsOf } from './finding.ts';
import { rankOf } from './severity.ts';

export interface KnownGuest extends GuestIdentity {
  readonly tags: readonly string[];
}

/** What entries can refer to, besides the names in a finding. */
export interface Surroundings {
  readonly guests: ReadonlyMap<number, KnownGuest>;
  /** The names of nodes and storages. An entry with one of them never means a guest of that name. */
  readonly places: ReadonlySet<string>;
}

export const NO_SURROUNDINGS: Surroundings = { guests: new Map(), places: new Set() };

export interface Accepted extends Found {
  /** The first entry that accepts it. */
  readonly entry: HealthIgnore;
  readonly reason: string;
}

/** Why an entry accepts nothing. */
export type Lapse = 'expired' | 'other-guest' | 'worse' | 'cause-gone' | 'unmatched';

export interface LapsedEntry {
  readonly entry: HealthIgnore;
  readonly lapse: Lapse;
}

export interface Sorted {
  readonly open: readonly Found[];
  readonly accepted: readonly Accepted[];
  readonly lapsed: readonly LapsedEntry[];
  /** The findings that each entry accepts. */
  readonly covered: ReadonlyMap<HealthIgnore, readonly Found[]>;
}

/** Returns the entries that apply right now to a cluster, or to backup servers alone. */
export async function entriesFor({ ignore, accepted }: HealthSettings, cluster: string | undefined): Promise<AcceptedEntries> {
  const file = await accepted?.();
  const all = [...ignore, ...(file?.entries ?? [])];
  return { ...file, entries: all.filter((entry) => entry.cluster === undefined || entry.cluster === cluster) };
}

/** A finding's fault as entries write it: an entry that leaves it out accepts every fault. */
export function faultOf({ finding }: Pick<Found, 'finding'>): string {
  return finding.fault ?? '';
}

/** @param now in seconds since the epoch */
export function sortOut(findings: readonly Found[], entries: readonly HealthIgnore[], around: Surroundings, now: number): Sorted {
  const meantBy = matcherAmong(findings, around);
  const acceptedBy = new Map<Found, HealthIgnore>();
  const covered = new Map<HealthIgnore, readonly Found[]>();
  const lapsed: LapsedEntry[] = [];
  const stands = (cause: AcceptedCause): boolean =>
    meantBy({ ...cause, exact: true }).some((found) => acceptedBy.has(found) && acceptedBy.get(found)?.cause === undefined);
  const lapseFor = (entry: HealthIgnore, found: Found): Lapse | undefined =>
    entry.cause === undefined || stands(entry.cause) ? lapseOf(entry, found, around, now) : 'cause-gone';
  const causesFirst = entries.toSorted((a, b) => Number(a.cause !== undefined) - Number(b.cause !== undefined));
  for (const entry of causesFirst) {
    const meant = meantBy(entry);
    const accepted = meant.filter((found) => lapseFor(entry, found) === undefined);
    covered.set(entry, accepted);
    for (const found of accepted) acceptedBy.set(found, acceptedBy.get(found) ?? entry);
    if (accepted.length === 0) lapsed.push({ entry, lapse: (meant[0] && lapseFor(entry, meant[0])) ?? 'unmatched' });
  }
  return {
    open: findings.filter((found) => !acceptedBy.has(found)),
    accepted: findings.flatMap((found) => {
      const entry = acceptedBy.get(found);
      return entry === undefined ? [] : [{ ...found, entry, reason: entry.reason }];
    }),
    lapsed,
    covered,
  };
}

type Subject = Pick<HealthIgnore, 'id' | 'on' | 'exact' | 'fault' | 'tag' | 'server'>;

/** Returns a function that gives the findings which an entry is about, whether or not it still accepts them. */
function matcherAmong(findings: readonly Found[], around: Surroundings): (entry: Subject) => readonly Found[] {
  const byCheck = groupBy(findings, ({ check }) => check.id);
  const names = findings.flatMap((found) => wholeNamesOf(found.finding.on).map((name) => ({ name, found })));
  const byName = groupBy(names, ({ name, found }) => `${found.check.id} ${name}`);
  const named = (entry: Subject): readonly Found[] =>
    entry.exact === true && entry.on !== undefined
      ? (byName.get(`${entry.id} ${entry.on}`)?.map(({ found }) => found) ?? [])
      : namedBy(entry, byCheck.get(entry.id) ?? [], around);
  return (entry) =>
    named(entry)
      .filter((found) => entry.fault === undefined || entry.fault === faultOf(found))
      .filter(({ finding }) => isWithin(entry, finding.on, around));
}

function wholeNamesOf({ name, formerNames = [] }: FindingTarget): readonly string[] {
  return [...new Set([name, ...formerNames])];
}

/** The findings that a name stands for. A guest's name counts only if nothing else is called that. */
export function namedBy<F extends Found>(
  { on }: Pick<HealthIgnore, 'on'>,
  findings: readonly F[],
  around: Surroundings,
): readonly F[] {
  if (on === undefined) return findings;
  const direct = findings.filter(({ finding }) => isOn(finding.on, on));
  if (direct.length > 0 || around.places.has(on)) return direct;
  return findings.filter(({ finding }) => {
    const name = guestOf(finding.on, around)?.name;
    return name !== undefined && [name, `${finding.on.name} ${name}`].includes(on);
  });
}

/** An entry for one node doesn't match a finding that covers several nodes. */
function isOn(on: FindingTarget, wanted: string): boolean {
  return [...wholeNamesOf(on), on.object, on.node, on.storage, on.vmid?.toString()].includes(wanted);
}

export function isWithin(
  { server, tag }: Pick<HealthIgnore, 'server' | 'tag'>,
  on: FindingTarget,
  { guests }: Surroundings,
): boolean {
  if (server !== undefined && server !== on.server) return false;
  if (tag === undefined) return true;
  const vmids = vmidsOf(on);
  const hasTag = (vmid: number): boolean =>
    guests.get(vmid)?.tags.some((own) => own.toLowerCase() === tag.toLowerCase()) === true;
  return vmids.length > 0 && vmids.every(hasTag);
}

export function guestOf({ vmid }: FindingTarget, { guests }: Surroundings): KnownGuest | undefined {
  return vmid === undefined ? undefined : guests.get(vmid);
}

/** @param now in seconds since the epoch */
export function hasExpired({ until }: HealthIgnore, now: number): boolean {
  return until !== undefined && until < new Date(now * 1000).toISOString().slice(0, 10);
}

function lapseOf(entry: HealthIgnore, { finding, severity }: Found, around: Surroundings, now: number): Lapse | undefined {
  if (hasExpired(entry, now)) return 'expired';
  if (isOtherGuest(entry.identity, guestOf(finding.on, around))) return 'other-guest';
  if (entry.severity !== undefined && rankOf(severity) < rankOf(entry.severity)) return 'worse';
  return undefined;
}

/** What isn't known on either side proves nothing: a guest on an offline node has no name. */
function isOtherGuest(meant: GuestIdentity | undefined, present: GuestIdentity | undefined): boolean {
  if (meant === undefined || present === undefined) return false;
  const differs = (key: keyof GuestIdentity): boolean =>
    meant[key] !== undefined && present[key] !== undefined && meant[key] !== present[key];
  return differs('type') || differs('name') || differs('created');
}
