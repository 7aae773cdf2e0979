/**
 * Reads the QEMU machine versions, such as 9.2 in `pc-q35-9.2`, that decide whether a VM can run on another node. A VM is
 * *pinned* if it starts with the same version on every node, usually because its configuration names one.
 *
 * Suppose that pve1 has been updated, and that pve2 hasn't. An unpinned VM that was started on pve1 may run with a version that
 * pve2 lacks. So if it is to migrate, both nodes are asked which versions they offer. If pve1, the *source*, offers a newer one,
 * the VM is asked which it runs with.
 *
 * A cluster whose nodes have the same release needs no request, unless a VM is pinned to an old version.
 */

import { readByNode } from '../../api/fan-out.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import { readGuestStatus } from '../../pve/guests/read-guest-status.ts';
import { parseMachineVersion, readMachineVersions } from '../../pve/hardware/machine-versions.ts';
import { readEachGuest } from '../../pve/inventory/guest-by-guest.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import { type Guest, onlineNodes } from '../../pve/inventory/inventory.ts';
import { unique } from '../../util/collections/unique.ts';
import { type MachinePin, machinePinOf, mayBeDropped, mayBeTooNew, mayLagBehind, mayOfferMore } from './machine-needs.ts';
import { configuredGuests, type MachineFacts, type PlacementFacts } from './model.ts';
import { nowAndPending } from './pending-changes.ts';

/** Whether the nodes' releases must be known to judge the guests' machine versions. */
export function machinesNeedReleases(facts: PlacementFacts, guests: readonly Guest[], moving: readonly Guest[]): boolean {
  if (onlineNodes(facts.inventory).length < 2) return false;
  return listPinnedVersions(facts, guests).length > 0 || listUnpinnedRunning(facts, moving).length > 0;
}

/**
 * Reads the versions that nodes offer, and those that VMs run with.
 *
 * @param guests the guests to judge
 * @param moving those of them that are to be migrated
 */
export async function readMachines(
  call: Call,
  facts: PlacementFacts,
  guests: readonly Guest[],
  moving: readonly Guest[],
): Promise<Reading<MachineFacts>> {
  const olderNodes = (node: string): readonly string[] => listOlderNodes(facts, node);
  const unpinnedVms = listUnpinnedRunning(facts, moving);
  const newerSources = unique(unpinnedVms.map(({ node }) => node)).filter((node) => olderNodes(node).length > 0);

  // First, ask the nodes which versions they offer.
  const targetsOfPinnedVms = listNodesThatMayLack(facts, listPinnedVersions(facts, guests));
  const targetsOfUnpinnedVms = newerSources.flatMap(olderNodes);
  const [offeredByTargets, offeredBySources] = await Promise.all([
    readByNode(call, unique([...targetsOfPinnedVms, ...targetsOfUnpinnedVms]), readMachineVersions),
    readByNode(call, newerSources, readMachineVersions),
  ]);
  const offered = new Map([...offeredByTargets.data, ...offeredBySources.data]);

  // Then ask the unpinned VMs which version they run with, but only where their node may offer one that a target lacks.
  const sourcesWithMore = newerSources.filter((node) => olderNodes(node).some((target) => mayOfferMore(offered, node, target)));
  const vmsToAsk = unpinnedVms.filter(({ node }) => sourcesWithMore.includes(node));
  const runningVersions = await readRunningVersions(call, vmsToAsk);

  // The gaps of `offeredBySources` are left out. Those lists only save requests: an unread one is taken to offer more.
  return withGaps({ offered, running: runningVersions.data }, offeredByTargets, runningVersions);
}

/** Returns the other online nodes that may have an older QEMU than this one: their release is older, or either is unknown. */
function listOlderNodes({ inventory, releases }: PlacementFacts, node: string): readonly string[] {
  return onlineNodes(inventory).filter((other) => other !== node && mayLagBehind(releases?.get(other), releases?.get(node)));
}

/**
 * Returns the nodes that may lack a pinned version: their release may have dropped it, or they lag behind and may not have it
 * yet.
 */
function listNodesThatMayLack(facts: PlacementFacts, pins: readonly MachinePin[]): readonly string[] {
  const online = onlineNodes(facts.inventory);
  const laggingNodes = unique(online.flatMap((node) => listOlderNodes(facts, node)));
  return [
    ...online.filter((node) => pins.some((pin) => mayBeDropped(pin, facts.releases?.get(node) ?? facts.release))),
    ...laggingNodes.filter((node) => pins.some((pin) => mayBeTooNew(pin, facts.releases?.get(node)))),
  ];
}

/** Asks each VM which version it runs with. */
async function readRunningVersions(call: Call, vms: readonly Guest[]): Promise<Reading<MachineFacts['running']>> {
  const statuses = await readEachGuest(call, vms, (guest) => readGuestStatus(call, guest));
  const machineByVmid = new Map(statuses.results.map(({ guest, data }) => [guest.vmid, data.machine]));
  return withGaps(new Map(vms.map(({ vmid }) => [vmid, parseMachineVersion(machineByVmid.get(vmid))])), statuses.gaps);
}

/** The versions that the pinned VMs start with, now or with their pending changes. */
function listPinnedVersions(facts: PlacementFacts, guests: readonly Guest[]): readonly MachinePin[] {
  return nowAndPending(facts, guests).flatMap(({ config }) => machinePinOf(config) ?? []);
}

/** The running VMs whose configuration doesn't name the version that they run with. */
function listUnpinnedRunning(facts: PlacementFacts, moving: readonly Guest[]): readonly Guest[] {
  // An *implicit* pin is one that Proxmox VE chooses, as it does for an older Windows VM that names no version.
  const namesVersion = (config: GuestConfig): boolean => machinePinOf(config)?.isImplicit === false;
  return configuredGuests({ facts }, moving)
    .filter(({ guest, config }) => guest.type === 'qemu' && isActive(guest) && !namesVersion(config))
    .map(({ guest }) => guest);
}
