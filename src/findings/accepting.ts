/**
 * Decides which findings the administrator has accepted (silenced). Each acceptance is an *entry* in the settings or in a file.
 * Say that guest 100, called web-01, is on pve1, and has the warning PVE-B13, "Disk excluded from backups". An entry for that
 * check gives:
 *
 *     on: '100', 'web-01' or 'pve1'       accepted
 *     tag: 'lab'                          accepted, if the guest has that tag
 *     on: '100', severity: 'info'         open, because the finding is `worse` than what was accepted
 *     on: '100', until: (yesterday)       open, because the entry has `expired`
 *
 * An entry that accepts nothing any more, like the last two, has *lapsed*. An entry can also name a `fault`, such as `scsi1`,
 * which tells several findings on one object apart. An `exact` entry for pve1 covers only that node itself, and not its disks or
 * guests.
 */

import type { Acceptance, AcceptedCause, AcceptedEntries, GuestIdentity, HealthSettings } from '../config/settings.ts';
import { groupBy } from '../util/collections/group-by.ts';
import { unique } from '../util/collections/unique.ts';
import { isoDay } from '../util/time/typed-times.ts';
import { speltAs } from '../util/words/spelt-as.ts';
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

/**
 * Why an entry accepts nothing. For example, `worse` means that the finding has become more severe or its object full, and `other-guest` that
 * the VMID now belongs to another guest. `LAPSE_TEXT` in accept-text.ts words each.
 */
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
export async function allEntries({
  ignore: entriesInSettings,
  accepted: readEntriesFile,
}: HealthSettings): Promise<AcceptedEntries> {
  const file = await readEntriesFile?.();
  return { ...file, acceptances: [...entriesInSettings, ...(file?.acceptances ?? [])] };
}

/** Returns the entries that name this cluster or none. For backup servers, which serve any cluster, pass none. */
export async function entriesFor(health: HealthSettings, cluster: string | undefined): Promise<AcceptedEntries> {
  const { acceptances, skipped, fault: faultOfFile } = await allEntries(health);
  const applies = (entry: Pick<Acceptance, 'cluster'>): boolean => entry.cluster === undefined || entry.cluster === cluster;
  return { acceptances: acceptances.filter(applies), skipped: skipped?.filter(applies), fault: faultOfFile };
}

/**
 * Returns a finding's fault as an entry records it. No fault is `''`, because an entry without the field accepts every
 * fault.
 */
export function faultOf({ finding }: Pick<CheckFinding, 'finding'>): string {
  return finding.fault ?? '';
}

/**
 * Replaces the guest in a fault with a placeholder, as entries for a tag record it: `qmigrate 100` becomes `qmigrate
 * <vmid>`.
 */
export function faultOfAnyGuest(result: Pick<CheckFinding, 'finding'>): string {
  const vmids = vmidsOf(result.finding.on).map(String);
  const words = faultOf(result).split(' ');
  return words.map((word) => (vmids.includes(word) ? '<vmid>' : word)).join(' ');
}

/** Whether a cause that wasn't found is known to have ended, because its check has judged its object. */
export type EndTest = (cause: AcceptedCause) => boolean;

/**
 * Splits the findings into open and accepted ones, and lists the entries that have lapsed.
 * @param now in seconds since the epoch
 */
export function applyEntries(
  findings: readonly CheckFinding[],
  entries: readonly Acceptance[],
  objects: ClusterObjects,
  now: number,
  hasEnded: EndTest = () => true,
): AppliedEntries {
  const { acceptedBy, covered, lapsed } = applyToMatches(findings, entries, objects, now, hasEnded);
  // A finding that sums up others, such as "Backup job fails often", is also accepted by an entry for one of those.
  for (const result of findings.filter((candidate) => !acceptedBy.has(candidate))) {
    const entry = findEntryForSummary(result, entries, objects, now);
    if (entry !== undefined) acceptedBy.set(result, entry);
  }
  const usedEntries = new Set(acceptedBy.values());
  // Such an entry matches no finding itself, but hasn't lapsed.
  const acceptsOnlySummary = ({ entry, lapse }: LapsedEntry): boolean => lapse === 'unmatched' && usedEntries.has(entry);
  return {
    open: findings.filter((result) => !acceptedBy.has(result)),
    accepted: findings.flatMap((result) => {
      const entry = acceptedBy.get(result);
      return entry === undefined ? [] : [{ ...result, entry, reason: entry.reason }];
    }),
    lapsed: lapsed.filter((candidate) => !acceptsOnlySummary(candidate)),
    covered,
  };
}

