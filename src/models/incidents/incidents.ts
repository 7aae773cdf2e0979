/**
 * Groups a timeline's events into incidents: first on each node, and then across nodes where they concern the same part,
 * such as a storage.
 */

import { LEVELS, type Level } from '../../logs/digest.ts';
import { canEndNode, groupIntoIncidents, rankOfIncident, type Symptom, type Symptoms, spanOf } from '../../logs/incidents.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { MINUTE } from '../../util/time/durations.ts';
import type { Period } from '../../util/time/period.ts';
import { isTraceOf } from './fencing-events.ts';
import { groupBySharedPart, type PartInUse, partOfBoot, partsOf, withoutOverlaps } from './shared-parts.ts';
import type { TimelineEvent } from './timeline.ts';

/** The events that have one cause, on any node. Its period ends with the last time that it came back. */
export interface Incident extends Period {
  readonly level: Level;
  /** Its most informative event. For a boot, that is the problem just before the node went down, or else the boot itself. */
  readonly lead: TimelineEvent;
  readonly boot: TimelineEvent | undefined;
  /** Its errors, its warnings and its boot, the most informative first. */
  readonly events: readonly TimelineEvent[];
  /** Each time that it came, oldest first. */
  readonly episodes: readonly Period[];
  /** What it concerns, and when: storages, guests, OSDs and so on. */
  readonly parts: readonly PartInUse[];
  /** A sort key: lower is more important. */
  readonly rank: number;
}

interface EventSymptom extends Symptom {
  readonly event: TimelineEvent;
}

type SymptomGroup = Symptoms<EventSymptom>;

/**
 * A problem that begins this shortly before a node goes down belongs to its boot. An `info` event this near to an incident
 * belongs to that.
 */
const NEAR_SECONDS = 15 * MINUTE;

/**
 * Higher than any `rankOfIncident`, and the rank of a boot without a known cause. Subtracting it moves fencings and abrupt
 * boots ahead of all other incidents.
 */
const LAST_RANK = 100;

/**
 * Returns the incidents, the most important first.
 *
 * @param events in time order
 */
export function incidentsIn(events: readonly TimelineEvent[]): readonly Incident[] {
  const fencings = events.filter(({ fencing }) => fencing !== undefined);
  const byFencing = groupBy(events, (event) => findFencingBehind(event, fencings));
  const withoutFencing = byFencing.get(undefined) ?? [];
  const nodeIncidents = [...groupBy(withoutFencing, ({ node }) => node).values()].flatMap(incidentsOfNode);
  const fencingIncidents = fencings.map((event) => incidentOfFencing(event, byFencing.get(event) ?? [], events));
  return groupBySharedPart([...fencingIncidents, ...nodeIncidents])
    .map(mergeIncidents)
    .sort(byRank);
}

function findFencingBehind(event: TimelineEvent, fencings: readonly TimelineEvent[]): TimelineEvent | undefined {
  if (event.level === 'info' || isBoot(event)) return undefined;
  return fencings.findLast(({ node, fencing }) => {
    // What the fenced node logged before it went down stays with its boot, as the likely cause.
    const isFromFencedNode = event.node === node && event.source !== 'ha';
    return fencing !== undefined && !isFromFencedNode && isTraceOf(fencing, event);
  });
}

function isBoot({ previousEnd }: TimelineEvent): boolean {
  return previousEnd !== undefined;
}

function isBootWithoutCause({ lead, boot }: Incident): boolean {
  return lead === boot;
}

function byRank(a: Incident, b: Incident): number {
  return a.rank - b.rank || a.from - b.from;
}

/**
 * Builds the incident of a fencing and its traces on the other nodes. The node's next boot is one of its parts, so that it
 * merges with that boot's incident.
 */
function incidentOfFencing(event: TimelineEvent, effects: readonly TimelineEvent[], all: readonly TimelineEvent[]): Incident {
  const from = event.fencing?.from ?? event.time;
  const boot = all.find((other) => isBoot(other) && other.node === event.node && other.time > from);
  const events = [...new Set([event, ...effects])];
  const span = spanOf(events.map(({ time }) => ({ from: time, to: time })));
  const wentDownLater = (boot?.lastSeen ?? 0) > event.time;
  const parts = boot === undefined || wentDownLater ? [] : [partOfBoot(boot)];
  return { ...span, level: 'error', lead: event, boot: undefined, events, episodes: [span], parts, rank: -LAST_RANK };
}

