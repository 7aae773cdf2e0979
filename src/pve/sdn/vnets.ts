/** Follows a VNet to its zone, and to the bridge and VLAN that carry it. */

import { commaList, intOf } from '../../api/lenient.ts';
import { atLeast, type Release } from '../../api/release.ts';
import type { Sdn, SdnObject } from './read-sdn.ts';

export type ZonesAndVnets = Pick<Sdn, 'zones' | 'vnets'>;

/** `applied` is the configuration that the nodes load. `edited` includes the changes that still wait. */
export type SdnStage = 'applied' | 'edited';

/** The status of a zone on a node that hasn't loaded the applied configuration. It says nothing of changes that wait. */
export const NOT_LOADED = 'pending';

export interface Zone {
  readonly id: string;
  readonly type: string | undefined;
  /** Empty if it is on all nodes. */
  readonly nodes: readonly string[];
  /** The addresses between which a VXLAN zone's tunnels run. */
  readonly peers: readonly string[];
  /** The MTU of its VNets, if it sets one. */
  readonly mtu: number | undefined;
}

export interface Vnet {
  readonly id: string;
  /** Undefined if the token can't see it. */
  readonly zone: Zone | undefined;
  /** The nodes' bridge that carries it. Only VLAN and QinQ zones have one. */
  readonly bridge: string | undefined;
  /** The VLAN that this bridge must carry. */
  readonly vlan: number | undefined;
}

/** Returns undefined if the configuration has no VNet of that name. */
export function findVnet(
  name: string | undefined,
  sdn: ZonesAndVnets | undefined,
  stage: SdnStage = 'applied',
): Vnet | undefined {
  const vnet = findObject(name, sdn?.vnets, stage);
  if (vnet === undefined) return undefined;
  const zone = findObject(vnet.settings.get('zone'), sdn?.zones, stage);
  // The outer tag is the VNet's in a VLAN zone, and the zone's own in a QinQ zone.
  const tagOwner = zone?.type === 'vlan' ? vnet : zone;
  return {
    id: vnet.id,
    zone: zone && {
      id: zone.id,
      type: zone.type,
      nodes: commaList(zone.settings.get('nodes')),
      peers: commaList(zone.settings.get('peers')),
      mtu: intOf(zone.settings.get('mtu')),
    },
    bridge: zone?.settings.get('bridge'),
    vlan: intOf(tagOwner?.settings.get('tag')),
  };
}

function findObject(id: string | undefined, objects: readonly SdnObject[] | undefined, stage: SdnStage): SdnObject | undefined {
  const object = objects?.find((candidate) => candidate.id === id);
  if (object === undefined) return undefined;
  if (stage === 'edited') return object.pending === 'deleted' ? undefined : object;
  return object.pending === 'new' ? undefined : { ...object, settings: object.appliedSettings };
}

export function isInZone({ nodes }: Zone, node: string): boolean {
  return nodes.length === 0 || nodes.includes(node);
}

/** Whether a node that boots applies the waiting SDN changes of the whole cluster, as its service pve-sdn-commit does. */
export function appliesSdnAtBoot(release: Release): boolean {
  return atLeast(release, '8.4.7');
}