interface EntryResults extends Pick<AppliedEntries, 'covered' | 'lapsed'> {
  /** For each accepted finding, the first entry that accepts it. */
  readonly acceptedBy: Map<CheckFinding, Acceptance>;
}

/** Applies each entry to the findings that it matches. */
function applyToMatches(
  findings: readonly CheckFinding[],
  entries: readonly Acceptance[],
  objects: ClusterObjects,
  now: number,
  hasEnded: EndTest,
): EntryResults {
  const findingsFor = createMatcher(findings, objects);
  const acceptedBy = new Map<CheckFinding, Acceptance>();
  const covered = new Map<Acceptance, readonly CheckFinding[]>();
  const lapsed: LapsedEntry[] = [];

  function isAcceptedInOwnRight(result: CheckFinding): boolean {
    const entry = acceptedBy.get(result);
    return entry !== undefined && entry.cause === undefined;
  }

  /** A cause that wasn't checked, such as a hard disk that a quick look leaves asleep, is taken to last as long as its entry. */
  function lastsAndIsAccepted(cause: AcceptedCause): boolean {
    const found = findingsFor({ ...cause, exact: true });
    if (found.length > 0) return found.some(isAcceptedInOwnRight);
    return withoutCause.some((entry) => isEntryFor(cause, entry) && !hasExpired(entry, now)) && !hasEnded(cause);
  }

  function lapseConsideringCause(entry: Acceptance, result: CheckFinding): Lapse | undefined {
    // An entry with a `cause` was accepted as the effect of another finding. It applies only while that lasts, and is accepted
    // in its own right.
    const isCauseGone = entry.cause !== undefined && !lastsAndIsAccepted(entry.cause);
    return isCauseGone ? 'cause-gone' : lapseOf(entry, result, objects, now);
  }

  // Entries with a `cause` go last, because they depend on what the others have accepted.
  const withoutCause = entries.filter(({ cause }) => cause === undefined);
  const withCause = entries.filter(({ cause }) => cause !== undefined);
  for (const entry of [...withoutCause, ...withCause]) {
    const matches = findingsFor(entry);
    const accepted = matches.filter((result) => lapseConsideringCause(entry, result) === undefined);
    covered.set(entry, accepted);
    for (const result of accepted) if (!acceptedBy.has(result)) acceptedBy.set(result, entry);
    if (accepted.length > 0) continue;
    // The entry accepts nothing. Its first match shows why, if it has one.
    const [firstMatch] = matches;
    const lapse = firstMatch === undefined ? undefined : lapseConsideringCause(entry, firstMatch);
    lapsed.push({ entry, lapse: lapse ?? 'unmatched' });
  }
  return { acceptedBy, covered, lapsed };
}

function isEntryFor(cause: AcceptedCause, { id, on = cause.on, fault = cause.fault, tag }: Acceptance): boolean {
  // An entry for a tag has a placeholder for the guest in its fault.
  return id === cause.id && on === cause.on && (tag !== undefined || fault === cause.fault);
}

/** Finds an entry that accepts a failure which this finding sums up. Neither that failure nor its cause need be there today. */
function findEntryForSummary(
  { check, finding, severity }: CheckFinding,
  entries: readonly Acceptance[],
  objects: ClusterObjects,
  now: number,
): Acceptance | undefined {
  if (check.sumsUp === undefined) return undefined;
  // Rebuild the findings that the summed-up check, such as "Backup job failing", would have made of the single failures.
  const summedUpCheck = { ...check, id: check.sumsUp };
  const failures = (finding.summedUp ?? []).map((objectAndFault) => ({
    check: summedUpCheck,
    finding: { ...finding, ...objectAndFault },
    severity,
  }));
  const failuresFor = createMatcher(failures, objects);
  return entries.find((entry) => failuresFor(entry).some((failure) => lapseOf(entry, failure, objects, now) === undefined));
}

