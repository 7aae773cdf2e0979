/** Groups the trouble of one node into incidents, and decides which line leads. The digest and the timeline both ask here. */

import { MINUTE } from '../util/time/durations.ts';
import type { Period } from '../util/time/period.ts';
import type { LineGroup } from './digest.ts';
import { isHaReport } from './digest-lines.ts';
import { faultTypeOf } from './faults.ts';
import { UNIT } from './fold-lines.ts';

/** One time that something went wrong. */
export interface Symptom extends Period {
  readonly level: LineGroup['level'];
  readonly vmid: number | undefined;
  /** Undefined if it isn't from the journal. */
  readonly lines: LineGroup | undefined;
  /** True for the outcome of a task, and for what a task logs. */
  readonly isOfTask: boolean;
  readonly isOfClusterLog?: boolean;
  /** True for a guest that went down or stopped responding. */
  readonly isOutage?: boolean;
}

/** Most telling first. */
export type Symptoms<T> = readonly [T, ...T[]];

/** From the most telling to the least. Of two symptoms of one kind, the earlier leads, as it is the likelier cause. */
const KINDS = [
  'fault', // from the table of faults
  'line', // any other quoted line of the journal
  'outage', // a guest that went down or hangs
  'event', // a failed task, a silent HA manager, a peak
  'effect', // a line that says what became of something, and not why
  'vague', // a warning only by its priority or its numbers, and not by its words
  'chronic', // a line that most days have
  'hearsay', // a line of which only the program is known, or one of the cluster log, where anyone can fail to log in
] as const;

/** Trouble that begins within this time of other trouble is taken for the same incident. */
export const SAME_INCIDENT_S = 2 * MINUTE;
/** So is trouble within this time, if the earlier trouble goes on or the same daemon reports both. */
const SLOW_INCIDENT_S = 15 * MINUTE;
const MAX_COMPARED = 10;
/** These speak for many devices and services. */
const GENERAL_PROGRAMS = ['kernel', 'systemd'];
/** A Ceph daemon's last words. */
export const CEPH_CRASH = /\*\*\* Caught signal/;
/** A daemon waited in vain. The reason is in another line. */
const CEPH_EFFECT = /heartbeat_check: no reply|\bslow (?:ops|requests?)\b/;

/** @param symptoms of one node, between two of its boots */
export function groupIntoIncidents<T extends Symptom>(symptoms: readonly T[]): readonly Symptoms<T>[] {
  const incidents: [T, ...T[]][] = [];
  for (const symptom of symptoms.toSorted(bySecond)) {
    const current = incidents
      .slice(-MAX_COMPARED)
      .findLast((incident) => incident.slice(-MAX_COMPARED).some((earlier) => leadsTo(earlier, symptom)));
    if (current === undefined) incidents.push([symptom]);
    else current.push(symptom);
  }
  return incidents.map(orderSymptoms);
}

/** After its likeliest cause comes the worst that came of it. */
function orderSymptoms<T extends Symptom>(incident: [T, ...T[]]): Symptoms<T> {
  const [lead, ...others] = incident.sort((a, b) => rankOf(a) - rankOf(b));
  const isSerious = ({ lines }: T): boolean => faultTypeOf(lines)?.grade === 'serious';
  const errors = others.filter(({ level }) => level === 'error');
  return [lead, ...new Set([...others.filter(isSerious), ...errors, ...others])];
}

/** Lower is more telling: errors go ahead of warnings, and among those, the kind of the leading symptom decides. */
export function rankOfIncident(incident: Symptoms<Symptom>): number {
  const isError = incident.some(({ level }) => level === 'error');
  let level = isError ? 0 : 1;
  // What is logged on most days counts one level less.
  if (isChronic(incident[0].lines)) level += 1;
  return level * KINDS.length + rankOf(incident[0]);
}

/** The first of each list, then the second of each, and so on, so that the effects of one incident don't hide another. */
export function interleave<T>(lists: readonly (readonly T[])[]): readonly T[] {
  const all = lists.flatMap((list) => list.map((item, position) => ({ item, turn: position })));
  return all.sort((a, b) => a.turn - b.turn).map(({ item }) => item);
}

/** From the first start to the last end. */
export function spanOf(periods: readonly Period[]): Period {
  return { from: Math.min(...periods.map(({ from }) => from)), to: Math.max(...periods.map(({ to }) => to)) };
}

