/**
 * Selects what to show about one guest from its node's journal, and sorts it into lists. For VM 140, for example:
 *
 *     own      qm: VM 140 qmp command failed                                  it is about the VM
 *     below    kernel: igc eno7: NIC Link is Down                             the VM's network depends on eno7
 *     nearby   kernel: INFO: task sync:9 blocked for more than 122 seconds.   it came ten seconds before the VM's error
 *     ofBoot   systemd: a.target: Found ordering cycle on gizmo.socket/start  every start has failed since that boot
 *
 * A `Digest` is the summary of the node's journal, and a `LineGroup` a set of similar lines, logged from `first` to `last`.
 * A *complaint* is an error or a warning, or a problem that was logged only because a client asked.
 */

import type { Digest, LineGroup } from '../../logs/digest.ts';
import { complaintsIn } from '../../logs/digest-lines.ts';
import { faultTypeOf } from '../../logs/faults.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import type { Period } from '../../util/time/period.ts';
import type { GuestLines } from './guest-lines.ts';
import {
  distinctLines,
  failedStartsSince,
  isOfUnknownVm,
  linesAtTheTime,
  linesOfBoot,
  repeatsTaskStatus,
  wasLoggedIn,
} from './node-lines.ts';

/** Lines from this long before an unexpected stop may explain it. */
const BEFORE_STOP_SECONDS = 30;

/** Each list has its most important line first. */
export type GuestJournal = Readonly<ReturnType<typeof guestJournalIn>>;

/** What is known about the guest from outside the journal. */
export interface GuestPast {
  readonly guest: Pick<Guest, 'vmid' | 'type' | 'status'>;
  /** Lines with its VMID from before this time are about an earlier guest. */
  readonly since: number;
  /** Its tasks on this node. */
  readonly tasks: readonly Task[];
  /** When it had problems, going by anything but the journal. */
  readonly problemTimes: readonly Period[];
  /** Whether it last went down without a task. */
  readonly isUnasked: boolean;
  /** Whether it went down with its node, and is set to start with it. */
  readonly isDueAtBoot: boolean;
}

export function guestJournalIn(digest: Digest, lines: GuestLines, past: GuestPast) {
  const { guest, since: existsSince, tasks } = past;
  const { own: aboutGuest, below: aboutDependencies, ofNode: aboutNode, chronic: everydayLines } = lines;
  const isOfThisGuest = ({ last }: LineGroup): boolean => last > existsSince;
  const guestComplaints = complaintsIn(aboutGuest).filter(isOfThisGuest);
  // A daily (`chronic`) complaint about a disk or link is shown only if the guest is known to have had a problem.
  const dependencyComplaints = complaintsIn(aboutDependencies).filter(
    ({ whyShown }) => whyShown !== 'chronic' || past.problemTimes.length > 0,
  );
  const change = digest.settingChanges.get(guest.vmid);
  const boot = digest.boots.at(-1);

  // The node's other lines are shown only because of when they were logged.
  const allProblemTimes = collectProblemTimes(digest, guestComplaints, past);
  const coincidingLines = findCoincidingLines(aboutNode, allProblemTimes, past);
  const bootLines = boot === undefined ? [] : bootProblemsIfNotStarted(digest, boot.time, past);
  const nodeLines = withoutRepeats([...bootLines, ...coincidingLines], [...guestComplaints, ...dependencyComplaints]);
  return {
    /** Complaints about the guest, its storages and its passed-through devices, unless they only repeat a task's error. */
    own: guestComplaints.filter((group) => !repeatsTaskStatus(group, tasks)),
    /** Complaints about the pools, disks and links that those depend on. */
    below: dependencyComplaints,
    /** What went wrong in the node's last boot, if the guest should have started since and hasn't. */
    ofBoot: nodeLines.filter((group) => bootLines.includes(group)),
    /** What else the node logged while the guest had a problem. It needn't be the cause. */
    nearby: nodeLines.filter((group) => !bootLines.includes(group)),
    /** The complaints that ordinary days have too. */
    chronic: everydayLines.filter(isOfThisGuest),
    /** The last line that says that the guest was killed or crashed. */
    end: guestComplaints.filter((group) => showsGuestDied(group, guest)).toSorted((a, b) => b.last - a.last)[0],
    settingChange: change !== undefined && change.time > existsSince ? change : undefined,
    /** Its node's last boot, if no shutdown came before it. */
    crash: boot?.previousEnd === 'abrupt' ? boot : undefined,
  };
}

