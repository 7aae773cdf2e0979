/** Keeps checks from judging guests by outdated figures, when their node's status daemon (pvestatd) has stopped reporting. */

import { readableGuests } from '../../pve/guests/config-scan.ts';
import { type Guest, isStale } from '../../pve/inventory/inventory.ts';
import { type Fact, type HealthScope, staleNodeGaps } from './define-fact.ts';
import { offlineGuestFactGaps } from './guest-fact.ts';
import { isInScope } from './guests-in-scope.ts';
import { toFactGaps } from './to-fact-gaps.ts';

/** Returns the readable guests in scope. If a node has stopped reporting, its guests lose their outdated status and usage. */
export function guestsWithKnownState(scope: HealthScope): Fact<readonly Guest[]> {
  const { inventory, guests: guestListGaps } = scope.base;
  const staleNodes = new Set(inventory.nodes.filter(isStale).map(({ node }) => node));
  const isKnown = (guest: Guest): boolean => hasLiveStatus(guest) || guest.template || !staleNodes.has(guest.node);
  const inScope = readableGuests(inventory).filter((g) => isInScope(g, scope));
  const nodesWithUnknownGuests = inventory.nodes.filter(({ node }) => inScope.some((g) => g.node === node && !isKnown(g)));
  return {
    data: inScope.map((guest) => (staleNodes.has(guest.node) ? withoutStaleFigures(guest) : guest)),
    factGaps: [...offlineGuestFactGaps(scope), ...staleNodeGaps(nodesWithUnknownGuests), ...toFactGaps(guestListGaps)],
  };
}

/**
 * Clears the values that go stale when pvestatd stops reporting. A live status has refreshed all but the CPU
 * usage. The lock stays because it doesn't come from pvestatd, and the disk usage because it changes slowly.
 */
function withoutStaleFigures(guest: Guest): Guest {
  if (hasLiveStatus(guest)) return { ...guest, cpu: undefined };
  return { ...guest, status: 'unknown', cpu: undefined, mem: undefined };
}

/** Whether the guest's status was read directly, and not taken from pvestatd's report. */
function hasLiveStatus({ vitals }: Guest): boolean {
  return vitals !== undefined;
}
