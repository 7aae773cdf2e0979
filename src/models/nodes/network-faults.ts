/**
 * Finds what is wrong with one node's network. If bond0 is made of nic0 and nic1, and the node has no nic0, then bond0 has a
 * fault of the kind `members`: "member nic0 doesn't exist; left: nic1". The API doesn't show whether a NIC has a link, so a
 * pulled cable or a dead switch port can't be seen.
 *
 * There are three sources:
 * - The *list* is the API's list of interfaces. It follows the *file*, /etc/network/interfaces, and adds whether each interface
 *   is switched on (`active`) and whether a NIC `exists`. `autostart` means that an interface should come up at boot.
 * - *Pending changes* are edits to that file that haven't been applied. The list already shows them, whereas
 *   `runningInterfaces` gives each interface the ports and VLANs that it has now.
 * - The *live ports* are those that the kernel has in each bridge. They aren't always read.
 *
 * Limit: before Proxmox VE 9.1, a lost network port can still be reported after it has been repaired.
 */

import { shortList } from '../../answer/units.ts';
import type { NodeInterface, NodeNetwork } from '../../pve/nodes/read-node-network.ts';
import { derive } from '../../util/collections/derive.ts';
import { unique } from '../../util/collections/unique.ts';
import {
  awaitsChanges,
  isNewlyDefined,
  listAddedPorts,
  listAddedVlanDevices,
  runningInterfaces,
  runningPortsOf,
} from './running-network.ts';

/** `missing`: the node has no NIC of that name, often because it was renamed. `down`: it isn't switched on. */
type NicProblem = 'missing' | 'down';

export interface LostNic {
  readonly name: string;
  /** `detached`: the list shows nothing wrong with it, but the kernel doesn't have it in its bridge. */
  readonly problem: NicProblem | 'detached';
  /** True if the kernel's ports confirm the loss. The list alone can be out of date. */
  readonly isConfirmed?: boolean;
  /** For a VLAN interface such as `vlan20`, the NIC below it, which has the problem. */
  readonly device?: string;
}

export interface NetworkFault {
  readonly iface: NodeInterface;
  /** The interface itself is `missing` or `down`, or it has lost some of its `members` (a bond) or `ports` (a bridge). */
  readonly kind: NicProblem | 'members' | 'ports';
  readonly lost: readonly LostNic[];
  /** Whether the interface has no way out of the node left. */
  readonly isCutOff: boolean;
  /** The ports that a bridge runs on although the file doesn't name them, as after an edit by hand without a reload. */
  readonly unnamedPorts?: readonly string[];
}

/**
 * Names that only NICs get. The API lists every NIC that exists, but no interface defined in another file.
 *
 * Limit: a lost NIC with any other name, such as `lan0`, is no longer reported once the pending changes drop it.
 */
const NIC_NAME = /^(?:eth\d+|en[a-z]\w+|nic\d+)$/;
/** A missing NIC with a name of the administrator's choice has the type `unknown`. */
const NIC_TYPES: ReadonlySet<string> = new Set(['eth', 'OVSPort', 'unknown']);

export function isBridge({ type }: NodeInterface): boolean {
  return type === 'bridge' || type === 'OVSBridge';
}

/** The API doesn't list an address that comes from DHCP. */
export function hasAddresses({ addresses, method }: NodeInterface): boolean {
  return addresses.length > 0 || method === 'dhcp';
}

/** A command that sets a default route for IPv4, as some providers and policy routing need it. */
const DEFAULT_ROUTE = /\broute (?:add|replace) default (?:via|gw) \d+\./;

/** Whether IPv4 traffic for other networks can leave through this interface. */
export function hasDefaultRoute({ method, gateways, options }: NodeInterface): boolean {
  return (
    method === 'dhcp' || gateways.some((gateway) => !gateway.includes(':')) || options.some((line) => DEFAULT_ROUTE.test(line))
  );
}

export function isBond({ type }: NodeInterface): boolean {
  return type === 'bond' || type === 'OVSBond';
}

/** Returns at most one fault per interface of the running network. A lost NIC is reported at the bond or bridge that uses it. */
export function networkFaults(network: NodeNetwork): readonly NetworkFault[] {
  return runningInterfaces(network).flatMap((iface) => findFault(iface, network) ?? []);
}

/**
 * Returns the NICs that only the pending changes use, and that the node doesn't have. A name that was just pinned, such as
 * nic0 for eno1, exists only from the next boot. Nothing is cut off unless the changes are applied before then.
 */