/** Tasks are dated in whole seconds, and so are lines before 9.2.4. Within a second, the given order stays. */
function bySecond(a: Symptom, b: Symptom): number {
  return Math.floor(a.from) - Math.floor(b.from);
}

function rankOf(symptom: Symptom): number {
  return KINDS.indexOf(kindOf(symptom));
}

function kindOf(symptom: Symptom): (typeof KINDS)[number] {
  const { lines } = symptom;
  if (symptom.isOutage === true) return 'outage';
  if (lines === undefined) return symptom.isOfClusterLog === true ? 'hearsay' : 'event';
  if (lines.example === undefined) return 'hearsay';
  if (isChronic(lines)) return 'chronic';
  if (isEffect(lines)) return 'effect';
  if (lines.isVague === true) return 'vague';
  const fault = faultTypeOf(lines);
  // A line before a hang or a reset can name its reason.
  return fault === undefined || fault.course === 'late' || fault.course === 'final' ? 'line' : 'fault';
}

/** Such lines are just before everything, so they explain nothing new. */
function isChronic(lines: LineGroup | undefined): boolean {
  return lines?.isOld === true || faultTypeOf(lines)?.course === 'background';
}

/** Whether such trouble, logged just before a node went down, can be why. */
export function canEndNode(lines: LineGroup): boolean {
  const isOfUnit = lines.family === 'systemd' && UNIT.test(lines.example ?? '');
  return !isChronic(lines) && !isOfUnit && !isMail(lines) && !isGuestFault(lines);
}

function isMail(lines: LineGroup | undefined): boolean {
  return lines?.family === 'mail';
}

/** A guest has crashed, or has reached its own limit. */
function isGuestFault(lines: LineGroup | undefined): boolean {
  return faultTypeOf(lines)?.part === 'guest';
}

/** HA, systemd and Ceph say what became of a guest or of Ceph's daemons, and Proxmox VE that it gave up waiting. */
function isEffect(lines: LineGroup): boolean {
  const { family, vmids, example = '' } = lines;
  if (family === 'systemd') return vmids.length > 0 || /^ceph-\w+@/.test(example);
  if (lines.program.startsWith('ceph-')) return CEPH_EFFECT.test(example) || CEPH_CRASH.test(example);
  return isHaReport(lines) || (family === 'proxmox' && /\btime(?:d )?out\b/.test(example));
}

function leadsTo(earlier: Symptom, later: Symptom): boolean {
  if (isChronic(earlier.lines) !== isChronic(later.lines) || !canAffect(earlier, later)) return false;
  // Old trouble that goes on would take in everything. A job's last failure still belongs with the lines of its earlier ones.
  if (later.from - earlier.from > SLOW_INCIDENT_S)
    return isSameGuest(earlier, later) && Math.abs(later.from - earlier.to) <= SAME_INCIDENT_S;
  const isLate = faultTypeOf(later.lines)?.course === 'late';
  return later.from - earlier.to <= (isLate ? 2 * SAME_INCIDENT_S : SAME_INCIDENT_S) || isSameDaemon(earlier, later);
}

/** A node's trouble can hit any of its guests. That of a guest or a task stays its own, unless it comes with a fault of the node. */
function canAffect(earlier: Symptom, later: Symptom): boolean {
  if (isMail(earlier.lines) !== isMail(later.lines)) return false;
  if (earlier.vmid !== undefined && later.vmid !== undefined) return earlier.vmid === later.vmid;
  // If the journal doesn't say whose fault it was, any line after it can be its effect.
  if (isGuestFault(earlier.lines)) return later.lines?.fault === undefined && earlier.vmid === undefined;
  if (earlier.lines?.fault !== undefined || later.lines?.fault !== undefined) return true;
  // A line that goes on and on would take in whatever happens to any guest meanwhile.
  if (later.isOutage === true || (later.vmid !== undefined && later.from - earlier.from > SAME_INCIDENT_S)) return false;
  return earlier.vmid === undefined && (!earlier.isOfTask || later.isOfTask);
}

function isSameGuest(first: Symptom, second: Symptom): boolean {
  return first.vmid !== undefined && first.vmid === second.vmid;
}

function isSameDaemon({ lines: first }: Symptom, { lines: second }: Symptom): boolean {
  return first !== undefined && first.program === second?.program && !GENERAL_PROGRAMS.includes(first.program);
}
