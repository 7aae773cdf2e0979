/**
 * Reads the *facts* about one guest from which `list_guests` fills its columns, and only those that the columns *need*. For
 * `fields=vlan`, they are the configuration and, if a card may be on one, the SDN VNets.
 *
 * A `Reading` is data together with its *gaps*, which say what couldn't be read. `attempt` turns a failure into such a gap, and
 * `NOT_ASKED` is a reading without data.
 */

import { attempt } from '../../api/attempt.ts';
import { complete, NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { readFirewallOptions } from '../../pve/firewall/read-rules.ts';
import { type GuestConfig, readGuestConfig } from '../../pve/guests/read-guest-config.ts';
import { createInsideReader, isInsidePart } from '../../pve/guests/read-inside.ts';
import { readSnapshots } from '../../pve/guests/read-snapshots.ts';
import type { Guest, Inventory } from '../../pve/inventory/inventory.ts';
import { readVlansOfVnets } from '../../pve/sdn/read-address-sources.ts';
import { readGuestTasks } from '../../pve/tasks/read-guest-tasks.ts';
import { firewallRow } from '../guests/guest-rows.ts';
import { readLastChange } from '../guests/read-guest-last-change.ts';
import type { Need } from './guest-cells.ts';
import type { GuestFacts } from './guest-value.ts';
import { readMonthHistory } from './read-monthly-use.ts';

/** Matches a bridge's conventional name, such as `vmbr0`, or no name. Any other name may be a VNet's. */
const PLAIN_BRIDGE = /^(?:vmbr\d+)?$/;

/** Returns a function that reads the needed data about a guest. A failed read stops only those that depend on it. */
export function factsReader(call: Call, inventory: Inventory, needs: readonly Need[]) {
  const readSelfReport = createInsideReader(call, needs.filter(isInsidePart));
  return async (guest: Guest): Promise<Reading<GuestFacts>> => {
    const where = { node: guest.node, vmid: guest.vmid };
    const config = needs.includes('config') ? await attempt(where, () => readGuestConfig(call, guest)) : NOT_ASKED;
    const snapshotTree = needs.includes('snapshots') ? await attempt(where, () => readSnapshots(call, guest)) : NOT_ASKED;
    // What a running guest says about itself, such as its addresses or its OS.
    const selfReport = await readSelfReport(guest, config.data);
    // A card on an SDN VNet can get its VLAN tag from that VNet.
    const mayUseVnet = config.data?.nics.some(({ bridge = '' }) => !PLAIN_BRIDGE.test(bridge)) === true;
    const vnets = needs.includes('vnets') && mayUseVnet ? await readVlansOfVnets(call) : complete([]);
    const firewall = needs.includes('firewall') && config.data ? await readFirewallState(call, guest, config.data) : NOT_ASKED;
    // `stopped_since` is the time of the task that stopped the guest.
    const isOff = guest.status === 'stopped' && !guest.template;
    const tasks = needs.includes('lastChange') && isOff ? await readGuestTasks(call, guest, inventory) : NOT_ASKED;
    const change = await readLastChange(call, guest, inventory, tasks.data);
    const monthHistory = needs.includes('monthlyUse') ? await readMonthHistory(call, guest) : NOT_ASKED;
    const facts = {
      guest,
      inventory,
      config: config.data,
      showsNotes: call.session.showsNotes,
      selfReport: selfReport.data,
      snapshots: snapshotTree.data?.snapshots,
      vnets,
      firewall: firewall.data,
      lastChange: change.data,
      month: monthHistory.data,
    };
    return withGaps(facts, config, snapshotTree, selfReport, vnets, firewall, tasks, change, monthHistory);
  };
}

/** Reads the guest's and the datacenter's firewall switches, but only if one of the guest's cards has `firewall=1`. */
async function readFirewallState(call: Call, guest: Guest, config: GuestConfig): Promise<Reading<GuestFacts['firewall']>> {
  const where = { node: guest.node, vmid: guest.vmid };
  const hasFilteredNic = config.nics.some(({ firewall }) => firewall);
  const level = { scope: 'guest', type: guest.type, ...where } as const;
  const guestOptions = hasFilteredNic ? await attempt(where, () => readFirewallOptions(call, level)) : NOT_ASKED;
  const datacenter = hasFilteredNic ? await attempt({}, () => readFirewallOptions(call, { scope: 'cluster' })) : NOT_ASKED;
  return withGaps(firewallRow({ firewall: guestOptions.data, config }, datacenter.data), guestOptions, datacenter);
}
