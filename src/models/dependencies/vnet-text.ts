/** Describes a VNet that a guest depends on. */

import type { Inventory } from '../../pve/inventory/inventory.ts';
import { defaultMtuOf, isInZone, NOT_LOADED, type Vnet, type Zone } from '../../pve/sdn/vnets.ts';

/** For example, `vlan zone lab, MTU 1500 (default), VLAN 20 on vmbr0`. */
export function describeVnetSettings({ zone, bridge, vlan }: Vnet): string {
  if (zone === undefined) return "its zone wasn't read";
  const mtu = zone.mtu ?? `${defaultMtuOf(zone)} (default)`;
  const carrier = bridge === undefined || vlan === undefined ? '' : `, VLAN ${vlan} on ${bridge}`;
  return `${zone.type ?? 'SDN'} zone ${zone.id}, MTU ${mtu}${carrier}`;
}

export function describeZoneStatus(zone: Zone, node: string, { networks }: Inventory): string {
  if (!isInZone(zone, node)) return `not on ${node}`;
  const status = networks.find((row) => row.type === 'zone' && row.id === zone.id && row.node === node)?.status;
  if (status === NOT_LOADED) return `pending (${node} hasn't loaded the latest SDN configuration, and may lack this VNet)`;
  return status ?? 'status unknown';
}
