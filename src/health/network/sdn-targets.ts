/** How findings name SDN objects. */

import { type FindingTarget, onObject } from '../../findings/finding.ts';
import type { Dependency } from '../../models/dependencies/dependencies.ts';

/** For example, `VNet office`, or `zone lab on pve2` for its state on one node. */
export function onSdnObject(kind: string, id: string, node?: string): FindingTarget {
  return node === undefined ? onObject(`${kind} ${id}`) : onObject(`${kind} ${id} on ${node}`, { node });
}

/** Whether a target is this VNet or its zone. */
export function isOnVnet(on: FindingTarget, { name, zone, node }: Dependency): boolean {
  const zoneTargets = zone === undefined ? [] : [onSdnObject('zone', zone), onSdnObject('zone', zone, node)];
  return [onSdnObject('VNet', name), ...zoneTargets].some((target) => target.name === on.name);
}
