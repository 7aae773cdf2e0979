/**
 * Makes the incidents of one node. A *symptom* is one occurrence of a problem: a line that was logged in the morning and again
 * at night is one event, but two symptoms. Symptoms that belong together form a *group*, whose first is its *lead*:
 *
 *     02:00  storage 'nas' is not online, and a backup fails   a group
 *     06:30  out of memory, and a boot at 06:38                a group, and the boot that it caused: one incident
 *     14:00  storage 'nas' is not online                       a group with the same lead as at 02:00: one incident with that
 */

import { groupIntoIncidents, rankOfIncident, type Symptom, type Symptoms, spanOf } from '../../logs/incidents.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';
import { findCauseOfBoot, incidentOfBoot } from './boot-incidents.ts';
import { type Incident, worstLevelOf } from './incident.ts';
import { partsOf } from './shared-parts.ts';
import { linesOf, type TimelineEvent } from './timeline.ts';

type EventSymptom = Symptom & { readonly event: TimelineEvent };
type Group = Symptoms<EventSymptom>;

/** @param events of one node, in time order */
export function incidentsOfNode(events: readonly TimelineEvent[]): readonly Incident[] {
  // Group the symptoms between each two boots, so that no group spans a boot. Those since the last boot have no next one.
  const boots = events.filter((event) => event.kind === 'boot');
  const symptomsByNextBoot = groupBy(events.flatMap(symptomsOf), ({ from }) => boots.find(({ time }) => from < time));
  const groupsByNextBoot = new Map([...symptomsByNextBoot].map(([boot, symptoms]) => [boot, groupIntoIncidents(symptoms)]));

  // Each boot is an incident, together with the group that brought the node down.
  const causeByBoot = new Map(boots.map((boot) => [boot, findCauseOfBoot(boot, groupsByNextBoot.get(boot) ?? [])]));
  const bootIncidents = [...causeByBoot].map(([boot, cause]) => incidentOfBoot(boot, cause && incidentOfGroups([cause])));

  // Of the other groups, those that the same event leads are one incident that came back.
  const causes = new Set(causeByBoot.values());
  const oldestFirst = [...boots, undefined].flatMap((nextBoot) => groupsByNextBoot.get(nextBoot) ?? []);
  const otherGroups = oldestFirst.filter((group) => !causes.has(group));
  const groupsByLead = groupBy(otherGroups, ([lead]) => lead.event);
  return [...bootIncidents, ...[...groupsByLead.values()].map(incidentOfGroups)];
}

/** Returns a symptom for each occurrence of an error, a warning or a guest's outage. A boot has none, whatever its level. */
function symptomsOf(event: TimelineEvent): readonly EventSymptom[] {
  const { kind, time, level, vmid, source, episodes = [{ from: time, to: time }] } = event;
  const isOutage = kind === 'outage';
  if (kind === 'boot' || (level === 'info' && !isOutage)) return [];
  const lines = linesOf(event);
  const isOfClusterLog = source === 'log';
  const isOfTask = kind === 'run' || isOfClusterLog || lines?.isOfTask === true;
  return episodes.map((episode) => ({ ...episode, level, vmid, lines, isOfTask, isOfClusterLog, isOutage, event }));
}

/** @param groups those that one event leads: one for each time that it occurred, oldest first */
function incidentOfGroups(groups: readonly [Group, ...Group[]]): Incident {
  const [[{ event: lead }]] = groups;
  const events = unique(groups.flat().map(({ event }) => event));
  const spans = groups.map(spanOf);
  // A replication job's event is its last failed run, but the job may have been failing since long before.
  const onsets = events.filter((event) => event.kind === 'run').flatMap(({ failingSince }) => failingSince ?? []);
  const earlierOnsets = onsets.filter((time) => time < spanOf(spans).from);
  const episodes = [...earlierOnsets.map((time) => ({ from: time, to: time })), ...spans];
  const parts = groups.flatMap((group) => group.flatMap((symptom) => partsOf(symptom, { isLead: symptom === group[0] })));
  const rank = Math.min(...groups.map(rankOfIncident));
  return { ...spanOf(episodes), level: worstLevelOf(events), lead, boot: undefined, events, episodes, parts, rank };
}
