/**
 * Groups a timeline's events into *incidents*, so that one cause is reported once. These four events make two incidents:
 *
 *     10:00:00  n1  kernel: I/O error, dev sda, sector 8    incident 1, and its *lead* (the most informative event)
 *     10:00:10  n1  a task of guest 140 fails               incident 1
 *     10:00:20  n1  a task of guest 141 fails               incident 1
 *     10:13:30  n1  another task of guest 140 fails         incident 2, because it comes too late to be an effect
 *
 * There are three steps:
 * 1. Each fencing (HA giving up on a lost node) takes the events that it caused.
 * 2. The other events are grouped on each node. Each boot is an incident too, together with what brought the node down.
 * 3. Incidents are merged if they concern the same *part* at the same time, such as a storage that fails on two nodes.
 *
 * Only a boot has `previousEnd`, which says how the node had gone down; its `lastSeen` is the time of the last line before it.
 * Only a journal event has `lines`, where `fault` marks an unmistakable error. `outage` marks a guest that went down or hangs.
 */

import { LEVELS, type Level } from '../../logs/digest.ts';
import { canEndNode, groupIntoIncidents, rankOfIncident, type Symptom, type Symptoms, spanOf } from '../../logs/incidents.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { MINUTE } from '../../util/time/durations.ts';
import type { Period } from '../../util/time/period.ts';
import { isTraceOf } from './fencing-events.ts';
import { groupBySharedPart, type PartInUse, partOfBoot, partsOf, withoutOverlaps } from './shared-parts.ts';
import type { TimelineEvent } from './timeline.ts';

/** Events that have one cause, on any node. The period runs from its first occurrence to the end of its last. */
export interface Incident extends Period {
  readonly level: Level;
  /** Its most informative event. For a boot, that is the problem just before the node went down, or else the boot itself. */
  readonly lead: TimelineEvent;
  readonly boot: TimelineEvent | undefined;
  /** Its errors, its warnings and its boot, the most informative first. */
  readonly events: readonly TimelineEvent[];
  /** The periods in which it occurred, oldest first. An incident that came back has several. */
  readonly episodes: readonly Period[];
  /** What it concerns, and when: storages, guests, OSDs and so on. */
  readonly parts: readonly PartInUse[];
  /** A sort key: lower is more important. */
  readonly rank: number;
}

/** One occurrence of an event. A line that was logged in the morning and again at night gives two symptoms. */
interface EventSymptom extends Symptom {
  readonly event: TimelineEvent;
}

/** Symptoms of one node that belong together, the lead first. */
type SymptomGroup = Symptoms<EventSymptom>;

/**
 * A problem that begins this shortly before a node goes down belongs to its boot. An `info` event this near to an incident
 * belongs to that.
 */
const NEAR_SECONDS = 15 * MINUTE;

/**
 * `rankOfIncident` gives a rank from 0 to well below 100. These constants put boots and fencings before or after those:
 *
 *     from -200   an abrupt boot with a known cause
 *     -100        a fencing, or an abrupt boot without a known cause
 *     from 0      other incidents
 *     100         any other boot without a known cause
 */
const UNEXPLAINED_BOOT_RANK = 100;
const FENCING_RANK = -100;
const ABRUPT_BOOT_BONUS = 200;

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

