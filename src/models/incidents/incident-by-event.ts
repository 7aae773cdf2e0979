/**
 * Decides under which incident (a group of events with one cause) each event of a timeline is shown. An incident holds only its
 * problems and its boot, but harmless events around it are shown with it as *context*: a cause needn't sound like a problem, and
 * what people did just then matters too.
 */

import { MINUTE } from '../../util/time/durations.ts';
import type { Incident } from './incident.ts';
import type { TimelineEvent } from './timeline.ts';

const CONTEXT_SECONDS = 15 * MINUTE;

/**
 * Returns the incident of each event that has one: the incident that it leads, or else one that holds it, or else one whose
 * context it is. If several fit, the most important wins.
 *
 * @param incidents the most important first
 */
export function incidentByEvent(
  events: readonly TimelineEvent[],
  incidents: readonly Incident[],
): ReadonlyMap<TimelineEvent, Incident> {
  const byEvent = new Map<TimelineEvent, Incident>();
  const assignIfFree = (event: TimelineEvent, incident: Incident | undefined): void => {
    if (incident !== undefined && !byEvent.has(event)) byEvent.set(event, incident);
  };
  for (const incident of incidents) assignIfFree(incident.lead, incident);
  for (const incident of incidents) for (const event of incident.events) assignIfFree(event, incident);
  for (const event of events) assignIfFree(event, findIncidentNear(event, incidents));
  return byEvent;
}

/** Returns the incident whose context an event is. Only an `info` event can be context, and not one that happens every day. */
function findIncidentNear(event: TimelineEvent, incidents: readonly Incident[]): Incident | undefined {
  if (event.level !== 'info' || event.isRoutine) return undefined;
  return incidents.find((incident) => isContextOf(event, incident));
}

/** Whether an event happened on an incident's node, close to a time when the incident began, or the node went down or booted. */
function isContextOf({ node, vmid, time }: TimelineEvent, { lead, boot, episodes }: Incident): boolean {
  const isOfOtherGuest = vmid !== undefined && lead.vmid !== undefined && vmid !== lead.vmid;
  // Another guest's event is unrelated, unless the whole node went down.
  if (node !== lead.node || (isOfOtherGuest && boot === undefined)) return false;
  const moments = [...episodes.map(({ from }) => from), boot?.lastSeen, boot?.time];
  return moments.some((moment) => moment !== undefined && Math.abs(moment - time) <= CONTEXT_SECONDS);
}