/** Merges the incidents of one cause. The best-ranked one that is more than a bare boot provides the lead. */
function mergeIncidents(incidents: readonly [Incident, ...Incident[]]): Incident {
  if (incidents.length === 1) return incidents[0];
  const ranked = incidents.toSorted(byRank);
  const { lead } = ranked.find((incident) => !isBootWithoutCause(incident)) ?? incidents[0];
  const boot = incidents.find((candidate) => candidate.boot !== undefined)?.boot;
  const span = spanOf(incidents);
  return {
    ...span,
    level: worstOf(incidents.map(({ level }) => level)),
    lead,
    boot,
    events: [...new Set(ranked.flatMap(({ events }) => events))],
    episodes: boot === undefined ? withoutOverlaps(incidents.flatMap(({ episodes }) => episodes)) : [span],
    parts: incidents.flatMap(({ parts }) => parts),
    rank: Math.min(...incidents.map(({ rank }) => rank)),
  };
}

/** Whether an incident is an error that took a node or a guest down, is an unmistakable fault, or is still going on. */
export function isSerious({ level, events }: Incident): boolean {
  const goesOn = ({ keepsFailing, lines }: TimelineEvent): boolean => keepsFailing === true || lines?.isOngoingError === true;
  return level === 'error' && events.some((event) => isOutage(event) || goesOn(event) || event.lines?.fault !== undefined);
}

function isOutage({ previousEnd, source, outage }: TimelineEvent): boolean {
  return previousEnd === 'abrupt' || source === 'ha' || outage !== undefined;
}

/** Returns the incident for the headline: the first problem, unless that isn't serious and another took something down. */
export function worstIncident(incidents: readonly Incident[]): Incident | undefined {
  const problems = incidents.filter(isProblem);
  const [first] = problems;
  if (first === undefined || isSerious(first)) return first;
  return problems.find(({ level, events }) => level === 'error' && events.some(isOutage)) ?? first;
}

function isProblem(incident: Incident): boolean {
  if (incident.level === 'info') return false;
  return !isBootWithoutCause(incident) || incident.boot?.previousEnd === 'abrupt';
}

/** Returns the most important problem that isn't a boot. */
export function leadOf(incidents: readonly Incident[]): TimelineEvent | undefined {
  const problem = worstIncident(incidents.filter((incident) => !isBootWithoutCause(incident)));
  return problem && [problem.lead, ...problem.events].find(({ level }) => level !== 'info');
}

function incidentsOfNode(events: readonly TimelineEvent[]): readonly Incident[] {
  const boots = events.filter(isBoot);
  const notable = events.filter(({ level, outage }) => level !== 'info' || outage !== undefined);
  const symptoms = notable.filter((event) => !isBoot(event)).flatMap(symptomsOf);
  const groupsByNextBoot = groupBetweenBoots(symptoms, boots);
  const causes = boots.map((boot) => findCauseOfBoot(boot, groupsByNextBoot.get(boot) ?? []));
  const bootIncidents = boots.map((boot, index) => incidentOfBoot(boot, causes[index]));

  const otherGroups = [...groupsByNextBoot.values()].flat().filter((group) => !causes.includes(group));
  // Groups that the same event leads are recurrences of one incident.
  const groupsByLead = groupBy(otherGroups, ([lead]) => lead.event);
  return [...bootIncidents, ...[...groupsByLead.values()].map(toIncident)];
}

/** Symptoms are grouped only between two boots. The key `undefined` holds those since the last boot. */
function groupBetweenBoots(
  symptoms: readonly EventSymptom[],
  boots: readonly TimelineEvent[],
): ReadonlyMap<TimelineEvent | undefined, readonly SymptomGroup[]> {
  const byNextBoot = groupBy(symptoms, ({ from }) => boots.find(({ time }) => from < time));
  return new Map([...byNextBoot].map(([boot, before]) => [boot, groupIntoIncidents(before)]));
}

/** Returns a symptom for each time that an event came, because each can belong to another incident. */
function symptomsOf(event: TimelineEvent): readonly EventSymptom[] {
  const { time, level, vmid, lines, source, outage, episodes = [{ from: time, to: time }] } = event;
  const isOfTask = lines?.isOfTask ?? ['task', 'replication', 'log'].includes(source);
  const kind = { isOfTask, isOfClusterLog: source === 'log', isOutage: outage !== undefined };
  return episodes.map((episode) => ({ ...episode, ...kind, level, vmid, lines, event }));
}

