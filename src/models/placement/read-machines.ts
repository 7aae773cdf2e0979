/** Reads what `obstacles/machines.ts` needs. A cluster of one release takes no request, unless a VM's machine version is old. */

import { readByNode } from '../../api/fan-out.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { readGuestStatus } from '../../pve/guests/read-guest-status.ts';
import { parseMachineVersion, readMachineVersions } from '../../pve/hardware/machine-versions.ts';
import { readEachGuest } from '../../pve/inventory/guest-by-guest.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import { type Guest, onlineNodes } from '../../pve/inventory/inventory.ts';
import { unique } from '../../util/collections/unique.ts';
import { type MachinePin, machinePinOf, mayBeDropped, mayBeTooNew, mayLagBehind, mayOfferMore } from './machine-needs.ts';
import { configuredGuests, type MachineFacts, type PlacementFacts } from './model.ts';
import { applyPending } from './pending-changes.ts';

/** Whether the nodes' releases must be known to judge the guests' machine versions. */
export function machinesNeedReleases(facts: PlacementFacts, guests: readonly Guest[], moving: readonly Guest[]): boolean {
  if (onlineNodes(facts.inventory).length < 2) return false;
  return listPins(facts, guests).length > 0 || listUnpinnedRunning(facts, moving).length > 0;
}

export async function readMachines(
  call: Call,
  facts: PlacementFacts,
  guests: readonly Guest[],
  moving: readonly Guest[],
): Promise<Reading<MachineFacts>> {
  const online = onlineNodes(facts.inventory);
  const releaseOf = (node: string) => facts.releases?.get(node);
  const nodesBehind = (node: string) =>
    online.filter((other) => other !== node && mayLagBehind(releaseOf(other), releaseOf(node)));
  const pins = listPins(facts, guests);
  const running = listUnpinnedRunning(facts, moving);
  const sourcesAhead = unique(running.map(({ node }) => node)).filter((node) => nodesBehind(node).length > 0);
  const nodesToAsk = unique([
    ...online.filter((node) => pins.some((pin) => mayBeDropped(pin, releaseOf(node) ?? facts.release))),
    ...unique(online.flatMap(nodesBehind)).filter((node) => pins.some((pin) => mayBeTooNew(pin, releaseOf(node)))),
    ...sourcesAhead.flatMap(nodesBehind),
  ]);
  // A source's own list only saves requests for its VMs, so it is no gap if that can't be read.
  const [targets, sources] = await Promise.all([
    readByNode(call, nodesToAsk, readMachineVersions),
    readByNode(call, sourcesAhead, readMachineVersions),
  ]);
  const offered = new Map([...targets.data, ...sources.data]);
  const newerSources = sourcesAhead.filter((node) => nodesBehind(node).some((target) => mayOfferMore(offered, node, target)));
  const toAsk = running.filter(({ node }) => newerSources.includes(node));
  const statuses = await readEachGuest(call, toAsk, (guest) => readGuestStatus(call, guest));
  const machineByVmid = new Map(statuses.results.map(({ guest, data }) => [guest.vmid, data.machine]));
  const runningVersions = new Map(toAsk.map(({ vmid }) => [vmid, parseMachineVersion(machineByVmid.get(vmid))]));
  return withGaps({ offered, running: runningVersions }, targets, statuses.gaps);
}

/** The versions that the guests start with, now or with their pending changes. */
function listPins(facts: PlacementFacts, guests: readonly Guest[]): readonly MachinePin[] {
  const starts = configuredGuests({ facts }, guests).flatMap((current) => [current, applyPending(current, facts.pending)]);
  return starts.flatMap(({ config }) => machinePinOf(config) ?? []);
}

/** The running VMs whose configuration doesn't name the version that they run with. */
function listUnpinnedRunning(facts: PlacementFacts, moving: readonly Guest[]): readonly Guest[] {
  return configuredGuests({ facts }, moving)
    .filter(({ guest, config }) => guest.type === 'qemu' && isActive(guest) && machinePinOf(config)?.isImplicit !== false)
    .map(({ guest }) => guest);
}