export function findAbsentNics(network: NodeNetwork): readonly string[] {
  const { interfaces } = network;
  const usedInterfaces = interfaces.filter(({ autostart, active }) => autostart || active);
  const newPorts = usedInterfaces.flatMap((iface) =>
    iface.ports.filter((port) => !runningPortsOf(iface, network).includes(port)),
  );
  // These are used without being a port: the device below a VLAN interface, or an interface with an address of its own.
  const directlyUsedDevices = usedInterfaces.flatMap((iface) => iface.vlanDevice ?? (hasAddresses(iface) ? iface.name : []));
  const newDevices = directlyUsedDevices.filter((name) => isNewlyDefined(name, network));
  // The token can't see every bridge, so take their new ports from the pending changes themselves.
  const portsOfHiddenBridges = network.hidesBridges === true ? listAddedPorts(network) : [];
  const newNames = [...newPorts, ...portsOfHiddenBridges, ...newDevices, ...listAddedVlanDevices(network)];
  return unique(newNames.map(withoutVlan)).filter((name) => nicProblem(name, interfaces) === 'missing');
}

export function absentNicsText(names: readonly string[]): string {
  return `${shortList(names)}, which ${names.length === 1 ? "doesn't" : "don't"} exist now`;
}

/** Turns `eno1.50` into `eno1`. */
export function withoutVlan(name: string): string {
  return name.replace(/\.\d+$/, '');
}

function findFault(iface: NodeInterface, network: NodeNetwork): NetworkFault | undefined {
  const isMeantToBeUp = iface.autostart || iface.active;
  if (!isMeantToBeUp) return undefined;
  return findLostPorts(iface, network) ?? findOwnFault(iface, network);
}

/** Finds the NICs that a bridge or bond has lost. */
function findLostPorts(iface: NodeInterface, network: NodeNetwork): NetworkFault | undefined {
  const interfaces = runningInterfaces(network);
  const uplinks = uplinksOf(iface, interfaces);
  // The live ports count only for a bridge that is up.
  const livePorts = iface.active ? network.livePorts?.get(iface.name) : undefined;
  const lost = uplinks.flatMap((name) => judgePort(name, interfaces, livePorts) ?? []);
  if (lost.length === 0) return undefined;
  const unnamedPorts = listPortsNotInFile(uplinks, livePorts ?? [], interfaces);
  const isCutOff = lost.length === uplinks.length && unnamedPorts.length === 0;
  return { iface, kind: isBond(iface) ? 'members' : 'ports', lost, isCutOff, unnamedPorts };
}

/** Finds out whether the interface itself is down or missing. */
function findOwnFault(iface: NodeInterface, network: NodeNetwork): NetworkFault | undefined {
  // It is up, or needn't be until the pending changes are applied.
  if (iface.active || awaitsChanges(iface.name, network)) return undefined;
  const faultOf = (kind: NicProblem): NetworkFault => ({ iface, kind, lost: [], isCutOff: true });
  // Only Linux bonds count here. A bond of Open vSwitch has no device in the kernel, so it is never active.
  if (isBridge(iface) || iface.type === 'bond') return faultOf('down');

  // Any other interface matters only if it has an address. As a port, it is judged at its bridge or bond.
  // Limit: a VLAN interface without an address raises no alarm if it is down while its NIC is up.
  if (!hasAddresses(iface)) return undefined;
  // An alias such as `vmbr0:1` has no state of its own.
  if (iface.type === 'alias' || isSpareUplink(iface, network)) return undefined;
  if (!NIC_TYPES.has(iface.type)) return faultOf('down');
  const problem = nicProblem(iface.name, runningInterfaces(network));
  return problem && faultOf(problem);
}

/** Returns an interface's ports, without the node's own ports on a bridge of Open vSwitch, which lead nowhere else. */
export function uplinksOf({ ports }: NodeInterface, interfaces: readonly NodeInterface[]): readonly string[] {
  return ports.filter((port) => findInterface(port, interfaces)?.type !== 'OVSIntPort');
}