type EntryTarget = Pick<Acceptance, 'id' | 'on' | 'exact' | 'fault' | 'tag' | 'server'>;

/** Returns a function that gives the findings which an entry is about, whether or not it still accepts them. */
function createMatcher(
  findings: readonly CheckFinding[],
  objects: ClusterObjects,
): (entry: EntryTarget) => readonly CheckFinding[] {
  const byCheck = groupBy(findings, ({ check }): string => check.id);
  const findByFullName = createFullNameLookup(findings);
  // Some faults move between objects: Ceph's `SLOW_OPS` can be on osd.1 today, and on osd.4 tomorrow. So an exact entry for
  // such a fault matches by its code, which is its first word, whichever object has it now.
  const moving = findings.filter(({ finding }) => finding.movesBetweenObjects === true);
  const movingByCode = groupBy(moving, ({ check, finding }) => `${check.id} ${codeOf(finding)}`);

  function matchByName(entry: EntryTarget): readonly CheckFinding[] {
    const { id, on, fault, exact } = entry;
    if (exact === true) {
      const movingMatches = movingByCode.get(`${id} ${codeOf({ fault })}`);
      if (movingMatches !== undefined) return movingMatches;
      if (on !== undefined) return findByFullName(id, on, fault);
    }
    // The entry isn't exact, or names no object.
    return matchLoosely(entry, byCheck.get(id) ?? [], objects);
  }
  return (entry) => matchByName(entry).filter(({ finding }) => matchesServerAndTag(entry, finding.on, objects));
}

/** Returns a function that finds a check's findings by their object's full name, and by their fault if one is given. */
function createFullNameLookup(
  findings: readonly CheckFinding[],
): (checkId: string, name: string, fault: string | undefined) => readonly CheckFinding[] {
  const keyOf = (checkId: string, name: string, fault?: string): string => JSON.stringify([checkId, name, fault]);
  // Index each finding under all its names, both with each of its faults and without a fault.
  const keyed = findings.flatMap((result) =>
    currentAndFormerNames(result.finding.on).flatMap((name) => [
      { key: keyOf(result.check.id, name), result },
      ...currentAndFormerFaults(result).map((fault) => ({ key: keyOf(result.check.id, name, fault), result })),
    ]),
  );
  const byKey = groupBy(keyed, ({ key }) => key);
  return (checkId, name, fault) => byKey.get(keyOf(checkId, name, fault))?.map(({ result }) => result) ?? [];
}

/** Matches an entry that can also name the object by its node, storage or guest, and in the wrong case. */
function matchLoosely(
  { on, fault }: EntryTarget,
  checkFindings: readonly CheckFinding[],
  objects: ClusterObjects,
): readonly CheckFinding[] {
  const hasFault = (result: CheckFinding): boolean =>
    fault === undefined || [...currentAndFormerFaults(result), faultOfAnyGuest(result)].includes(fault);
  const asWritten = namedBy({ on }, checkFindings, objects);
  if (asWritten.length > 0) return asWritten.filter(hasFault);
  return namedBy({ on: on && correctCase(on, objects) }, checkFindings, objects).filter(hasFault);
}

/**
 * Corrects the case of the nodes, storages and guests in a name: `PVE1/NAS` becomes `pve1/nas`. Ambiguous words stay as
 * typed.
 */
function correctCase(name: string, { places, guests }: ClusterObjects): string {
  const knownNames = [...places, ...[...guests.values()].flatMap((guest) => guest.name ?? [])];
  return name.replace(/[\w.-]+/g, (word) => speltAs(word, knownNames));
}

/** Returns the finding's fault, and the one that earlier releases recorded for it. */
function currentAndFormerFaults(result: CheckFinding): readonly string[] {
  const { formerFault } = result.finding;
  return formerFault === undefined ? [faultOf(result)] : [faultOf(result), formerFault];
}

/** Returns the object's name, and those that earlier releases recorded for it, which old entries still use. */
function currentAndFormerNames({ name, formerNames = [] }: FindingTarget): readonly string[] {
  return unique([name, ...formerNames]);
}

