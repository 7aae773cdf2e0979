/**
 * Makes an incident of a node's boot and of what brought the node down, such as an out-of-memory kill just before its last line.
 *
 * A *symptom* is one occurrence of a problem. Those that belong together form a *group*, with the likeliest cause first. Only a
 * symptom from the journal has `lines`, where `fault` marks an unmistakable error.
 */

import { least } from 'd3-array';
import { canEndNode, rankOfIncident, type Symptom, type Symptoms } from '../../logs/incidents.ts';
import { MINUTE } from '../../util/time/durations.ts';
import { type Incident, RANK, worstLevelOf } from './incident.ts';
import { partOfBoot } from './shared-parts.ts';
import type { BootEvent } from './timeline.ts';

/** A problem can have brought a node down if it came this shortly before the node's last line. */
const LOOKBACK_SECONDS = 15 * MINUTE;

/**
 * Returns the group that may have brought the node down. If several may have, it is the most important.
 *
 * @param groups those since the boot before
 */
export function findCauseOfBoot<Group extends Symptoms<Symptom>>(boot: BootEvent, groups: readonly Group[]): Group | undefined {
  const { previousEnd, wasQuiet, lastSeen: lastLineAt } = boot;
  // After a clean shutdown, the boot's own row says what asked for it.
  if (previousEnd === 'clean') return undefined;
  // The node's last minutes had only the usual lines, or the journal doesn't show when it went down.
  if (wasQuiet === true || lastLineAt === undefined) return undefined;
  const ledByJournal = groups.filter(([lead]) => lead.lines !== undefined);
  const candidates = ledByJournal.filter((group) => group.some((symptom) => mayHaveEndedNode(symptom, lastLineAt)));
  return least(candidates, rankOfIncident);
}

function mayHaveEndedNode({ lines, from, to }: Symptom, lastLineAt: number): boolean {
  if (lines === undefined || !canEndNode(lines)) return false;
  // Say that the node's last line is from 10:00. A fault that has recurred since 08:00 counts if it lasted until 09:45. Any
  // other line must have begun at 09:45 or later.
  const time = lines.fault === undefined ? from : to;
  return lastLineAt - time <= LOOKBACK_SECONDS;
}

/** The incident runs from the cause to the boot, and the cause leads it. Without a cause, it is only the boot. */
export function incidentOfBoot(boot: BootEvent, cause: Incident | undefined): Incident {
  const { from, lead, rank } = cause ?? { from: boot.time, lead: boot, rank: RANK.bootWithoutCause };
  const span = { from, to: boot.time };
  const events = [...(cause?.events ?? []), boot];
  const bonus = boot.previousEnd === 'abrupt' ? RANK.abruptBootBonus : 0;
  const parts = [partOfBoot(boot)];
  return { ...span, level: worstLevelOf(events), lead, boot, events, episodes: [span], parts, rank: rank - bonus };
}
