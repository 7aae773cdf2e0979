/** Decides which events lead the answer, and which a short one keeps. */

import { groupBy } from '../../collections/group-by.ts';
import { isHaReport } from '../../logs/digest-lines.ts';
import { faultTypeOf } from '../../logs/faults.ts';
import { QUOTED_PROGRAMS } from '../../logs/quoted-programs.ts';
import { HOUR, MINUTE } from '../../time/durations.ts';
import type { Grade, TimelineEvent } from './timeline.ts';

/** How many more severe events of one source and node go ahead of its first event of each grade. */
const HANDICAP: Readonly<Record<Grade, number>> = { error: 0, warning: 2, info: 4 };
/** Beyond this place, a digest's lines are effects, or only unusual. */
const TOP_PLACES = 10;
/** An info this near to the lead or to a boot is part of that story. */
const CONTEXT_S = 15 * MINUTE;
const HA_REACTS_S = 2 * MINUTE;
/** The kernel looks every two minutes for tasks that have hung for two minutes. */
const HANG_REPORTED_S = 4 * MINUTE;

/**
 * The trouble that most likely began it all. The journal names causes, and the other sources mostly their effects.
 *
 * @param events in time order
 */
export function leadOf(events: readonly TimelineEvent[]): TimelineEvent | undefined {
  const trouble = events.filter(({ grade, after }) => grade !== 'info' && after === undefined);
  const first = firstTroubleIn(trouble);
  if (first === undefined) return undefined;
  if (!isOfHa(first)) return trouble.find((event) => isHangBehind(event, first)) ?? first;
  const behind = trouble.filter((event) => !isOfHa(event) && isError(event) && isBehind(event, first));
  return behind.find(({ lines }) => lines !== undefined) ?? behind[0] ?? first;
}

/** Only Proxmox's own timeouts give way. One of the kernel or a storage daemon names what the task hangs on. */
function isHangBehind({ lines, node, time }: TimelineEvent, first: TimelineEvent): boolean {
  if (faultTypeOf(lines)?.course !== 'late' || node !== first.node) return false;
  const isOfProxmox = QUOTED_PROGRAMS.proxmox.some((name) => name === first.lines?.program);
  const delay = time - first.time;
  return isOfProxmox && /\btime(?:d )?out\b/.test(first.lines?.example ?? '') && delay >= 0 && delay <= HANG_REPORTED_S;
}

function isOfHa({ lines }: TimelineEvent): boolean {
  return lines !== undefined && isHaReport(lines);
}

/** Whether an event can be what HA reports on. */
function isBehind({ node, vmid, time, source }: TimelineEvent, report: TimelineEvent): boolean {
  const isRelated = vmid === undefined ? node === report.node && source !== 'log' : vmid === report.vmid;
  return isRelated && Math.abs(report.time - time) <= HA_REACTS_S;
}

function firstTroubleIn(trouble: readonly TimelineEvent[]): TimelineEvent | undefined {
  // smartd repeats its count of bad sectors all day, so that line is just before everything.
  const causes = trouble.filter(({ place, lines }) => place === 0 && faultTypeOf(lines)?.course !== 'background');
  const cause = causes.find(({ lines }) => lines?.fault !== undefined) ?? causes.find(isError) ?? causes[0];
  // Anyone can make the cluster log report a failed log-in.
  const error = trouble.find((event) => isError(event) && event.source !== 'log' && !isOutranked(event, cause));
  if (cause === undefined) return error ?? trouble.find(isError) ?? trouble[0];
  if (error === undefined || isError(cause)) return cause;
  const isJustBefore = cause.time <= error.time && error.time - (cause.lines?.last ?? cause.time) < HOUR;
  return isJustBefore ? cause : error;
}

/** The digest has weighed a node's earlier errors against its first line. */
function isOutranked({ place, node, time, lines }: TimelineEvent, first: TimelineEvent | undefined): boolean {
  if (first === undefined || place === undefined || lines?.fault !== undefined) return false;
  return node === first.node && time < first.time;
}

function isError({ grade }: TimelineEvent): boolean {
  return grade === 'error';
}

/**
 * The events worth a row, most telling first. The sources and nodes take turns, so that a noisy one can't push out the others.
 * Within each, the digest's order counts, or else how near an event is to the lead.
 */
export function rankEvents(events: readonly TimelineEvent[]): readonly TimelineEvent[] {
  const lead = leadOf(events);
  const focus = (lead ?? events.findLast(({ after }) => after !== undefined) ?? events.at(-1))?.time ?? 0;
  const nearestFirst = events
    .filter((event) => isError(event) || (event.place ?? 0) < TOP_PLACES)
    .sort((a, b) => Math.abs(a.time - focus) - Math.abs(b.time - focus));
  const lanes = groupBy(nearestFirst, ({ source, node, grade, isRoutine }) =>
    [source, node, grade, isRoutine === true].join(' '),
  );
  const waits = new Map([...lanes.values()].flatMap((lane) => lane.map((event, at) => [event, waitOf(event, at)] as const)));
  const wait = (event: TimelineEvent): number => (event === lead ? -1 : (waits.get(event) ?? 0));
  const anchors = events.filter((event) => event === lead || event.after !== undefined);
  return nearestFirst.sort((a, b) => tierOf(a, anchors) - tierOf(b, anchors) || wait(a) - wait(b));
}

/** Trouble and its context come first, then the errors that are effects, then other infos, and then routine. */
function tierOf({ grade, place, time, isRoutine }: TimelineEvent, anchors: readonly TimelineEvent[]): number {
  if (isRoutine === true) return 3;
  if (place !== undefined && place >= TOP_PLACES) return 1;
  // A node's most unusual line can be a fault that doesn't sound like one.
  if (grade !== 'info' || place === 0) return 0;
  return anchors.some((anchor) => Math.abs(anchor.time - time) <= CONTEXT_S) ? 0 : 2;
}

function waitOf({ grade, place, after }: TimelineEvent, inLane: number): number {
  if (after !== undefined) return inLane;
  // The digest has weighed its lines by their severity already.
  if (place !== undefined) return place / 2 + Number(grade === 'info');
  return inLane + HANDICAP[grade];
}