/** Adds the problems that the journal shows to those known already: an unexpected stop, and the start of each error. */
function collectProblemTimes(digest: Digest, complaints: readonly LineGroup[], past: GuestPast): readonly Period[] {
  const errorOnsets = complaints.filter(({ level }) => level === 'error').map(({ first }) => ({ from: first, to: first }));
  return [...past.problemTimes, ...unexpectedStopPeriods(digest.guestStops.get(past.guest.vmid), past), ...errorOnsets];
}

/** Drops the lines that repeat each other, or that are in `listed` already. */
function withoutRepeats(lines: readonly LineGroup[], listed: readonly LineGroup[]): readonly LineGroup[] {
  return distinctLines([...listed, ...lines]).filter((group) => !listed.includes(group));
}

/**
 * Returns the node's problems at these times. For a VM, it adds the kernel's lines that don't say which VM they are about,
 * such as `CPU 1/KVM/6044 took a split_lock trap`.
 */
function findCoincidingLines(
  nodeLines: readonly LineGroup[],
  times: readonly Period[],
  { guest, tasks }: GuestPast,
): readonly LineGroup[] {
  const problems = linesAtTheTime(nodeLines, times).filter((group) => !repeatsTaskStatus(group, tasks));
  const unknownVmLines = guest.type === 'qemu' ? nodeLines.filter(isOfUnknownVm) : [];
  return [...problems, ...unknownVmLines.filter((group) => times.some((time) => wasLoggedIn(group, time)))];
}

/**
 * Whether a line shows that the guest has a problem. A task's lines don't count, because its outcome shows that better. A line
 * that is nothing new, such as one that is logged on most days, counts only if it is an error.
 */
export function isSymptom({ level, isOfTask, isNothingNew }: LineGroup): boolean {
  if (isOfTask) return false;
  return isNothingNew === true ? level === 'error' : level !== 'info';
}

/** Returns the 30 seconds before the guest's last stop, if no task stopped it. */
function unexpectedStopPeriods(stoppedAt: number | undefined, { isUnasked: stoppedWithoutTask }: GuestPast): readonly Period[] {
  return stoppedWithoutTask && stoppedAt !== undefined ? [{ from: stoppedAt - BEFORE_STOP_SECONDS, to: stoppedAt }] : [];
}

/** Returns the problems of the node's boot if the guest should have started since, and hasn't. */
function bootProblemsIfNotStarted(
  digest: Digest,
  bootTime: number,
  { guest, tasks, isDueAtBoot }: GuestPast,
): readonly LineGroup[] {
  if (guest.status !== 'stopped') return [];
  // Empty if no start was tried since the boot, and undefined if one didn't fail.
  const failedStarts = failedStartsSince(bootTime, tasks);
  const hasStartedSince = failedStarts === undefined;
  if (hasStartedSince) return [];
  // Every start has failed, or none was tried although the guest starts at boot.
  return failedStarts.length > 0 || isDueAtBoot ? linesOfBoot(digest, bootTime, failedStarts) : [];
}

/** Whether the line reports a kill or a crash of the guest. Only a VM is one process; a container survives losing one. */
function showsGuestDied(group: LineGroup, { vmid, type }: GuestPast['guest']): boolean {
  return type === 'qemu' && group.vmids.includes(vmid) && faultTypeOf(group)?.course === 'fatal';
}
