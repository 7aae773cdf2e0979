/**
 * Lists the reasons against a reboot. The plan's `safe`, its `ready` and its first lines all follow from this one list.
 *
 * Suppose that VM 100 isn't set to start at boot, and that a disk move of VM 101 is running:
 *
 *     guests stay off   certain       "100 won't come back"
 *     transfers run     not certain   "the disk move of 101 must end first"
 *
 * A certain reason makes `safe` say `no`. With only the second, it would say `unknown`, and with neither, `yes`.
 */

import type { CheckFinding } from '../../findings/check.ts';
import type { ReversedJob } from '../../pve/ha/replication-status.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import type { WriteStop } from '../storage/write-stop.ts';
import { guestsWithDisksOn, mayLackVnet, type RebootEffects } from './reboot-effects.ts';
import type { Step } from './reboot-steps.ts';

type Reason =
  | { readonly kind: 'node is cut off' | 'quorum is lost' | 'quorum is unknown' | 'Ceph is damaged' }
  | { readonly kind: 'checks are incomplete' | 'guests are hidden' }
  | { readonly kind: 'Ceph stalls'; readonly stall: NonNullable<RebootEffects['ceph']> }
  | { readonly kind: 'other guests stall' | 'guests are unread'; readonly guests: readonly Guest[] }
  | { readonly kind: 'HA gets stuck' | 'HA is unpredictable' | 'VNet may be missing'; readonly steps: readonly Step[] }
  | { readonly kind: 'guests stay off' | 'guests failed to start'; readonly steps: readonly Step[] }
  | { readonly kind: 'boot does harm' | 'pools have faults'; readonly findings: readonly CheckFinding[] }
  | { readonly kind: 'nodes are leaving' | 'nodes are silent'; readonly nodes: readonly string[] }
  | { readonly kind: 'newer data is overwritten'; readonly jobs: readonly ReversedJob[] }
  | { readonly kind: 'transfers run'; readonly tasks: readonly Task[] }
  | { readonly kind: 'writes fail'; readonly stops: readonly WriteStop[] };

export type RebootReason = Reason & {
  /** True if the reboot would do harm; false if it only may. */
  readonly isCertain: boolean;
};

/** Returns the reasons in the order in which to say them: first the harm that is foreseen, then the doubts. */
export function listReasonsAgainst(effects: RebootEffects): readonly RebootReason[] {
  const doubts = listDoubts(effects).map((doubt) => ({ ...doubt, isCertain: false }));
  return [...listDangers(effects), ...doubts];
}

function listDangers(effects: RebootEffects): readonly RebootReason[] {
  const { model, quorum, ceph: stall, cephDamage, lostStorages, stalled, steps, findings } = effects;
  const harmful = findings.filter(({ isHarmful }) => isHarmful);
  const otherHarm = harmful.filter(({ finding }) => finding.cutsOffNode !== true);
  const stuck = steps.filter(({ action }) => action === 'stop it first');
  const stayingOff = steps.filter(({ staysOff }) => staysOff !== undefined);

  const dangers: RebootReason[] = [];
  if (harmful.some(({ finding }) => finding.cutsOffNode === true)) dangers.push({ kind: 'node is cut off', isCertain: true });
  if (quorum === 'lost') dangers.push({ kind: 'quorum is lost', isCertain: true });
  if (stall?.isCertain === true) dangers.push({ kind: 'Ceph stalls', stall, isCertain: true });
  if (cephDamage !== undefined) dangers.push({ kind: 'Ceph is damaged', isCertain: true });
  if (stalled.length > 0) {
    // It isn't always certain that a storage goes down with the node.
    const surelyLost = lostStorages.filter(({ isCertain }) => isCertain);
    const isCertain = guestsWithDisksOn(model, stalled, surelyLost).length > 0;
    dangers.push({ kind: 'other guests stall', guests: stalled, isCertain });
  }
  if (stuck.length > 0) dangers.push({ kind: 'HA gets stuck', steps: stuck, isCertain: true });
  if (stayingOff.length > 0) dangers.push({ kind: 'guests stay off', steps: stayingOff, isCertain: true });
  if (otherHarm.length > 0) dangers.push({ kind: 'boot does harm', findings: otherHarm, isCertain: true });
  return dangers;
}

function listDoubts(effects: RebootEffects): readonly Reason[] {
  const { model, quorum, ceph: stall, steps, reversedJobs, leavingNodes, neededSilentNodes, transfers } = effects;
  const { poolFaults, writeStops, unread, isCutShort } = effects;
  const failedBefore = steps.filter(({ guest, failedStart }) => failedStart !== undefined && isActive(guest));
  const stepsOfHa = steps.filter(({ isHaActing }) => isHaActing);
  const unpredictable = stepsOfHa.filter(({ action }) => action === "can't tell");
  const withoutVnet = stepsOfHa.filter(mayLackVnet);

  const doubts: Reason[] = [];
  if (reversedJobs.length > 0) doubts.push({ kind: 'newer data is overwritten', jobs: reversedJobs });
  if (leavingNodes.length > 0) doubts.push({ kind: 'nodes are leaving', nodes: leavingNodes });
  if (neededSilentNodes.length > 0) doubts.push({ kind: 'nodes are silent', nodes: neededSilentNodes });
  if (transfers.length > 0) doubts.push({ kind: 'transfers run', tasks: transfers });
  if (poolFaults.length > 0) doubts.push({ kind: 'pools have faults', findings: poolFaults });
  if (quorum === 'unknown') doubts.push({ kind: 'quorum is unknown' });
  if (stall?.isCertain === false) doubts.push({ kind: 'Ceph stalls', stall });
  if (writeStops.length > 0) doubts.push({ kind: 'writes fail', stops: writeStops });
  if (failedBefore.length > 0) doubts.push({ kind: 'guests failed to start', steps: failedBefore });
  if (unpredictable.length > 0) doubts.push({ kind: 'HA is unpredictable', steps: unpredictable });
  if (withoutVnet.length > 0) doubts.push({ kind: 'VNet may be missing', steps: withoutVnet });
  if (unread.length > 0) doubts.push({ kind: 'guests are unread', guests: unread });
  if (isCutShort) doubts.push({ kind: 'checks are incomplete' });
  if (!model.facts.allGuests) doubts.push({ kind: 'guests are hidden' });
  return doubts;
}
