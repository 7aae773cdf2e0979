/** Turns HA's fencing of a node into one timeline event, and recognises the other events that it causes on every node. */

import { isoMinute } from '../../answer/units.ts';
import { MAX_FENCING_SECONDS } from '../../pve/tasks/guest-moves.ts';
import { MINUTE } from '../../util/time/durations.ts';
import { type Fencing, fencingStory } from './fencings.ts';
import { isOfCorosync } from './shared-parts.ts';
import type { TimelineEvent } from './timeline.ts';

/** The nodes notice a lost link within this many seconds of each other. */
const NOTICED_WITHIN_SECONDS = 10;

export function fencingEvent(fencing: Fencing): TimelineEvent {
  const { node, time } = fencing;
  const timeOfDay = isoMinute(time).slice('YYYY-MM-DDT'.length);
  const what = fencingStory(fencing, `at ${timeOfDay}`).join('; ');
  return { time, source: 'ha', level: 'error', node, vmid: undefined, what, name: 'fencing', fencing };
}

/**
 * Whether an event belongs to the fencing: what corosync, Ceph and HA logged about the loss of the node, or an event of a
 * guest that HA moved, such as a failed start.
 */
export function isTraceOf({ node, from, time: fencedAt, recoveries }: Fencing, event: TimelineEvent): boolean {
  const { time, vmid, lines, source } = event;
  if (time < from - NOTICED_WITHIN_SECONDS || time > fencedAt + MAX_FENCING_SECONDS) return false;
  if (vmid !== undefined) return recoveries.some((recovery) => recovery.vmid === vmid);
  if (source === 'ha') return event.node === node;
  const isOfCluster = lines?.family === 'cluster' || isOfCorosync(lines) || lines?.program.startsWith('pve-ha-') === true;
  return isOfCluster && time <= fencedAt + MINUTE;
}