/** The findings that a name stands for. A guest's name counts only if nothing else is called that. */
export function namedBy<F extends CheckFinding>(
  { on }: Pick<Acceptance, 'on'>,
  findings: readonly F[],
  objects: ClusterObjects,
): readonly F[] {
  if (on === undefined) return findings;
  const direct = findings.filter(({ finding }) => directNamesOf(finding.on).includes(on));
  if (direct.length > 0 || objects.places.has(on)) return direct;
  return findings.filter(({ finding }) => guestNamesOf(finding.on, objects).includes(on));
}

/**
 * Returns the names by which an entry can match the object. `nodes` is left out, because an entry for one node mustn't
 * accept a finding that covers several.
 */
export function directNamesOf(on: FindingTarget): readonly string[] {
  return [...currentAndFormerNames(on), on.object, on.node, on.storage, on.vmid?.toString()].filter((name) => name !== undefined);
}

/** Returns, say, `web-01` and `100 web-01`. */
export function guestNamesOf(on: FindingTarget, objects: ClusterObjects): readonly string[] {
  const name = guestOf(on, objects)?.name;
  return name === undefined ? [] : [name, `${on.name} ${name}`];
}

export function matchesServerAndTag(
  { server, tag }: Pick<Acceptance, 'server' | 'tag'>,
  on: FindingTarget,
  { guests }: ClusterObjects,
): boolean {
  if (server !== undefined && server.toLowerCase() !== on.server) return false;
  if (tag === undefined) return true;
  const vmids = vmidsOf(on);
  const hasTag = (vmid: number): boolean =>
    guests.get(vmid)?.tags.some((guestTag) => guestTag.toLowerCase() === tag.toLowerCase()) === true;
  return vmids.length > 0 && vmids.every(hasTag);
}

export function guestOf({ vmid }: FindingTarget, { guests }: ClusterObjects): TaggedGuest | undefined {
  return vmid === undefined ? undefined : guests.get(vmid);
}

/**
 * Returns the finding's guest, or the one that its fault ends with, as in `vzdump 100`. Outside tasks and backups, that
 * number counts only if the finding lists the guest, because it may be a port.
 */
export function guestAtFault(result: CheckFinding, objects: ClusterObjects): TaggedGuest | undefined {
  const { on } = result.finding;
  if (on.vmid !== undefined) return guestOf(on, objects);
  const trailingNumber = Number(faultOf(result).split(' ').at(-1));
  const isVmid = vmidsOf(on).includes(trailingNumber) || ['tasks', 'backups'].includes(result.check.area);
  return isVmid ? objects.guests.get(trailingNumber) : undefined;
}

/** @param now in seconds since the epoch */
export function hasExpired({ until }: Acceptance, now: number): boolean {
  return until !== undefined && until < isoDay(now * 1000);
}

/** Returns why an entry no longer accepts a finding that it matches; undefined if it still does. */
function lapseOf(entry: Acceptance, result: CheckFinding, objects: ClusterObjects, now: number): Lapse | undefined {
  if (hasExpired(entry, now)) return 'expired';
  const { identity: guestWhenAccepted } = entry;
  if (isOtherGuest(guestWhenAccepted, guestAtFault(result, objects))) return 'other-guest';
  const isMoreSevereThanAccepted = entry.severity !== undefined && rankOf(result.severity) < rankOf(entry.severity);
  const hasBecomeFull = entry.untilFull === true && result.finding.stopsWrites !== undefined;
  return isMoreSevereThanAccepted || hasBecomeFull ? 'worse' : undefined;
}

/** Whether a VMID now belongs to a different guest. Unknown fields are ignored: a guest on an offline node has no name. */
export function isOtherGuest(recorded: GuestIdentity | undefined, present: GuestIdentity | undefined): boolean {
  if (recorded === undefined || present === undefined) return false;
  const differs = (key: keyof GuestIdentity): boolean =>
    recorded[key] !== undefined && present[key] !== undefined && recorded[key] !== present[key];
  return differs('type') || differs('name') || differs('created');
}
