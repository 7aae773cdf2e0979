/**
 * Finds the errors and warnings that are only side effects of planned work, mainly by their timing: a service is started or
 * restarted, a PCI device is handed over to a VM, or another node is shut down.
 */

import { groupBy } from '../util/collections/group-by.ts';
import { HOUR, MINUTE } from '../util/time/durations.ts';
import type { Period } from '../util/time/period.ts';
import { findServiceFailureReasons, programOf } from './service-programs.ts';
import type { Bucket } from './tally.ts';
import { isProblem, reportsProblem } from './tone.ts';

/**
 * Matches a service's stop or start. Instances (`name@x.service`) don't match: they stop and start with every log-in and
 * container.
 */
const SERVICE_CHANGE = /^(Stopping|Started) ([\w.-]+\.service)/;
const MAX_RESTART_SECONDS = 2 * MINUTE;
const RESTART_GRACE_SECONDS = 5;
const STARTS = /^Start(?:ing|ed) ([\w.-]+?)(?:@\S*)?\.service/;
const START_MESSAGE_SECONDS = 5;
const PASSED_THROUGH = /^vfio-pci (\S+): enabling device/;
const HANDOVER_SECONDS = 30;
const PEER_LEAVES = /Node (\d+) was shut down by sysadmin/;
/** How long complaints about a node that was shut down are expected. This is less than HA waits before it fences a node. */
const LEAVING_SECONDS = 30;
const COROSYNC_PEER_GONE = /\b(?:host: (?=\d+ )|Members left: (?=\d+$))(\d+)/;
const HA_PEER_GONE = /^node '[^']+': state changed from '\w+' => 'unknown'/;

/** @param buckets oldest first; each holds similar lines, logged from the time `first` to the time `last` */
export function findPlannedWorkEffects(buckets: readonly Bucket[]): ReadonlySet<Bucket> {
  const isDuringRestart = createRestartTest(buckets);
  const isStartMessage = createStartMessageTest(buckets);
  const isBeforeHandover = createHandoverTest(buckets);
  const isWhilePeerLeaves = createPeerShutdownTest(buckets);
  // What a daemon logged just before its service failed is a real problem, even during a restart.
  const failureReasons = findServiceFailureReasons(buckets);
  const isOfRestart: LineTest = (bucket) => (isDuringRestart(bucket) || isStartMessage(bucket)) && !failureReasons.has(bucket);

  // An unmistakable fault, such as a disk error, is never a mere side effect.
  const complaints = buckets.filter(({ template }) => isProblem(template.tone) && template.fault === undefined);
  return new Set(complaints.filter((bucket) => isOfRestart(bucket) || isBeforeHandover(bucket) || isWhilePeerLeaves(bucket)));
}

type LineTest = (bucket: Bucket) => boolean;

/** Tests for lines during a restart. A daemon complains of what it finds at every start, and others complain while it is away. */
function createRestartTest(buckets: readonly Bucket[]): LineTest {
  const restartsByHour = groupBy(findRestarts(buckets), ({ from }) => Math.floor(from / HOUR));
  return ({ template: { family }, first, last }) => {
    if (family === 'kernel' || family === 'systemd') return false;
    const hour = Math.floor(first / HOUR);
    return [hour - 1, hour].some((startHour) =>
      restartsByHour.get(startHour)?.some(({ from, to }) => from <= first && last <= to),
    );
  };
}

/** Tests for a daemon's announcement of its start, which can have any priority, even that of an error. */
function createStartMessageTest(buckets: readonly Bucket[]): LineTest {
  const systemdLines = buckets.filter(({ template }) => template.family === 'systemd');
  const startsByProgram = groupBy(systemdLines, ({ template }) => programOf(STARTS.exec(template.text)?.[1] ?? ''));
  return ({ template: { program, text }, first, last }) => {
    const isAround = (start: Bucket): boolean =>
      start.first - START_MESSAGE_SECONDS <= first && last <= start.last + START_MESSAGE_SECONDS;
    return startsByProgram.get(program)?.some(isAround) === true && !reportsProblem(text);
  };
}

/** Tests for a warning in which the host's driver reports the loss of a device that a VM is about to get. */
function createHandoverTest(buckets: readonly Bucket[]): LineTest {
  const handoversByDevice = groupBy(buckets, ({ template }) => PASSED_THROUGH.exec(template.text)?.[1] ?? '');
  return ({ template, first, place }) => {
    if (template.tone !== 'warning' || template.text.startsWith('vfio')) return false;
    const deviceHandovers = template.names.flatMap((device) => handoversByDevice.get(device) ?? []);
    return deviceHandovers.some((handover) => {
      const isLaterInJournal = handover.lastPlace > place;
      return isLaterInJournal && handover.first - first < HANDOVER_SECONDS;
    });
  };
}

/** Tests for lines that report the absence of a node that has just been shut down. */
function createPeerShutdownTest(buckets: readonly Bucket[]): LineTest {
  const peerShutdowns = buckets.filter(({ template }) => template.program === 'corosync' && PEER_LEAVES.test(template.text));
  return ({ template, first, last }) => {
    const justBefore = peerShutdowns.filter((shutdown) => shutdown.first <= first && last - shutdown.last < LEAVING_SECONDS);
    return justBefore.some((shutdown) => onlyReportsPeerGone(template, PEER_LEAVES.exec(shutdown.template.text)?.[1]));
  };
}

/**
 * Whether a line says no more than that this peer is gone. HA's lines give a name and no id, so any of them counts: if
 * another node is lost too, corosync reports that.
 */
function onlyReportsPeerGone({ program, text }: Bucket['template'], peerId: string | undefined): boolean {
  if (program === 'pve-ha-crm') return HA_PEER_GONE.test(text);
  return program === 'corosync' && (PEER_LEAVES.exec(text) ?? COROSYNC_PEER_GONE.exec(text))?.[1] === peerId;
}

/**
 * Returns the periods in which a service was restarted on purpose. systemd says "Stopping" only when it is asked to, not
 * when a service dies.
 */
function findRestarts(buckets: readonly Bucket[]): readonly Period[] {
  const stops = new Map<string, number>();
  const restarts: Period[] = [];
  for (const { template, first, boot } of buckets) {
    if (template.family !== 'systemd') continue;
    const [, change, service] = SERVICE_CHANGE.exec(template.text) ?? [];
    if (service === undefined) continue;
    const key = `${boot} ${service}`;
    const from = stops.get(key);
    if (change === 'Stopping') stops.set(key, first);
    else if (from !== undefined && first - from < MAX_RESTART_SECONDS) restarts.push({ from, to: first + RESTART_GRACE_SECONDS });
  }
  return restarts;
}
