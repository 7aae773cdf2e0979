/**
 * Groups the symptoms of one node (journal lines, failed tasks, outages) into incidents, by their times and guests. Each
 * incident is led by its likeliest cause. The summary of a journal and the timeline both use this.
 *
 * A fault here is an unmistakable error from the table in faults.ts, such as a failed write to a disk.
 */

import { MINUTE } from '../util/time/durations.ts';
import type { Period } from '../util/time/period.ts';
import type { Level, LineGroup } from './digest.ts';
import { isHaReport } from './digest-lines.ts';
import { faultTypeOf } from './faults.ts';
import { SYSTEMD_UNIT } from './fold-lines.ts';

/** One time that something went wrong. */
export interface Symptom extends Period {
  readonly level: Level;
  /** The guest that it concerns. Undefined if it concerns the node, or the guest isn't known. */
  readonly vmid: number | undefined;
  /** Undefined if it isn't from the journal. */
  readonly lines: LineGroup | undefined;
  /** True for the outcome of a task, and for what a task logs. */
  readonly isOfTask: boolean;
  readonly isOfClusterLog?: boolean;
  /** True for a guest that went down or stopped responding. */
  readonly isOutage?: boolean;
}

/** The symptoms of one incident, the most informative first. */
export type Symptoms<T> = readonly [T, ...T[]];

/**
 * The kinds of symptom, the most informative first. Of two symptoms of one kind, the earlier leads, as it is the likelier
 * cause.
 */
const KINDS = [
  'fault', // from the table of faults
  'line', // any other quoted line of the journal
  'outage', // a guest that went down or hangs
  'event', // a failed task, a silent HA manager, a peak
  'effect', // a line that says what became of something, and not why
  'vague', // a warning only by its priority or its numbers, and not by its words
  'chronic', // a line that most days have
  'unverifiable', // a line whose text can't be shown, or one of the cluster log, where anyone can fail to log in
] as const;

/** A problem that begins within this time of another is taken for the same incident. */
export const SAME_INCIDENT_S = 2 * MINUTE;
/** An effect begins at most this long after its cause began, unless both concern the same guest. */
const MAX_EFFECT_DELAY_S = 15 * MINUTE;
/** A symptom is compared with this many of the latest incidents, and with this many of the latest symptoms of each. */
const MAX_COMPARED = 10;
/** Programs that report on many devices and services, so that two of their lines needn't be related. */
const GENERAL_PROGRAMS = ['kernel', 'systemd'];
/** What a Ceph daemon logs when it crashes. */
export const CEPH_CRASH = /\*\*\* Caught signal/;
/** A daemon waited in vain. The reason is in another line. */
const CEPH_EFFECT = /heartbeat_check: no reply|\bslow (?:ops|requests?)\b/;

/** @param symptoms of one node, between two of its boots */
export function groupIntoIncidents<T extends Symptom>(symptoms: readonly T[]): readonly Symptoms<T>[] {
  const incidents: [T, ...T[]][] = [];
  for (const symptom of symptoms.toSorted(bySecond)) {
    const current = incidents
      .slice(-MAX_COMPARED)
      .findLast((incident) => incident.slice(-MAX_COMPARED).some((earlier) => isSameIncident(earlier, symptom)));
    if (current === undefined) incidents.push([symptom]);
    else current.push(symptom);
  }
  return incidents.map(orderSymptoms);
}

/** Puts the likeliest cause first, and then its worst consequences. */
function orderSymptoms<T extends Symptom>(incident: [T, ...T[]]): Symptoms<T> {
  const [lead, ...others] = incident.sort((a, b) => rankOfKind(a) - rankOfKind(b));
  const isSerious = ({ lines }: T): boolean => faultTypeOf(lines)?.seriousness === 'serious';
  const errors = others.filter(({ level }) => level === 'error');
  return [lead, ...new Set([...others.filter(isSerious), ...errors, ...others])];
}

/** Returns a sort key, lowest first: errors go ahead of warnings, and within each, the kind of the leading symptom decides. */
export function rankOfIncident(incident: Symptoms<Symptom>): number {
  const [lead] = incident;
  const hasError = incident.some(({ level }) => level === 'error');
  let levelRank = hasError ? 0 : 1;
  // A chronic error ranks with the warnings, and a chronic warning after them.
  if (isChronic(lead.lines)) levelRank += 1;
  return levelRank * KINDS.length + rankOfKind(lead);
}

/** The first of each list, then the second of each, and so on, so that the effects of one incident don't hide another. */
export function interleave<T>(lists: readonly (readonly T[])[]): readonly T[] {
  const entries = lists.flatMap((list) => list.map((item, position) => ({ item, position })));
  return entries.sort((a, b) => a.position - b.position).map(({ item }) => item);
}

/** From the first start to the last end. */
export function spanOf(periods: readonly Period[]): Period {
  return { from: Math.min(...periods.map(({ from }) => from)), to: Math.max(...periods.map(({ to }) => to)) };
}

/**
 * Compares in whole seconds, because tasks have no finer time, and nor have lines before Proxmox VE 9.2.4. Within a second,
 * the given order stays.
 */
function bySecond(a: Symptom, b: Symptom): number {
  return Math.floor(a.from) - Math.floor(b.from);
}

