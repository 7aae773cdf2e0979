/** Decides which findings the administrator has accepted, and what has become of each entry. */

import type { Acceptance, AcceptedCause, AcceptedEntries, GuestIdentity, HealthSettings } from '../config/settings.ts';
import { groupBy } from '../util/collections/group-by.ts';
import { isoDay } from '../util/time/typed-times.ts';
import type { CheckFinding } from './check.ts';
import { codeOf, type FindingTarget, vmidsOf } from './finding.ts';
import { rankOf } from './severity.ts';

export interface TaggedGuest extends GuestIdentity {
  readonly node: string;
  readonly tags: readonly string[];
}

/** What entries can refer to, besides the names in a finding. */
export interface ClusterObjects {
  readonly guests: ReadonlyMap<number, TaggedGuest>;
  readonly nodes: readonly string[];
  /** The names of nodes and storages. An entry with one of them never means a guest of that name. */
  readonly places: ReadonlySet<string>;
}

export const NO_OBJECTS: ClusterObjects = { guests: new Map(), nodes: [], places: new Set() };

export interface Accepted extends CheckFinding {
  /** The first entry that accepts it. */
  readonly entry: Acceptance;
  readonly reason: string;
}

/** Why an entry accepts nothing. */
export type Lapse = 'expired' | 'other-guest' | 'worse' | 'cause-gone' | 'other-address' | 'unmatched';

export interface LapsedEntry {
  readonly entry: Acceptance;
  readonly lapse: Lapse;
}

export interface AppliedEntries {
  readonly open: readonly CheckFinding[];
  readonly accepted: readonly Accepted[];
  readonly lapsed: readonly LapsedEntry[];
  /** The findings that each entry accepts. */
  readonly covered: ReadonlyMap<Acceptance, readonly CheckFinding[]>;
}

/** Returns the entries of the configuration and of the file, as they are right now. */
export async function allEntries({ ignore, accepted }: HealthSettings): Promise<AcceptedEntries> {
  const file = await accepted?.();
  return { ...file, entries: [...ignore, ...(file?.entries ?? [])] };
}

/** Returns the entries that name this cluster or none. For backup servers, which serve any cluster, pass none. */
export async function entriesFor(health: HealthSettings, cluster: string | undefined): Promise<AcceptedEntries> {
  const { entries, skipped, fault } = await allEntries(health);
  const applies = (entry: Pick<Acceptance, 'cluster'>): boolean => entry.cluster === undefined || entry.cluster === cluster;
  return { entries: entries.filter(applies), skipped: skipped?.filter(applies), fault };
}

/** A finding's fault as entries write it: an entry that leaves it out accepts every fault. */
export function faultOf({ finding }: Pick<CheckFinding, 'finding'>): string {
  return finding.fault ?? '';
}

/** The fault as any guest can have it: `qmigrate <vmid>` for `qmigrate 100`. Entries for a tag name it so. */
export function faultOfAnyGuest(found: Pick<CheckFinding, 'finding'>): string {
  const vmids = vmidsOf(found.finding.on).map(String);
  const words = faultOf(found).split(' ');
  return words.map((word) => (vmids.includes(word) ? '<vmid>' : word)).join(' ');
}

