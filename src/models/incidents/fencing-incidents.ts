/**
 * Makes one incident of a *fencing* (HA giving up on a lost node) and its effects on every node. Say that n2 is lost:
 *
 *     09:09  n2  kernel: eno1: link down          not an effect: it stays with n2's boot, as the likely cause
 *     09:09  n1  corosync: link 0 is down         an effect, at the start of the loss (`fencing.from`)
 *     09:11  n2  HA fences n2                     the incident's lead (`fencing.time`)
 *     09:12  n1  guest 140 of n2 fails to start   an effect, because HA moved it (`fencing.recoveries`)
 */

import { spanOf } from '../../logs/incidents.ts';
import { MAX_FENCING_SECONDS } from '../../pve/tasks/guest-moves.ts';
import { unique } from '../../util/collections/unique.ts';
import { MINUTE } from '../../util/time/durations.ts';
import type { Fencing } from './fencings.ts';
import { type Incident, RANK } from './incident.ts';
import { isOfCorosync, partOfBoot } from './shared-parts.ts';
import { type BootEvent, type FencingEvent, linesOf, type TimelineEvent } from './timeline.ts';

/** The nodes notice a lost link within this many seconds of each other. */
const NOTICED_WITHIN_SECONDS = 10;

/** Returns the fencing that caused an error or warning. If several fit, it is the latest. */
export function findFencingBehind(event: TimelineEvent, fencings: readonly FencingEvent[]): FencingEvent | undefined {
  if (event.level === 'info' || event.kind === 'boot') return undefined;
  return fencings.findLast(({ fencing }) => isEffectOf(fencing, event));
}

function isEffectOf(fencing: Fencing, event: TimelineEvent): boolean {
  const { time, node, vmid } = event;
  if (time < fencing.from - NOTICED_WITHIN_SECONDS || time > fencing.time + MAX_FENCING_SECONDS) return false;
  // HA's own events about the lost node: its manager fell silent, or it was fenced.
  if (event.source === 'ha') return node === fencing.node;
  // Anything else on the lost node may be why it went down.
  if (node === fencing.node) return false;
  // A guest's problem counts if HA moved that guest.
  if (vmid !== undefined) return fencing.recoveries.some((recovery) => recovery.vmid === vmid);
  // What corosync, Ceph and HA on the other nodes logged about the loss.
  const lines = linesOf(event);
  const isOfCluster = lines?.family === 'cluster' || isOfCorosync(lines) || lines?.program.startsWith('pve-ha-') === true;
  return isOfCluster && time <= fencing.time + MINUTE;
}

/** Builds a fencing's incident. The node's next boot is one of its `parts`, so that the boot's incident is merged with it. */
export function incidentOfFencing(lead: FencingEvent, effects: readonly TimelineEvent[], boots: readonly BootEvent[]): Incident {
  const { node, from: lostAt, time: fencedAt } = lead.fencing;
  const nextBoot = boots.find((boot) => boot.node === node && boot.time > lostAt);
  // If the node still logged after the fencing (`lastSeen`), its next boot has another reason.
  const wentDownLater = nextBoot?.lastSeen !== undefined && nextBoot.lastSeen > fencedAt;
  const parts = nextBoot === undefined || wentDownLater ? [] : [partOfBoot(nextBoot)];
  const events = unique([lead, ...effects]);
  const span = spanOf(events.map(({ time }) => ({ from: time, to: time })));
  return { ...span, level: 'error', lead, boot: undefined, events, episodes: [span], parts, rank: RANK.fencing };
}
