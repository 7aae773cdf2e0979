/** Judges a guest's network card by its node's running network, and says if the fix only waits to be applied. */

import type { StateAdvice } from '../../findings/finding.ts';
import { isBridge } from '../../models/nodes/network-faults.ts';
import { isUnapplied, runningInterfaces } from '../../models/nodes/running-network.ts';
import { carriesVlan } from '../../models/placement/obstacles/network.ts';
import type { GuestNic } from '../../pve/guests/guest-nics.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { NodeNetwork } from '../../pve/nodes/read-node-network.ts';
import { findVnet, isInZone, type Vnet, type ZonesAndVnets } from '../../pve/sdn/vnets.ts';
import type { GuestFault } from './each-guest.ts';

const REVIEW_CHANGES = 'the changes that fix this are pending; read them, and any others that wait, before you apply them';

const REMOVAL_IS_PENDING: StateAdvice = {
  happened: "Guest uses a bridge that its node's pending changes remove",
  headline: 'Guest <label> uses a bridge that the pending network changes of <node> remove',
  why: 'the bridge works now, but is gone after the next reload or reboot',
  remark: 'move the guest to another bridge before then, or restore the bridge',
};

/** A guest that runs may have its bridge from interfaces.d, which the API doesn't show. */
const UNLISTED = {
  happened: "Guest uses a bridge that its node doesn't list",
  headline: "Guest <label> uses a bridge that <node> doesn't list",
};

export function findMissingBridge(
  { key, bridge }: GuestNic,
  guest: Guest,
  network: NodeNetwork | undefined,
  sdn: ZonesAndVnets,
): GuestFault | undefined {
  const { node } = guest;
  // The API hides bridges from tokens without SDN.Audit.
  if (bridge === undefined || network === undefined || network.hidesBridges === true || !network.interfaces.some(isBridge))
    return undefined;
  const missing = { fault: key, evidence: `${key} on ${bridge}` };
  const unapplied = { fault: key, evidence: `${key} on ${bridge}, which isn't applied yet`, remark: REVIEW_CHANGES };

  const listed = network.interfaces.find(({ name }) => name === bridge);
  if (listed !== undefined) return isUnapplied(listed, network) ? unapplied : undefined;
  if (runningInterfaces(network).some(({ name }) => name === bridge)) return { ...missing, ...REMOVAL_IS_PENDING };

  const vnet = findVnet(bridge, sdn);
  if (isOnNode(vnet, node)) return undefined;
  if (isOnNode(findVnet(bridge, sdn, 'edited'), node)) return unapplied;
  if (vnet?.zone === undefined) return isActive(guest) ? { ...missing, ...UNLISTED } : missing;
  return {
    fault: key,
    evidence: `${key} on VNet ${bridge}, whose zone ${vnet.zone.id} doesn't include ${node}`,
    remark: 'add the node to the zone under Datacenter > SDN, or choose another bridge',
  };
}

/** A zone that the token can't see is taken to include the node. */
function isOnNode(vnet: Vnet | undefined, node: string): boolean {
  return vnet !== undefined && (vnet.zone === undefined || isInZone(vnet.zone, node));
}

/**
 * Finds a VLAN that can't leave the node: the card's own tag, or that of its VNet.
 *
 * Limit: a card's `trunks` aren't compared with its bridge's VLAN IDs.
 */
export function findBlockedVlan(
  nic: GuestNic,
  network: NodeNetwork | undefined,
  sdn: ZonesAndVnets | undefined,
): GuestFault | undefined {
  const vnet = findVnet(nic.bridge, sdn);
  const { bridge: name, vlan } = vnet ?? nic;
  const bridge = runningInterfaces(network).find((iface) => iface.name === name && iface.ports.length > 0);
  if (nic.linkDown || vlan === undefined || carriesVlan(bridge, vlan)) return undefined;
  const tagOwner = vnet === undefined ? nic.key : `${nic.key} is on VNet ${vnet.id}, which`;
  const evidence = `${tagOwner} has tag ${vlan}; ${name} allows ${bridge?.vids}`;
  const editedBridge = network?.interfaces.find((iface) => iface.name === name);
  if (!carriesVlan(editedBridge, vlan)) return { fault: nic.key, evidence };
  return { fault: nic.key, evidence: `${evidence} until its pending changes are applied`, remark: REVIEW_CHANGES };
}