/** Returns what is wrong with a port, if anything. It goes by the list and, if they were read, by the live ports. */
function judgePort(name: string, interfaces: readonly NodeInterface[], livePorts?: readonly string[]): LostNic | undefined {
  const lossInList = findLossInList(name, interfaces);
  if (livePorts === undefined) return lossInList;
  const isAttached = [name, ...allNamesOf(name, interfaces)].some((alias) => livePorts.includes(alias));
  // The kernel has the port in the bridge. So it exists, whatever the list says, but it can still be down.
  if (isAttached) return lossInList?.problem === 'down' ? lossInList : undefined;
  // The kernel doesn't have it. That confirms the list, or shows a loss that the list doesn't.
  if (lossInList !== undefined) return { ...lossInList, isConfirmed: true };
  return isUplinkDevice(name, interfaces) ? { name, problem: 'detached', isConfirmed: true } : undefined;
}

/** Returns the NICs and bonds that the kernel has in a bridge, although the file doesn't name them. */
function listPortsNotInFile(
  uplinks: readonly string[],
  livePorts: readonly string[],
  interfaces: readonly NodeInterface[],
): readonly string[] {
  const namedPorts = uplinks.flatMap((name) => [name, ...allNamesOf(name, interfaces)]);
  return livePorts.filter((port) => !namedPorts.includes(port) && isUplinkDevice(port, interfaces));
}

/** Returns all names of a port whose NIC has alternative ones. The kernel uses the main name, and the file may use another. */
function allNamesOf(port: string, interfaces: readonly NodeInterface[]): readonly string[] {
  const device = withoutVlan(port);
  const vlanSuffix = port.slice(device.length);
  // `derive` computes the groups once for each list of interfaces.
  return derive(interfaces, listNameGroups)
    .filter((names) => names.includes(device))
    .flatMap((names) => names.map((name) => name + vlanSuffix));
}

function listNameGroups(interfaces: readonly NodeInterface[]): readonly (readonly string[])[] {
  return interfaces.flatMap(({ name, altNames }) => (altNames.length === 0 ? [] : [[name, ...altNames]]));
}

/**
 * Whether a port is a NIC, a bond that is up, or a VLAN of one. False for the links that SDN and scripts add, and for a
 * keyword in the list of ports, as in `bridge-ports regex ...`. A bond that is down has a fault of its own.
 */
function isUplinkDevice(port: string, interfaces: readonly NodeInterface[]): boolean {
  const name = findInterface(port, interfaces)?.vlanDevice ?? withoutVlan(port);
  const device = findInterface(name, interfaces);
  if (device === undefined) return NIC_NAME.test(name);
  return device.type === 'eth' || (device.type === 'bond' && device.active);
}

/** Judges a port or, if it is a VLAN interface that hasn't come up, the NIC below it. */
function findLossInList(name: string, interfaces: readonly NodeInterface[]): LostNic | undefined {
  const ownProblem = nicProblem(name, interfaces);
  if (ownProblem !== undefined) return { name, problem: ownProblem };
  const port = findInterface(name, interfaces);
  if (port?.vlanDevice === undefined || port.active) return undefined;
  const problem = nicProblem(port.vlanDevice, interfaces);
  return problem && { name, problem, device: port.vlanDevice };
}

/**
 * Whether an interface is Wi-Fi or a second NIC that would take an address by DHCP, while the node has another way out. It is
 * then no fault that it is down. A NIC that is missing, as after a rename, doesn't count.
 */
function isSpareUplink({ type, exists, addresses }: NodeInterface, { interfaces, hidesBridges }: NodeNetwork): boolean {
  // Where the API doesn't recognise Wi-Fi as a NIC, it doesn't say whether it exists.
  const isIdleNic = type === 'unknown' || (type === 'eth' && exists === true);
  // The caller has checked `hasAddresses`, so an interface without a listed address uses DHCP.
  if (!isIdleNic || addresses.length > 0) return false;
  // The way out is usually a bridge, which the token may not see.
  return hidesBridges === true || interfaces.some((other) => other.active && hasDefaultRoute(other));
}

/** Finds an interface by its name or, failing that, by an alternative one. */
export function findInterface(name: string, interfaces: readonly NodeInterface[]): NodeInterface | undefined {
  return derive(interfaces, indexByName).get(name);
}

/** Indexes the interfaces by all their names. A hosting provider's node has thousands, and each is looked up several times. */
function indexByName(interfaces: readonly NodeInterface[]): ReadonlyMap<string, NodeInterface> {
  const byName = interfaces.map((iface) => [iface.name, iface] as const);
  const byAltName = interfaces.flatMap((iface) => iface.altNames.map((name) => [name, iface] as const));
  // A map keeps the last entry for a key, and the first should win.
  return new Map([...byName, ...byAltName].reverse());
}

