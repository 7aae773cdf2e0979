/** Decides which incidents (groups of events with one cause) are serious, and which one a timeline's headline is about. */

import { type Incident, isBootWithoutCause } from './incident.ts';
import { isAbruptBoot, type TimelineEvent } from './timeline.ts';

/**
 * Returns the incident for the headline, which is normally the first problem. If that one isn't serious, an error that took a
 * node or guest down goes ahead of it.
 *
 * @param incidents the most important first
 */
export function worstIncident(incidents: readonly Incident[]): Incident | undefined {
  const problems = incidents.filter(isProblem);
  const [first] = problems;
  if (first === undefined || isSerious(first)) return first;
  return problems.find(({ level, events }) => level === 'error' && events.some(showsDowntime)) ?? first;
}

/** Returns the leading error or warning of the worst incident. Boots without a known cause are passed over. */
export function leadOf(incidents: readonly Incident[]): TimelineEvent | undefined {
  const worst = worstIncident(incidents.filter((incident) => !isBootWithoutCause(incident)));
  return worst && [worst.lead, ...worst.events].find(({ level }) => level !== 'info');
}

/** An error or warning is a problem. A boot without a known cause is one only if the node had gone down abruptly. */
function isProblem(incident: Incident): boolean {
  if (incident.level === 'info') return false;
  return !isBootWithoutCause(incident) || isAbruptBoot(incident.lead);
}

/** Whether an incident is an error that took a node or a guest down, is an unmistakable fault, or is still going on. */
export function isSerious({ level, events }: Incident): boolean {
  return level === 'error' && events.some(isSeriousEvent);
}

function isSeriousEvent(event: TimelineEvent): boolean {
  if (event.kind === 'journal') return event.lines.fault !== undefined || event.lines.isOngoingError === true;
  if (event.kind === 'run') return event.keepsFailing === true;
  return showsDowntime(event);
}

/** Whether a node went down abruptly, a guest went down or hangs, or HA has lost a node: it fell silent, or was fenced. */
function showsDowntime(event: TimelineEvent): boolean {
  return isAbruptBoot(event) || event.kind === 'outage' || event.source === 'ha';
}
