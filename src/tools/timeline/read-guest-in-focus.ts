/**
 * Reads what identifies a guest in journal lines that don't name it: its process, addresses, storages and devices. get_guest
 * does this for the guest's current node; a timeline needs it for every node that the guest was on.
 */

import { attempt } from '../../api/attempt.ts';
import { isExpectedOmission, mergeGaps, NO_GAPS, NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import type { LineGroup } from '../../logs/digest.ts';
import { problemLinesIn } from '../../logs/digest-lines.ts';
import { directDependenciesOf } from '../../models/dependencies/direct-dependencies.ts';
import { readDependencies } from '../../models/dependencies/read-dependencies.ts';
import type { LoggedGuest } from '../../models/related-lines/guest-lines.ts';
import { readLoggedGuest } from '../../models/related-lines/read-guest-lines.ts';
import type { Call } from '../../pve/api/call.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';
import { readGuestNetwork } from '../../pve/guests/read-guest-network.ts';
import { readGuestStatus } from '../../pve/guests/read-guest-status.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import type { Guest, Inventory } from '../../pve/inventory/inventory.ts';
import { parseIpRange } from '../../pve/inventory/ip-ranges.ts';
import type { NodeDigest } from '../../pve/logs/read-digest.ts';

/**
 * Returns the guest's identifying details by node. A node costs requests only if it has logged a problem that names no
 * guest.
 *
 * @param digests the journal digests of the nodes that the guest was on
 */
export async function readGuestInFocus(
  call: Call,
  inventory: Inventory,
  guest: Guest,
  config: GuestConfig | undefined,
  digests: readonly NodeDigest[],
): Promise<Reading<ReadonlyMap<string, LoggedGuest>>> {
  const byNode = new Map<string, LoggedGuest>();
  let gaps = NO_GAPS;
  for (const digest of digests) {
    const { data, ...nodeGaps } =
      config === undefined || problemsWithoutGuest(digest).length === 0
        ? withGaps({ vmid: guest.vmid, config })
        : await readOnNode(call, inventory, guest, config, digest);
    byNode.set(digest.node, data);
    gaps = mergeGaps(gaps, nodeGaps);
  }
  return withGaps(byNode, gaps);
}

function problemsWithoutGuest(digest: NodeDigest): readonly LineGroup[] {
  return problemLinesIn(digest.linesAbout(({ vmids }) => vmids.length === 0).unusual);
}

/** Reads the guest's dependencies on one node, and its addresses and process only if a logged problem names any. */
async function readOnNode(
  call: Call,
  inventory: Inventory,
  guest: Guest,
  config: GuestConfig,
  digest: NodeDigest,
): Promise<Reading<LoggedGuest>> {
  const guestOnNode = { ...guest, node: digest.node };
  const lines = problemsWithoutGuest(digest);
  const runsThere = guest.node === digest.node && isActive(guest);
  const namesProcess = lines.some(({ process }) => process !== undefined);
  const namesAddress = lines.some(({ names }) => names.some((name) => parseIpRange(name) !== undefined));
  const [network, live, traced] = await Promise.all([
    runsThere && namesAddress ? readGuestNetwork(call, guest) : NOT_ASKED,
    runsThere && namesProcess ? attempt({ node: guest.node, vmid: guest.vmid }, () => readGuestStatus(call, guest)) : NOT_ASKED,
    readDependencies(call, inventory, directDependenciesOf(guestOnNode, config)),
  ]);
  const details = { guest: guestOnNode, config, live: live.data, network: network.data, dependencies: traced.data.dependencies };
  const loggedGuest = await readLoggedGuest(call, digest, details);
  // A guest without an agent reports no addresses, which is no gap in a timeline.
  const lacksAgent = network.omissions.some(isExpectedOmission);
  return withGaps(loggedGuest.data, lacksAgent ? NO_GAPS : network, live, traced, loggedGuest);
}
