import { intOf } from '../../../api/lenient.ts';
import { type GuestNic, holdsVlan } from '../../../pve/guests/guest-nics.ts';
import type { NodeInterface } from '../../../pve/nodes/read-node-network.ts';
import type { SdnObject } from '../../../pve/sdn/read-sdn.ts';
import type { Model } from '../model.ts';

/** How one of a guest's interfaces reaches its network. */
export interface Link {
  /** The bridge or VNet that the interface names. */
  readonly name: string;
  /** The zone, if that is a VNet. */
  readonly zone: SdnObject | undefined;
  /** The bridge of the node that carries the traffic, if one does. */
  readonly bridge: string | undefined;
  /** That bridge on the guest's own node. A move can only lose what the guest has there. */
  readonly sourceBridge: NodeInterface | undefined;
  /** The VLANs that this bridge must carry. */
  readonly vlans: readonly number[];
  readonly isUp: boolean;
}

const ALL_VLAN_IDS = Array.from({ length: 4094 }, (_, index) => index + 1);

export function linksOf({ facts, hosts }: Model, node: string, nics: readonly GuestNic[]): readonly Link[] {
  const interfaces = hosts.get(node)?.interfaces;
  return nics.flatMap(({ bridge: name, vlan, trunks, linkDown }): Link[] => {
    if (name === undefined) return [];
    const vnet = facts.vnets?.find(({ id, pending }) => id === name && pending !== 'new');
    const zone = vnet && facts.zones?.find(({ id }) => id === vnet.settings.get('zone'));
    const nicVlans = [
      ...(vlan === undefined ? [] : [vlan]),
      ...(trunks === undefined ? [] : ALL_VLAN_IDS.filter((id) => holdsVlan(trunks, id))),
    ];
    if (zone === undefined)
      return [{ name, zone, bridge: name, sourceBridge: interfaces?.get(name), vlans: nicVlans, isUp: !linkDown }];
    // The outer tag is the VNet's in a VLAN zone, and the zone's own in a QinQ zone.
    const tag = intOf((zone.type === 'vlan' ? vnet : zone)?.settings.get('tag'));
    const bridge = zone.settings.get('bridge');
    return [
      { name, zone, bridge, sourceBridge: interfaces?.get(bridge ?? ''), vlans: tag === undefined ? [] : [tag], isUp: !linkDown },
    ];
  });
}
