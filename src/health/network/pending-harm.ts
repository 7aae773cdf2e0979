/** Says whom a node's pending network changes would cut off, and so whether a step may apply them. */

import { shortList } from '../../answer/units.ts';
import type { StateAdvice } from '../../findings/finding.ts';
import { absentNicsText, findAbsentNics } from '../../models/nodes/network-faults.ts';
import {
  describeCut,
  findBridgeCut,
  findNodeCut,
  listAddressCuts,
  listBridgeCuts,
  listUntracedCuts,
} from '../../models/placement/network-cuts.ts';
import type { Cut } from '../../models/placement/network-dead-ends.ts';
import { type GuestNic, holdsVlan } from '../../pve/guests/guest-nics.ts';
import type { NodeNetwork } from '../../pve/nodes/read-node-network.ts';
import { findVnet } from '../../pve/sdn/vnets.ts';
import { unique } from '../../util/collections/unique.ts';
import type { CheckData } from '../engine/define-check.ts';
import { usageOf } from '../guests/guest-intent.ts';

export type HarmFacts = CheckData<never, 'details' | 'allGuests' | 'sdn' | 'membership'>;

export interface Harm {
  /** Completes "they …", e.g. `leave vmbr1 without a port, which cuts off 100`. */
  readonly effect: string;
  readonly advice: StateAdvice;
  readonly cutsOffNode?: true;
}

const FINISH_OR_REVERT = 'finish or revert them in the web interface: node, System, Network';

const CUTS_OFF_NODE: StateAdvice = {
  happened: 'Pending network changes would make the node unreachable',
  why: 'the next reload or reboot applies them, and you then need its console',
  remark: `neither apply them nor reboot; first ${FINISH_OR_REVERT}`,
};

/** Reverting is no way out of a pinning: the next boot renames the NICs anyway. */
const NEEDS_ABSENT_NIC: StateAdvice = {
  happened: "Network changes not applied, with a NIC that doesn't exist now",
  why: 'applying them now would cut off whatever uses that NIC',
  remark:
    'if you have pinned interface names, neither apply nor revert the changes, nor apply SDN, but reboot with a console ready; otherwise correct the name before the next reboot',
};

const CUTS_OFF_GUESTS: StateAdvice = {
  happened: 'Pending network changes would cut off guests',
  why: 'the next reload or reboot applies them',
  remark: `move those guests to another network before you apply the changes, or ${FINISH_OR_REVERT}`,
};

const ENDS_CONNECTION: StateAdvice = {
  happened: 'Pending network changes would end a connection',
  why: 'the next reload or reboot cuts off whatever still uses it',
  remark: `apply them only if no guest, storage or cluster link needs it; otherwise ${FINISH_OR_REVERT}`,
};

const MAY_CUT_OFF_GUESTS: StateAdvice = { ...ENDS_CONNECTION, happened: 'Pending network changes may cut off guests' };

/** Returns the worst harm that can be seen, if any. */
export function findPendingHarm(node: string, network: NodeNetwork, facts: HarmFacts): Harm | undefined {
  if (network.pending === undefined) return undefined;
  const nodeCut = findNodeCut(node, network, facts.membership?.members);
  if (nodeCut !== undefined) return { effect: describeCut(nodeCut), advice: CUTS_OFF_NODE, cutsOffNode: true };

  const absentNics = findAbsentNics(network);
  if (absentNics.length > 0) return { effect: `use ${absentNicsText(absentNics)}`, advice: NEEDS_ABSENT_NIC };

  const guestCuts = listGuestCuts(node, network, facts);
  if (guestCuts.length > 0) {
    const vmids = shortList(unique(guestCuts.map(({ vmid }) => vmid)));
    return { effect: `${describeCuts(guestCuts)}, which cuts off ${vmids}`, advice: CUTS_OFF_GUESTS };
  }

  const otherCuts = [...listAddressCuts(network), ...listUntracedCuts(network)];
  if (otherCuts.length > 0) return { effect: describeCuts(otherCuts), advice: ENDS_CONNECTION };

  const bridgeCuts = areUsersKnown(node, facts) ? [] : listBridgeCuts(network);
  if (bridgeCuts.length === 0) return undefined;
  return { effect: `${describeCuts(bridgeCuts)}, and not every guest's network was read`, advice: MAY_CUT_OFF_GUESTS };
}

function describeCuts(cuts: readonly Cut[]): string {
  return shortList(unique(cuts.map(describeCut)), 3);
}

/** Lists a cut for each card of the guests that run on the node, or start with it. */
function listGuestCuts(node: string, network: NodeNetwork, { details, sdn }: HarmFacts): readonly (Cut & { vmid: number })[] {
  function findCardCut(nic: GuestNic): Cut | undefined {
    const { bridge, vlan } = findVnet(nic.bridge, sdn) ?? nic;
    const usesVlan = (id: number): boolean => id === vlan || (nic.trunks !== undefined && holdsVlan(nic.trunks, id));
    const cut = bridge === undefined ? undefined : findBridgeCut(bridge, usesVlan, network);
    // A disconnected card needs no way out, but its guest doesn't start without the bridge.
    const losesBridge = cut?.kind === 'removed' || cut?.kind === 'not started';
    return nic.linkDown && !losesBridge ? undefined : cut;
  }
  const guests = [...(details?.values() ?? [])].filter(
    ({ guest, config }) => guest.node === node && usageOf(guest, config) !== 'off',
  );
  return guests.flatMap(({ guest: { vmid }, config }) =>
    (config?.nics ?? []).flatMap((nic) => findCardCut(nic) ?? []).map((cut) => ({ ...cut, vmid })),
  );
}

/** Whether the cards of all the node's guests were read, and the VNets that they may be on. */
function areUsersKnown(node: string, { allGuests, details, sdn }: HarmFacts): boolean {
  if (allGuests === undefined || sdn === undefined) return false;
  const guests = allGuests.filter((guest) => guest.node === node && !guest.template);
  return guests.every(({ vmid }) => details?.get(vmid)?.config !== undefined);
}
