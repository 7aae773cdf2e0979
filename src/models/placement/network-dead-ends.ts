/**
 * Finds where an interface's path to a NIC breaks. If pending changes take the last member out of bond0, which is the only port
 * of vmbr0, the path of vmbr0 ends in the `Cut` `{ kind: 'no member', name: 'bond0' }`.
 */

import type { NodeInterface } from '../../pve/nodes/read-node-network.ts';
import { derive } from '../../util/collections/derive.ts';
import { findInterface, isBond, isBridge, uplinksOf, withoutVlan } from '../nodes/network-faults.ts';
import { carriesVlan } from './obstacles/network.ts';

/**
 * What the changes do that ends a connection:
 * - `no port`, `no member`: they empty this bridge or bond. It has no name if the diff doesn't show it
 * - `removed`, `not started`: they remove this interface, or its autostart
 * - `absent`: they use this device, which the node doesn't have
 * - `VLAN`: this bridge doesn't carry the VLAN
 * - `address`, `gateway`: they remove this address
 */
export interface Cut {
  readonly kind: 'no port' | 'no member' | 'removed' | 'not started' | 'absent' | 'VLAN' | 'address' | 'gateway';
  readonly name: string | undefined;
  readonly vlan?: number;
}

/** A node's interfaces before and after its pending changes. */
export interface NetworkEdit {
  readonly running: readonly NodeInterface[];
  readonly edited: readonly NodeInterface[];
}

/** More than any real stack of devices has, so that a loop in the file ends. */
const MAX_DEPTH = 8;
/**
 * The names of bonds and NICs that can be reported as absent. `nic0` and the like can't: such a pinned name appears only at the
 * next boot.
 */
const DEVICE_NAME = /^(?:bond\d+|eth\d+|en[a-z]\w+)$/;

/**
 * Follows an edited interface down to its NICs, as from vmbr0 through bond0 to eno1, and returns where that path breaks. Returns
 * undefined if it reaches a NIC, or a device that another file may define.
 */
export function findDeadEnd(name: string, edit: NetworkEdit, depth = 0): Cut | undefined {
  if (depth > MAX_DEPTH) return undefined;
  const descend = (lower: string): Cut | undefined => findDeadEnd(lower, edit, depth + 1);
  const iface = findInterface(name, edit.edited);
  if (iface !== undefined && (isBridge(iface) || isBond(iface))) {
    const deadEnds = uplinksOf(iface, edit.edited).map(descend);
    const hasWorkingPort = deadEnds.includes(undefined);
    if (hasWorkingPort) return undefined;
    return deadEnds[0] ?? { kind: isBond(iface) ? 'no member' : 'no port', name };
  }
  const device = findDeviceBelow(name, iface);
  if (device !== undefined) return descend(device) ?? findFilteredVlan(findInterface(device, edit.edited), iface?.vlanId);
  return findMissingDevice(name, edit);
}

/** Returns the device of a VLAN interface (`vmbr0` for `vmbr0.40`), or the bridge of the node's own port on Open vSwitch. */
function findDeviceBelow(name: string, iface: NodeInterface | undefined): string | undefined {
  if (iface?.type === 'OVSIntPort') return iface.bridge;
  if (iface?.vlanDevice !== undefined) return iface.vlanDevice;
  return withoutVlan(name) === name ? undefined : withoutVlan(name);
}

/** Returns a cut if this bridge doesn't carry the VLAN. */
export function findFilteredVlan(bridge: NodeInterface | undefined, vlan: number | undefined): Cut | undefined {
  if (bridge === undefined || vlan === undefined || carriesVlan(bridge, vlan)) return undefined;
  return { kind: 'VLAN', name: bridge.name, vlan };
}

/**
 * Returns a cut if the changes remove this device, or begin to use it although the node doesn't have it. One that is in use
 * already doesn't count as absent: it may come from another file, or has an alarm of its own.
 */
function findMissingDevice(name: string, { running, edited }: NetworkEdit): Cut | undefined {
  const device = findInterface(name, edited);
  if (device?.exists === true || device?.active === true) return undefined;
  if (device === undefined && findInterface(name, running) !== undefined) return { kind: 'removed', name };
  const isNewlyUsed = !derive(running, listUsedDevices).has(name);
  return isNewlyUsed && DEVICE_NAME.test(name) ? { kind: 'absent', name } : undefined;
}

/**
 * Returns the names of the devices in use now. The running list also has the VLAN interfaces that the changes create, so an
 * interface counts only if it is up, or is a port.
 */
function listUsedDevices(running: readonly NodeInterface[]): ReadonlySet<string> {
  const ports = running.flatMap((iface) => iface.ports);
  const usedInterfaces = running.filter(({ name, active }) => active || ports.includes(name));
  return new Set([...ports, ...usedInterfaces.map(({ name, vlanDevice }) => vlanDevice ?? name)].map(withoutVlan));
}
