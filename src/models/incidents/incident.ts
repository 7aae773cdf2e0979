/** An *incident* is a group of a timeline's events that have one cause. This file says what it holds, and how incidents rank. */

import { LEVELS, type Level } from '../../logs/digest.ts';
import type { Period } from '../../util/time/period.ts';
import type { PartInUse } from './shared-parts.ts';
import type { BootEvent, TimelineEvent } from './timeline.ts';

/** Its events can be on any node. The period runs from its first occurrence to the end of its last. */
export interface Incident extends Period {
  readonly level: Level;
  /** Its most informative event. For a boot, that is the problem just before the node went down, or else the boot itself. */
  readonly lead: TimelineEvent;
  /** Set if a node went down in it, and booted again. */
  readonly boot: BootEvent | undefined;
  /** Its errors, its warnings and its boot, the most informative first. */
  readonly events: readonly TimelineEvent[];
  /** The periods in which it occurred, oldest first. An incident that came back has several. */
  readonly episodes: readonly Period[];
  /** What it concerns, and when: storages, guests, OSDs and so on. */
  readonly parts: readonly PartInUse[];
  /** A sort key: lower is more important. */
  readonly rank: number;
}

/**
 * An ordinary incident has a rank from 0 to well below 100. These constants put boots and fencings before or after those:
 *
 *     from -200   an abrupt boot with a known cause
 *     -100        a fencing, or an abrupt boot without a known cause
 *     from 0      other incidents
 *     100         any other boot without a known cause
 */
export const RANK = { fencing: -100, bootWithoutCause: 100, abruptBootBonus: 200 };

/** Puts the most important incident first and, of two with the same rank, the earlier. */
export function byRank(a: Incident, b: Incident): number {
  return a.rank - b.rank || a.from - b.from;
}

export function isBootWithoutCause({ lead, boot }: Incident): boolean {
  return lead === boot;
}

export function worstLevelOf(items: readonly { readonly level: Level }[]): Level {
  return LEVELS.find((level) => items.some((item) => item.level === level)) ?? 'info';
}