/** Returns the fencing that caused an error or warning, such as corosync's complaints on the other nodes. */
function findFencingBehind(event: TimelineEvent, fencings: readonly TimelineEvent[]): TimelineEvent | undefined {
  if (event.level === 'info' || isBoot(event)) return undefined;
  return fencings.findLast(({ node, fencing }) => {
    // What the fenced node logged before it went down stays with its boot, as the likely cause. HA's own events about that
    // node, such as the fencing itself, do belong to the fencing.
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
 * Builds the incident of a fencing and its effects. The node's next boot is listed as one of its parts, so that the two
 * incidents are merged in step 3.
 */
function incidentOfFencing(event: TimelineEvent, effects: readonly TimelineEvent[], all: readonly TimelineEvent[]): Incident {
  const troubleBeganAt = event.fencing?.from ?? event.time;
  const nextBoot = all.find((other) => isBoot(other) && other.node === event.node && other.time > troubleBeganAt);
  const events = [...new Set([event, ...effects])];
  const span = spanOf(events.map(({ time }) => ({ from: time, to: time })));
  // If the node still logged after the fencing, its next boot has another reason.
  const wentDownLater = nextBoot?.lastSeen !== undefined && nextBoot.lastSeen > event.time;
  const parts = nextBoot === undefined || wentDownLater ? [] : [partOfBoot(nextBoot)];
  return { ...span, level: 'error', lead: event, boot: undefined, events, episodes: [span], parts, rank: FENCING_RANK };
}

/** Merges the incidents of one cause. The best-ranked one that is more than an unexplained boot provides the lead. */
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
    // An incident with a boot counts as one episode.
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

/** Whether a node went down abruptly or was fenced, its HA manager fell silent, or a guest went down or hangs. */
function isOutage({ previousEnd, source, outage }: TimelineEvent): boolean {
  return previousEnd === 'abrupt' || source === 'ha' || outage !== undefined;
}

/**
 * Returns the incident for the headline, which is normally the highest-ranked problem. If that one isn't serious, an error
 * that took a node or guest down goes ahead of it.
 */
export function worstIncident(incidents: readonly Incident[]): Incident | undefined {
  const problems = incidents.filter(isProblem);
  const [first] = problems;
  if (first === undefined || isSerious(first)) return first;
  return problems.find(({ level, events }) => level === 'error' && events.some(isOutage)) ?? first;
}

/** An error or warning is a problem. A boot without a known cause is one only if the node had gone down abruptly. */
function isProblem(incident: Incident): boolean {
  if (incident.level === 'info') return false;
  return !isBootWithoutCause(incident) || incident.boot?.previousEnd === 'abrupt';
}

/** Returns the leading error or warning of the worst incident. Boots without a known cause are passed over. */
export function leadOf(incidents: readonly Incident[]): TimelineEvent | undefined {
  const problem = worstIncident(incidents.filter((incident) => !isBootWithoutCause(incident)));
  return problem && [problem.lead, ...problem.events].find(({ level }) => level !== 'info');
}

/** Step 2: makes an incident of each boot and its likely cause, and groups the node's other symptoms into further ones. */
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

/**
 * Groups the symptoms so that no group spans a boot. Returns the groups under the boot that followed them; the key
 * `undefined` holds those since the last boot.
 */
function groupBetweenBoots(
  symptoms: readonly EventSymptom[],
  boots: readonly TimelineEvent[],
): ReadonlyMap<TimelineEvent | undefined, readonly SymptomGroup[]> {
  const byNextBoot = groupBy(symptoms, ({ from }) => boots.find(({ time }) => from < time));
  return new Map([...byNextBoot].map(([boot, before]) => [boot, groupIntoIncidents(before)]));
}

/** Returns a symptom for each occurrence of an event, because each can belong to a different incident. */
function symptomsOf(event: TimelineEvent): readonly EventSymptom[] {
  const { time, level, vmid, lines, source, outage, episodes = [{ from: time, to: time }] } = event;
  // A journal event says itself whether a task logged it. For any other, its source decides.
  const isOfTask = lines?.isOfTask ?? ['task', 'replication', 'log'].includes(source);
  const kind = { isOfTask, isOfClusterLog: source === 'log', isOutage: outage !== undefined };
  return episodes.map((episode) => ({ ...episode, ...kind, level, vmid, lines, event }));
}

/** Returns the group that may have brought the node down, such as an out-of-memory kill just before its last line. */
function findCauseOfBoot(boot: TimelineEvent, before: readonly SymptomGroup[]): SymptomGroup | undefined {
  const { previousEnd, wasQuiet, lastSeen } = boot;
  // After a clean shutdown, the boot's own row says what asked for it.
  if (previousEnd === 'clean') return undefined;
  // The node's last minutes had only the usual lines, or the journal doesn't show when it went down.
  if (wasQuiet === true || lastSeen === undefined) return undefined;
  const canBeCause = ({ lines, from, to }: EventSymptom): boolean => {
    if (lines === undefined || !canEndNode(lines)) return false;
    // Say that the node's last line is from 10:00. A fault that has recurred since 08:00 counts if it lasted until 09:45. Any
    // other line must have begun at 09:45 or later.
    const time = lines.fault === undefined ? from : to;
    return lastSeen - time <= NEAR_SECONDS;
  };
  const isLedByJournalLine = ([lead]: SymptomGroup): boolean => lead.lines !== undefined;
  const candidates = before.filter((group) => isLedByJournalLine(group) && group.some(canBeCause));
  return candidates.toSorted((a, b) => rankOfIncident(a) - rankOfIncident(b))[0];
}

function incidentOfBoot(boot: TimelineEvent, cause: SymptomGroup | undefined): Incident {
  const causeIncident = cause === undefined ? undefined : toIncident([cause]);
  const from = causeIncident?.from ?? boot.time;
  const rank = causeIncident?.rank ?? UNEXPLAINED_BOOT_RANK;
  return {
    from,
    to: boot.time,
    level: worstOf([boot.level, causeIncident?.level]),
    lead: causeIncident?.lead ?? boot,
    boot,
    events: [...(causeIncident?.events ?? []), boot],
    episodes: [{ from, to: boot.time }],
    parts: [partOfBoot(boot)],
    rank: boot.previousEnd === 'abrupt' ? rank - ABRUPT_BOOT_BONUS : rank,
  };
}

/** Makes one incident of the groups that one event leads: one group for each time that it occurred, oldest first. */
function toIncident(occurrences: readonly [SymptomGroup, ...SymptomGroup[]]): Incident {
  const events = [...new Set(occurrences.flat().map(({ event }) => event))];
  const [[firstLead]] = occurrences;
  const spans = occurrences.map(spanOf);
  const firstSymptomAt = spanOf(spans).from;
  // A replication job's event is its last failed run, but the job may have been failing since long before (`failingSince`).
  const earlierOnsets = events.flatMap(({ failingSince }) => failingSince ?? []).filter((time) => time < firstSymptomAt);
  const episodes = [...earlierOnsets.map((time) => ({ from: time, to: time })), ...spans];
  return {
    ...spanOf(episodes),
    level: worstOf(events.map(({ level }) => level)),
    lead: firstLead.event,
    boot: undefined,
    events,
    episodes,
    parts: occurrences.flatMap((symptoms) =>
      symptoms.flatMap((symptom) => partsOf(symptom, { isLead: symptom === symptoms[0] })),
    ),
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
  // First the `info` events, which join an incident that they are close to. Everyday ones join none.
  for (const event of events) {
    if (event.level !== 'info' || event.isRoutine) continue;
    const incident = incidents.find((candidate) => isContextOf(event, candidate));
    if (incident !== undefined) byEvent.set(event, incident);
  }
  // Then each incident's own events, and last the leads. A later entry replaces an earlier one.
  const leastImportantFirst = incidents.toReversed();
  for (const incident of leastImportantFirst) {
    for (const event of incident.events) byEvent.set(event, incident);
  }
  for (const incident of leastImportantFirst) byEvent.set(incident.lead, incident);
  return byEvent;
}

/**
 * Whether an `info` event happened on an incident's node, close to its start or its boot. Such an event is worth showing: a
 * cause needn't sound like a problem, and what people did just then matters too.
 */
function isContextOf({ node, vmid, time }: TimelineEvent, { lead, boot, episodes }: Incident): boolean {
  const starts = episodes.map(({ from }) => from);
  // Another guest's event is unrelated, unless the whole node went down.
  const isOfOtherGuest = vmid !== undefined && lead.vmid !== undefined && vmid !== lead.vmid && boot === undefined;
  const moments = boot === undefined ? starts : [...starts, boot.lastSeen ?? boot.time, boot.time];
  return node === lead.node && !isOfOtherGuest && moments.some((moment) => Math.abs(moment - time) <= NEAR_SECONDS);
}