/** Judges a NIC, or the NIC below a VLAN such as `eno1.50`. */
function nicProblem(port: string, interfaces: readonly NodeInterface[]): NicProblem | undefined {
  const name = withoutVlan(port);
  const nic = findInterface(name, interfaces);
  // It isn't listed. If it has a NIC's name, it is gone. Anything else may be defined in another file.
  if (nic === undefined) return NIC_NAME.test(name) ? 'missing' : undefined;
  if (nic.active || !NIC_TYPES.has(nic.type)) return undefined;
  if (nic.exists !== true) return 'missing';
  // A NIC that is configured under one of its alternative names is never reported as active.
  return nic.altNames.length > 0 ? undefined : 'down';
}

/**
 * Describes a fault without naming its interface, e.g. `member nic0 doesn't exist; left: nic1`.
 *
 * @param shown the lost NICs to name
 */
export function faultText(fault: NetworkFault, shown: readonly LostNic[] = fault.lost): string {
  const { iface, kind, lost, isCutOff, unnamedPorts = [] } = fault;
  const words = { missing: "doesn't exist", down: 'is down', detached: "is gone or isn't attached" };
  if (kind === 'missing' || kind === 'down') return words[kind];
  const part = kind === 'members' ? 'member' : 'port';
  const remainingPorts = iface.ports.filter((port) => !lost.some(({ name }) => name === port));
  const subjectOf = ({ name, device }: LostNic): string =>
    device === undefined ? `${part} ${name}` : `NIC ${device} of ${part} ${name}`;
  const lostText = shortList(shown.map((nic) => `${subjectOf(nic)} ${words[nic.problem]}`));
  if (unnamedPorts.length > 0) return `${lostText}; it runs on ${shortList(unnamedPorts)}, which the file doesn't name`;
  return `${lostText}; ${isCutOff ? `no ${part} is left` : `left: ${shortList(remainingPorts)}`}`;
}

/** NICs that the node has but doesn't use. A missing NIC may be among them under a new name. */
export function unusedNics(network: NodeNetwork): readonly string[] {
  const interfaces = runningInterfaces(network);
  const livePorts = [...(network.livePorts?.values() ?? [])].flat();
  const used = new Set([...interfaces.flatMap((entry) => entry.ports), ...livePorts]);
  return interfaces.flatMap((entry) =>
    entry.type === 'eth' && entry.exists === true && !entry.active && !used.has(entry.name) ? [entry.name] : [],
  );
}

/** Returns an interface and all that lies below it, e.g. a bridge, its bond and the bond's NICs. */
export function stackOf(name: string, interfaces: readonly NodeInterface[]): readonly NodeInterface[] {
  const stack = new Set<NodeInterface>();
  const descend = (currentName: string): void => {
    const iface = findInterface(currentName, interfaces) ?? findInterface(withoutVlan(currentName), interfaces);
    if (iface === undefined || stack.has(iface)) return;
    stack.add(iface);
    for (const lower of [...uplinksOf(iface, interfaces), iface.vlanDevice, iface.bridge])
      if (lower !== undefined) descend(lower);
  };
  descend(name);
  return [...stack];
}

/** Whether an interface leads out of its node. A bridge without ports is a separate network on each node. */
export function leavesNode(name: string, interfaces: readonly NodeInterface[]): boolean {
  return stackOf(name, interfaces).some(({ type }) => type === 'eth' || type === 'OVSPort' || type === 'OVSBond');
}

/** Returns the interfaces that compete for the default route, if there are several for IPv4 or for IPv6. */
export function competingGateways({ interfaces }: NodeNetwork): readonly { readonly name: string; readonly gateway: string }[] {
  const hasVrfOrMetric = ({ options }: NodeInterface): boolean => options.some((line) => /^(?:vrf|metric)\b/.test(line));
  const routes = interfaces
    .filter((entry) => (entry.active || entry.autostart) && !hasVrfOrMetric(entry))
    .flatMap(({ name, gateways, vrf }) => gateways.map((gateway) => ({ name, gateway, vrf, isV6: gateway.includes(':') })));
  return routes.filter(({ name, vrf, isV6 }) =>
    routes.some((other) => other.name !== name && other.vrf === vrf && other.isV6 === isV6),
  );
}