function rankOfKind(symptom: Symptom): number {
  return KINDS.indexOf(kindOf(symptom));
}

function kindOf(symptom: Symptom): (typeof KINDS)[number] {
  const { lines } = symptom;
  if (symptom.isOutage === true) return 'outage';
  if (lines === undefined) return symptom.isOfClusterLog === true ? 'unverifiable' : 'event';
  const isTextWithheld = lines.example === undefined;
  if (isTextWithheld) return 'unverifiable';
  if (isChronic(lines)) return 'chronic';
  if (isEffect(lines)) return 'effect';
  if (lines.isVague === true) return 'vague';
  const fault = faultTypeOf(lines);
  if (fault === undefined) return 'line';
  // These faults rank as ordinary lines, so that an earlier line, which may name their reason, can lead.
  const isHangOrReset = fault.course === 'late' || fault.course === 'final';
  return isHangOrReset ? 'line' : 'fault';
}

/** Whether the lines are logged all the time. They then precede every incident, and explain none. */
function isChronic(lines: LineGroup | undefined): boolean {
  return lines?.isNothingNew === true || faultTypeOf(lines)?.course === 'background';
}

/** Whether these lines, logged just before a node went down, can be the reason. */
export function canEndNode(lines: LineGroup): boolean {
  const isOfUnit = lines.family === 'systemd' && SYSTEMD_UNIT.test(lines.example ?? '');
  return !isChronic(lines) && !isOfUnit && !isMail(lines) && !isGuestFault(lines);
}

function isMail(lines: LineGroup | undefined): boolean {
  return lines?.family === 'mail';
}

/** Whether a guest has crashed, or has reached its own limit. */
function isGuestFault(lines: LineGroup | undefined): boolean {
  return faultTypeOf(lines)?.part === 'guest';
}

/**
 * Whether the lines report only a consequence: HA, systemd and Ceph say what became of a guest or of Ceph's daemons, and
 * Proxmox VE that it gave up waiting.
 */
function isEffect(lines: LineGroup): boolean {
  const { family, vmids, example = '' } = lines;
  if (family === 'systemd') return vmids.length > 0 || /^ceph-\w+@/.test(example);
  if (lines.program.startsWith('ceph-')) return CEPH_EFFECT.test(example) || CEPH_CRASH.test(example);
  return isHaReport(lines) || (family === 'proxmox' && /\btime(?:d )?out\b/.test(example));
}

function isSameIncident(earlier: Symptom, later: Symptom): boolean {
  // Chronic lines form incidents of their own, and so do problems with mail.
  if (isChronic(earlier.lines) !== isChronic(later.lines)) return false;
  if (isMail(earlier.lines) !== isMail(later.lines)) return false;
  return canSpreadTo(earlier, later) && followsSoonEnough(earlier, later);
}

function followsSoonEnough(earlier: Symptom, later: Symptom): boolean {
  const secondsSinceStart = later.from - earlier.from;
  const secondsSinceEnd = later.from - earlier.to;
  if (secondsSinceStart > MAX_EFFECT_DELAY_S) {
    // A long-running problem would absorb all that happens meanwhile. So it takes in only what happens to its own guest
    // around its end, such as a job's last failure after the lines of its earlier ones.
    return isSameGuest(earlier, later) && Math.abs(secondsSinceEnd) <= SAME_INCIDENT_S;
  }
  const isLoggedLate = faultTypeOf(later.lines)?.course === 'late';
  const maxPause = isLoggedLate ? 2 * SAME_INCIDENT_S : SAME_INCIDENT_S;
  return secondsSinceEnd <= maxPause || isSameDaemon(earlier, later);
}

/** Whether the earlier symptom can have caused the later, going by what each concerns: the node, a guest or a task. */
function canSpreadTo(earlier: Symptom, later: Symptom): boolean {
  if (namesGuest(earlier) && namesGuest(later)) return isSameGuest(earlier, later);
  if (isGuestFault(earlier.lines)) {
    // If the journal doesn't say which guest it was, anything but another fault can be the effect.
    return !namesGuest(earlier) && !isFault(later);
  }
  return isFault(earlier) || isFault(later) || canSpreadWithoutFault(earlier, later);
}

/** Without a fault, a guest's problem doesn't spread, a task's spreads only to tasks, and none explains an outage. */
function canSpreadWithoutFault(earlier: Symptom, later: Symptom): boolean {
  if (namesGuest(earlier)) return false;
  if (earlier.isOfTask && !later.isOfTask) return false;
  if (later.isOutage === true) return false;
  // A guest must be hit right at the start, or a line that keeps repeating would absorb whatever happens to any guest.
  const hitsGuestLate = namesGuest(later) && later.from - earlier.from > SAME_INCIDENT_S;
  return !hitsGuestLate;
}

function namesGuest({ vmid }: Symptom): boolean {
  return vmid !== undefined;
}

function isFault({ lines }: Symptom): boolean {
  return lines?.fault !== undefined;
}

function isSameGuest(first: Symptom, second: Symptom): boolean {
  return first.vmid !== undefined && first.vmid === second.vmid;
}

function isSameDaemon({ lines: first }: Symptom, { lines: second }: Symptom): boolean {
  return first !== undefined && first.program === second?.program && !GENERAL_PROGRAMS.includes(first.program);
}