/** @param now in seconds since the epoch */
export function applyEntries(
  findings: readonly CheckFinding[],
  entries: readonly Acceptance[],
  around: ClusterObjects,
  now: number,
): AppliedEntries {
  const meantBy = matcherAmong(findings, around);
  const acceptedBy = new Map<CheckFinding, Acceptance>();
  const covered = new Map<Acceptance, readonly CheckFinding[]>();
  const lapsed: LapsedEntry[] = [];
  const stands = (cause: AcceptedCause): boolean =>
    meantBy({ ...cause, exact: true }).some((found) => acceptedBy.has(found) && acceptedBy.get(found)?.cause === undefined);
  const lapseFor = (entry: Acceptance, found: CheckFinding): Lapse | undefined =>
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

type Subject = Pick<Acceptance, 'id' | 'on' | 'exact' | 'fault' | 'tag' | 'server'>;

/** Returns a function that gives the findings which an entry is about, whether or not it still accepts them. */
function matcherAmong(findings: readonly CheckFinding[], around: ClusterObjects): (entry: Subject) => readonly CheckFinding[] {
  const byCheck = groupBy(findings, ({ check }) => check.id);
  const keyOf = (id: string, name: string, fault: string | undefined): string => JSON.stringify([id, name, fault]);
  const keyed = findings.flatMap((found) =>
    wholeNamesOf(found.finding.on).flatMap((name) => [
      { key: keyOf(found.check.id, name, undefined), found },
      ...faultsOf(found).map((fault) => ({ key: keyOf(found.check.id, name, fault), found })),
    ]),
  );
  const byKey = groupBy(keyed, ({ key }) => key);
  const moving = findings.filter(({ finding }) => finding.movesBetweenObjects === true);
  const byCode = groupBy(moving, ({ check, finding }) => `${check.id} ${codeOf(finding)}`);
  const named = ({ id, on, exact, fault }: Subject): readonly CheckFinding[] => {
    const ofCode = byCode.get(`${id} ${codeOf({ fault })}`);
    if (exact === true && ofCode !== undefined) return ofCode;
    if (exact === true && on !== undefined) return byKey.get(keyOf(id, on, fault))?.map(({ found }) => found) ?? [];
    const hasFault = (found: CheckFinding): boolean =>
      fault === undefined || [...faultsOf(found), faultOfAnyGuest(found)].includes(fault);
    const own = byCheck.get(id) ?? [];
    const asWritten = namedBy({ on }, own, around);
    return (asWritten.length > 0 ? asWritten : namedBy({ on: on && respelt(on, around) }, own, around)).filter(hasFault);
  };
  return (entry) => named(entry).filter(({ finding }) => isWithin(entry, finding.on, around));
}

/** Gives the nodes, storages and guests in a name their own case. A word stays if something is called that, or two are alike. */
function respelt(name: string, { places, guests }: ClusterObjects): string {
  const known = new Set([...places, ...[...guests.values()].flatMap((guest) => guest.name ?? [])]);
  return name.replace(/[\w.-]+/g, (word) => {
    const [alike = word, another] = [...known].filter((each) => each.toLowerCase() === word.toLowerCase());
    return another === undefined ? alike : word;
  });
}

function faultsOf(found: CheckFinding): readonly string[] {
  const { formerFault } = found.finding;
  return formerFault === undefined ? [faultOf(found)] : [faultOf(found), formerFault];
}

function wholeNamesOf({ name, formerNames = [] }: FindingTarget): readonly string[] {
  return [...new Set([name, ...formerNames])];
}

/** The findings that a name stands for. A guest's name counts only if nothing else is called that. */
export function namedBy<F extends CheckFinding>(
  { on }: Pick<Acceptance, 'on'>,
  findings: readonly F[],
  around: ClusterObjects,
): readonly F[] {
  if (on === undefined) return findings;
  const direct = findings.filter(({ finding }) => directNamesOf(finding.on).includes(on));
  if (direct.length > 0 || around.places.has(on)) return direct;
  return findings.filter(({ finding }) => guestNamesOf(finding.on, around).includes(on));
}

/** An entry for one node doesn't match a finding that covers several nodes. */
export function directNamesOf(on: FindingTarget): readonly string[] {
  return [...wholeNamesOf(on), on.object, on.node, on.storage, on.vmid?.toString()].filter((name) => name !== undefined);
}

export function guestNamesOf(on: FindingTarget, around: ClusterObjects): readonly string[] {
  const name = guestOf(on, around)?.name;
  return name === undefined ? [] : [name, `${on.name} ${name}`];
}

export function isWithin(
  { server, tag }: Pick<Acceptance, 'server' | 'tag'>,
  on: FindingTarget,
  { guests }: ClusterObjects,
): boolean {
  if (server !== undefined && server.toLowerCase() !== on.server) return false;
  if (tag === undefined) return true;
  const vmids = vmidsOf(on);
  const hasTag = (vmid: number): boolean =>
    guests.get(vmid)?.tags.some((own) => own.toLowerCase() === tag.toLowerCase()) === true;
  return vmids.length > 0 && vmids.every(hasTag);
}

export function guestOf({ vmid }: FindingTarget, { guests }: ClusterObjects): TaggedGuest | undefined {
  return vmid === undefined ? undefined : guests.get(vmid);
}

/** The guest that a finding is on, or that its fault ends with, as in `vzdump 100`. In other areas, a number may be a port. */
export function guestAtFault(found: CheckFinding, around: ClusterObjects): TaggedGuest | undefined {
  const { on } = found.finding;
  if (on.vmid !== undefined) return guestOf(on, around);
  const number = Number(faultOf(found).split(' ').at(-1));
  const isVmid = vmidsOf(on).includes(number) || ['tasks', 'backups'].includes(found.check.area);
  return isVmid ? around.guests.get(number) : undefined;
}

/** @param now in seconds since the epoch */
export function hasExpired({ until }: Acceptance, now: number): boolean {
  return until !== undefined && until < isoDay(now * 1000);
}

function lapseOf(entry: Acceptance, found: CheckFinding, around: ClusterObjects, now: number): Lapse | undefined {
  if (hasExpired(entry, now)) return 'expired';
  if (isOtherGuest(entry.identity, guestAtFault(found, around))) return 'other-guest';
  if (entry.severity !== undefined && rankOf(found.severity) < rankOf(entry.severity)) return 'worse';
  return undefined;
}

/** What isn't known on either side proves nothing: a guest on an offline node has no name. */
export function isOtherGuest(meant: GuestIdentity | undefined, present: GuestIdentity | undefined): boolean {
  if (meant === undefined || present === undefined) return false;
  const differs = (key: keyof GuestIdentity): boolean =>
    meant[key] !== undefined && present[key] !== undefined && meant[key] !== present[key];
  return differs('type') || differs('name') || differs('created');
}