/** Returns the symptoms just before the node went down that can be the reason. */
function findCauseOfBoot(boot: TimelineEvent, before: readonly SymptomGroup[]): SymptomGroup | undefined {
  const { previousEnd, wasQuiet, lastSeen } = boot;
  // Only the journal tells when a node went down, and the boot's own row says what asked for a clean shutdown.
  if (previousEnd === 'clean' || wasQuiet === true || lastSeen === undefined) return undefined;
  const canBeCause = ({ lines, from, to }: EventSymptom): boolean => {
    if (lines === undefined || !canEndNode(lines)) return false;
    // A fault only has to last until near the end; any other line must have begun then.
    const time = lines.fault === undefined ? from : to;
    return lastSeen - time <= NEAR_SECONDS;
  };
  const candidates = before.filter((group) => group[0].lines !== undefined && group.some(canBeCause));
  return candidates.toSorted((a, b) => rankOfIncident(a) - rankOfIncident(b))[0];
}

function incidentOfBoot(boot: TimelineEvent, cause: SymptomGroup | undefined): Incident {
  const causeIncident = cause === undefined ? undefined : toIncident([cause]);
  const from = causeIncident?.from ?? boot.time;
  const rank = causeIncident?.rank ?? LAST_RANK;
  return {
    from,
    to: boot.time,
    level: worstOf([boot.level, causeIncident?.level]),
    lead: causeIncident?.lead ?? boot,
    boot,
    events: [...(causeIncident?.events ?? []), boot],
    episodes: [{ from, to: boot.time }],
    parts: [partOfBoot(boot)],
    rank: boot.previousEnd === 'abrupt' ? rank - 2 * LAST_RANK : rank,
  };
}

/** @param occurrences the symptoms of each time that the same incident came, oldest first */
function toIncident(occurrences: readonly [SymptomGroup, ...SymptomGroup[]]): Incident {
  const events = [...new Set(occurrences.flat().map(({ event }) => event))];
  const spans = occurrences.map(spanOf);
  const firstSymptomAt = spanOf(spans).from;
  const earlierOnsets = events.flatMap(({ failingSince }) => failingSince ?? []).filter((time) => time < firstSymptomAt);
  const episodes = [...earlierOnsets.map((time) => ({ from: time, to: time })), ...spans];
  return {
    ...spanOf(episodes),
    level: worstOf(events.map(({ level }) => level)),
    lead: occurrences[0][0].event,
    boot: undefined,
    events,
    episodes,
    parts: occurrences.flatMap((symptoms) => symptoms.flatMap((symptom) => partsOf(symptom, symptom === symptoms[0]))),
    rank: Math.min(...occurrences.map(rankOfIncident)),
  };
}

function worstOf(levels: readonly (Level | undefined)[]): Level {
  return LEVELS.find((level) => levels.includes(level)) ?? 'info';
}

/**
 * Returns the incident of each event that has one. An event that is in several belongs to the one that it leads, or else to
 * the most important.
 *
 * @param incidents the most important first
 */
export function incidentByEvent(
  events: readonly TimelineEvent[],
  incidents: readonly Incident[],
): ReadonlyMap<TimelineEvent, Incident> {
  const byEvent = new Map<TimelineEvent, Incident>();
  for (const event of events) {
    if (event.level !== 'info' || event.isRoutine) continue;
    const incident = incidents.find((candidate) => isContextOf(event, candidate));
    if (incident !== undefined) byEvent.set(event, incident);
  }
  // Later entries replace earlier ones.
  const leastImportantFirst = incidents.toReversed();
  for (const incident of leastImportantFirst) {
    for (const event of incident.events) byEvent.set(event, incident);
  }
  for (const incident of leastImportantFirst) byEvent.set(incident.lead, incident);
  return byEvent;
}

/**
 * Whether an `info` event happened close to an incident. A cause needn't sound like a problem, and what people did just then
 * matters too.
 */
function isContextOf({ node, vmid, time }: TimelineEvent, { lead, boot, episodes }: Incident): boolean {
  const starts = episodes.map(({ from }) => from);
  const isOfOtherGuest = vmid !== undefined && lead.vmid !== undefined && vmid !== lead.vmid && boot === undefined;
  const moments = boot === undefined ? starts : [...starts, boot.lastSeen ?? boot.time, boot.time];
  return node === lead.node && !isOfOtherGuest && moments.some((moment) => Math.abs(moment - time) <= NEAR_SECONDS);
}
