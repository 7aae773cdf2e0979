/**
 * Groups a timeline's events into *incidents*, so that one cause is reported once. These four events make two incidents:
 *
 *     10:00:00  n1  kernel: I/O error, dev sda, sector 8    incident 1, and its *lead* (the most informative event)
 *     10:00:10  n1  a task of guest 140 fails               incident 1
 *     10:00:20  n1  a task of guest 141 fails               incident 1
 *     10:13:30  n1  another task of guest 140 fails         incident 2, because it comes too late to be an effect
 */

import { spanOf } from '../../logs/incidents.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';
import { findFencingBehind, incidentOfFencing } from './fencing-incidents.ts';
import { byRank, type Incident, isBootWithoutCause, worstLevelOf } from './incident.ts';
import { incidentsOfNode } from './node-incidents.ts';
import { groupBySharedPart, withoutOverlaps } from './shared-parts.ts';
import type { TimelineEvent } from './timeline.ts';

/**
 * Returns the incidents, the most important first.
 *
 * @param events in time order
 */
export function incidentsIn(events: readonly TimelineEvent[]): readonly Incident[] {
  // 1. Each fencing (HA giving up on a lost node) takes the events that it caused.
  const fencings = events.filter((event) => event.kind === 'fencing');
  const boots = events.filter((event) => event.kind === 'boot');
  const byFencing = groupBy(events, (event) => findFencingBehind(event, fencings));
  const fencingIncidents = fencings.map((fencing) => incidentOfFencing(fencing, byFencing.get(fencing) ?? [], boots));

  // 2. The other events are grouped on each node.
  const otherEvents = byFencing.get(undefined) ?? [];
  const nodeIncidents = [...groupBy(otherEvents, ({ node }) => node).values()].flatMap(incidentsOfNode);

  // 3. Incidents are merged if they concern the same part at the same time, such as a storage that fails on two nodes.
  const withSameCause = groupBySharedPart([...fencingIncidents, ...nodeIncidents]);
  return withSameCause.map(mergeIncidents).sort(byRank);
}

/** Merges the incidents of one cause. The most important one provides the lead, unless it is only a boot. */
function mergeIncidents(incidents: readonly [Incident, ...Incident[]]): Incident {
  if (incidents.length === 1) return incidents[0];
  const ranked = incidents.toSorted(byRank);
  const { lead } = ranked.find((incident) => !isBootWithoutCause(incident)) ?? incidents[0];
  const [boot] = incidents.flatMap((incident) => incident.boot ?? []);
  const span = spanOf(incidents);
  return {
    ...span,
    level: worstLevelOf(incidents),
    lead,
    boot,
    events: unique(ranked.flatMap(({ events }) => events)),
    // An incident with a boot counts as one episode.
    episodes: boot === undefined ? withoutOverlaps(incidents.flatMap(({ episodes }) => episodes)) : [span],
    parts: incidents.flatMap(({ parts }) => parts),
    rank: Math.min(...incidents.map(({ rank }) => rank)),
  };
}
