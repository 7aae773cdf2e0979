/** Reads which guests are behind a node's load, for the answer about the node or about a guest on it. */

import { attempt } from '../../api/attempt.ts';
import { NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import { thresholdOf } from '../../config/health-thresholds.ts';
import type { RankedFinding } from '../../findings/check.ts';
import type { SubjectExamination } from '../../health/subject/examine-subject.ts';
import { mayHaveUncountedIo, uncountedIoGaps } from '../../models/guests/container-io.ts';
import type { Explained } from '../../models/metrics/explain.ts';
import type { Call } from '../../pve/api/call.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import type { Guest, Inventory, Node } from '../../pve/inventory/inventory.ts';
import { readRecentIoDelay } from '../../pve/nodes/read-io-delay.ts';
import { cpuLoad, diskLoad, isBusy, isShortOf, type Load, memoryLoad } from './node-load.ts';
import { readDiskUse } from './read-disk-use.ts';

interface LoadSymptoms {
  readonly findings: readonly RankedFinding[];
  readonly ioDelay: number | undefined;
  readonly waitsForDisks: boolean;
  readonly isCpuBusy: boolean;
}

export function activeGuestsOn({ node }: Node, { guests }: Inventory): readonly Guest[] {
  return guests.filter((guest) => guest.node === node && isActive(guest));
}

/** Describes each resource that is under load, with its top users. Sends requests only if the node has IO delay. */
export async function readLoads(
  call: Call,
  inventory: Inventory,
  node: Node,
  symptoms: LoadSymptoms,
): Promise<Reading<readonly Load[]>> {
  const { findings, ioDelay, waitsForDisks, isCpuBusy } = symptoms;
  const guests = activeGuestsOn(node, inventory);
  const diskUse = waitsForDisks ? await readDiskUse(call, inventory, node.node) : NOT_ASKED;
  const mayMissUser = waitsForDisks && guests.some((guest) => mayHaveUncountedIo(guest, inventory.storages));
  const loads = [
    ...(diskUse.data === undefined ? [] : [diskLoad(ioDelay, guests, diskUse.data, mayMissUser)]),
    ...(isCpuBusy || isShortOf('cpu', findings) ? [cpuLoad(node, guests)] : []),
    ...(isShortOf('memory', findings) ? [memoryLoad(guests)] : []),
  ];
  return withGaps(loads, diskUse, uncountedIoGaps(mayMissUser));
}

/** Returns the loads on a running guest's node. The checks judge an hour's mean, so there can be a load without a finding. */
export async function readLoadsAround(
  call: Call,
  { guest, inventory, history }: { readonly guest: Guest; readonly inventory: Inventory; readonly history: readonly Explained[] },
  { findings, run: checksRun }: SubjectExamination,
): Promise<Reading<readonly Load[] | undefined>> {
  const node = inventory.nodes.find((candidate) => candidate.node === guest.node && candidate.status === 'online');
  if (node === undefined || !isActive(guest)) return NOT_ASKED;
  const { thresholds } = call.session.health;
  // If the IO delay check ran, it has sent this request already. If not, it has reported why it couldn't.
  const wasIoDelayChecked = checksRun.some(({ needs }) => needs.includes('ioWait'));
  const ioDelay = wasIoDelayChecked ? await attempt({ node: node.node }, () => readRecentIoDelay(call, node.node)) : NOT_ASKED;
  const isSlowedByHost = history.some(({ isOfHost, observation }) => isOfHost && observation.isOngoing);
  const hasHighIoDelay = (ioDelay.data ?? 0) * 100 >= thresholdOf(thresholds, 'io-wait-warning');
  // While the node slows the guest, the lower threshold for a lasting rise in its CPU usage applies.
  const hasRisen = true;
  const isSlowedByCpu = isSlowedByHost && isBusy(node, hasRisen);
  const hasHighCpu = (node.cpu ?? 0) * 100 >= thresholdOf(thresholds, 'cpu-warning');
  const loads = await readLoads(call, inventory, node, {
    findings,
    ioDelay: ioDelay.data,
    waitsForDisks: isSlowedByHost || hasHighIoDelay || isShortOf('disks', findings),
    isCpuBusy: isSlowedByCpu || hasHighCpu,
  });
  return withGaps(loads.data, ioDelay, loads);
}
