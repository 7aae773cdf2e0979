/** Describes a VNet that a guest depends on. */

import type { Inventory } from '../../pve/inventory/inventory.ts';
import { DEFAULT_MTU, type NodeInterface } from '../../pve/nodes/read-node-network.ts';
import { isInZone, NOT_LOADED, type Vnet, type Zone } from '../../pve/sdn/vnets.ts';

const TUNNEL_HEADER_BYTES = 50;

/**
 * For example, `vlan zone lab, MTU 1500 (default), VLAN 20 on vmbr0`.
 *
 * @param underlay the node's interface at which the zone's tunnels end, if that is known
 */
export function describeVnetSettings({ zone, bridge, vlan }: Vnet, underlay: NodeInterface | undefined): string {
  if (zone === undefined) return "its zone wasn't read";
  const mtu = zone.mtu ?? describeDefaultMtu(zone, underlay);
  const carrier = bridge === undefined || vlan === undefined ? '' : `, VLAN ${vlan} on ${bridge}`;
  return `${zone.type ?? 'SDN'} zone ${zone.id}, MTU ${mtu}${carrier}`;
}

/** Proxmox VE goes by the MTU that the underlay itself sets, and not by one that it inherits. */
function describeDefaultMtu({ type }: Zone, underlay: NodeInterface | undefined): string {
  if (type !== 'vxlan' && type !== 'evpn') return `${DEFAULT_MTU} (default)`;
  const usualMtu = DEFAULT_MTU - TUNNEL_HEADER_BYTES;
  if (underlay === undefined) return `${TUNNEL_HEADER_BYTES} less than its underlay's (${usualMtu} if that sets none)`;
  if (underlay.mtu === undefined) return `${usualMtu} (default)`;
  return `${underlay.mtu - TUNNEL_HEADER_BYTES} (${TUNNEL_HEADER_BYTES} less than ${underlay.name})`;
}

export function describeZoneStatus(zone: Zone, node: string, { networks }: Inventory): string {
  if (!isInZone(zone, node)) return `not on ${node}`;
  const status = networks.find((row) => row.type === 'zone' && row.id === zone.id && row.node === node)?.status;
  if (status === NOT_LOADED) return `pending (${node} hasn't loaded the latest SDN configuration, and may lack this VNet)`;
  return status ?? 'status unknown';
}
