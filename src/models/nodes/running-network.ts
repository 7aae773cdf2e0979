/**
 * Works out which network a node really runs while changes to it are pending. The API then lists the interfaces of the *edited*
 * file, and only its diff against the *running* file shows what is in force:
 *
 *      iface vmbr0 inet manual
 *     -    bridge-ports eno1
 *     +    bridge-ports nic0
 *
 * The API lists vmbr0 with the port nic0, but `runningInterfaces` returns it with eno1.
 *
 * `diffOf` returns the settings that the diff shows of each file, by *stanza*: an `iface` line with the settings below it. A
 * stanza usually goes by its interface's name. But a hunk can begin below the `iface` line, and so not show whose settings it
 * changes. Such an *unnamed* stanza has to be matched to a listed interface by its edited value, such as the port nic0.
 */

import { withoutPrefixLength } from '../../pve/inventory/ip-ranges.ts';
import { type NodeInterface, type NodeNetwork, parseInterfaces } from '../../pve/nodes/read-node-network.ts';
import { derive } from '../../util/collections/derive.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';
import { DHCP, diffOf, type FileExcerpt, findUnnamedStanzas, interfaceOf } from './network-diff.ts';

/** Whether only the pending changes define this interface. */
export function isNewlyDefined(name: string, network: NodeNetwork): boolean {
  const { running, edited } = diffOf(network);
  return edited.defined.has(name) && !running.defined.has(name);
}

/** Whether a listed interface doesn't exist yet: only the pending changes define it, and it isn't up. */
export function isUnapplied({ name, active }: NodeInterface, network: NodeNetwork): boolean {
  return !active && isNewlyDefined(name, network);
}

/** Whether only the pending changes define this interface or switch it on, so that it needn't be active yet. */
export function awaitsChanges(name: string, network: NodeNetwork): boolean {
  const { running, edited } = diffOf(network);
  const isNewlyStarted = edited.autostarted.has(name) && !running.autostarted.has(name);
  return isNewlyStarted || isNewlyDefined(name, network);
}

/** What the diff takes out of the file. An interface's name is undefined if its stanza is unnamed. */
interface RemovedSettings {
  /**
   * The addresses that no interface keeps, without their prefix lengths. One that gives way to DHCP isn't listed, as it may stay.
   */
  readonly addresses: readonly { readonly iface: string | undefined; readonly address: string }[];
  /** Whether an address goes to another interface. */
  readonly movesAddress: boolean;
  /** The addresses that the diff shows of the edited file, also those of bridges that the token can't see. */
  readonly editedAddresses: readonly string[];
  /** The running gateways, if the diff shows none in the edited file. */
  readonly gateways: readonly string[];
  /** The interfaces that lose their `auto` line. */
  readonly autostarts: readonly string[];
  /** The bridges and bonds that stay, but lose all their ports. */
  readonly emptied: readonly (string | undefined)[];
}

export function findRemovedSettings(network: NodeNetwork): RemovedSettings {
  // `derive` computes this once for each network.
  return derive(network, compareExcerpts);
}

function compareExcerpts(network: NodeNetwork): RemovedSettings {
  const { running, edited } = diffOf(network);
  return {
    ...compareAddresses(running, edited),
    editedAddresses: edited.addresses.map(({ cidr }) => cidr),
    gateways: edited.gateways.length === 0 ? running.gateways : [],
    autostarts: [...running.autostarted].filter((name) => !edited.autostarted.has(name)),
    emptied: findEmptiedInterfaces(running, edited),
  };
}

type AddressFate = 'stays' | 'moves to another interface' | 'becomes static' | 'gives way to DHCP' | 'is removed';

function compareAddresses(running: FileExcerpt, edited: FileExcerpt): Pick<RemovedSettings, 'addresses' | 'movesAddress'> {
  const editedByAddress = groupBy(edited.addresses, ({ cidr }) => withoutPrefixLength(cidr));
  const editedStanzasWith = (cidr: string): readonly string[] =>
    editedByAddress.get(withoutPrefixLength(cidr))?.map(({ stanza }) => stanza) ?? [];

  // An interface that uses DHCP has the made-up address `DHCP`.
  const fateOf = ({ stanza, cidr }: FileExcerpt['addresses'][number]): AddressFate => {
    if (editedStanzasWith(cidr).includes(stanza)) return 'stays';
    if (editedStanzasWith(cidr).length > 0) return 'moves to another interface';
    // DHCP is given up. If the diff shows any address in the edited file, that is taken to replace it.
    if (cidr === DHCP) return edited.addresses.length > 0 ? 'becomes static' : 'is removed';
    return editedStanzasWith(DHCP).includes(stanza) ? 'gives way to DHCP' : 'is removed';
  };
  const removed = running.addresses.filter((address) => fateOf(address) === 'is removed');
  return {
    addresses: removed.map(({ stanza, cidr }) => ({ iface: interfaceOf(stanza), address: withoutPrefixLength(cidr) })),
    movesAddress: running.addresses.some((address) => fateOf(address) === 'moves to another interface'),
  };
}

function findEmptiedInterfaces(running: FileExcerpt, edited: FileExcerpt): RemovedSettings['emptied'] {
  return [...running.ports].flatMap(([stanza, ports]) => {
    // An unnamed stanza stays, because the diff would show its `iface` line if that were removed.
    const stays = interfaceOf(stanza) === undefined || edited.defined.has(stanza);
    const losesAllPorts = ports.length > 0 && (edited.ports.get(stanza) ?? []).length === 0;
    return stays && losesAllPorts ? [interfaceOf(stanza)] : [];
  });
}

/** Returns the ports or members that a listed interface has now. */
export function runningPortsOf({ name, ports: listedPorts }: NodeInterface, network: NodeNetwork): readonly string[] {
  const { running, edited } = diffOf(network);
  const isNamedInDiff = running.ports.has(name) || edited.ports.has(name);
  if (isNamedInDiff) return running.ports.get(name) ?? [];
  // An unnamed stanza with one of its ports must be its own, because a port belongs to one interface.
  const [ownStanza] = findUnnamedStanzas(edited.ports, (ports) => ports.some((port) => listedPorts.includes(port)));
  if (ownStanza === undefined) return listedPorts;
  return running.ports.get(ownStanza) ?? [];
}

/** Returns the device that a listed VLAN interface is on now. */
function runningVlanDeviceOf({ name, vlanDevice: listedDevice }: NodeInterface, network: NodeNetwork): string | undefined {
  const { running, edited } = diffOf(network);
  const isNamedInDiff = edited.defined.has(name);
  if (isNamedInDiff) return running.vlanDevices.get(name) ?? listedDevice;
  // An unnamed stanza with the same device is taken to be its own. Without one, it is looked up by its name.
  const [ownStanza = name] = findUnnamedStanzas(edited.vlanDevices, (device) => device === listedDevice);
  return running.vlanDevices.get(ownStanza) ?? listedDevice;
}

/** Returns the ports that the diff adds, also those of bridges that the token can't see. */
export function listAddedPorts(network: NodeNetwork): readonly string[] {
  const { running, edited } = diffOf(network);
  return [...edited.ports].flatMap(([stanza, ports]) => ports.filter((port) => !running.ports.get(stanza)?.includes(port)));
}

/** Returns the devices that the diff puts below VLAN interfaces. */
export function listAddedVlanDevices(network: NodeNetwork): readonly string[] {
  const { running, edited } = diffOf(network);
  return [...edited.vlanDevices].flatMap(([stanza, device]) => (running.vlanDevices.get(stanza) === device ? [] : device));
}

/** Returns the VLANs (`vids`) that a listed bridge allows now or, if the diff leaves that in doubt, the listed ones. */
function runningVidsOf({ name, vids: listedVids }: NodeInterface, network: NodeNetwork): string | undefined {
  const { running, edited } = diffOf(network);
  const isNamedInDiff = edited.vids.has(name);
  if (isNamedInDiff) return running.vids.get(name);
  const possibleStanzas = findUnnamedStanzas(edited.vids, (vids) => vids === listedVids);
  if (possibleStanzas.length === 0) return listedVids;
  // Unlike a port, the same VLANs can be on several bridges, so these stanzas needn't be this one's. Its earlier VLANs are known
  // only if every such bridge has a stanza, and all had the same before.
  const possibleBridges = network.interfaces.filter((other) => other.vids === listedVids && !edited.vids.has(other.name));
  const earlierVids = unique(possibleStanzas.map((stanza) => running.vids.get(stanza)));
  const wereAllEditedAlike = possibleStanzas.length === possibleBridges.length && earlierVids.length === 1;
  return wereAllEditedAlike ? earlierVids[0] : listedVids;
}

/** Whether the pending changes create or remove this interface, or may alter its ports or VLANs. */
export function mayBeEdited(name: string, network: NodeNetwork): boolean {
  const listed = network.interfaces.find((iface) => iface.name === name);
  const isRemoved = listed === undefined;
  if (isRemoved || awaitsChanges(name, network)) return true;
  if (runningPortsOf(listed, network).join() !== listed.ports.join()) return true;
  const { running, edited } = diffOf(network);
  const stanzas = [name, ...findUnnamedStanzas(edited.vids, (value) => value === listed.vids)];
  return stanzas.some((stanza) => running.vids.get(stanza) !== edited.vids.get(stanza));
}

/** Returns the interfaces, each with the ports and VLANs that it has now. Repeated calls return the same objects. */
export function runningInterfaces(network: NodeNetwork | undefined): readonly NodeInterface[] {
  if (network === undefined) return [];
  return network.pending === undefined ? network.interfaces : derive(network, undoChanges);
}

function undoChanges(network: NodeNetwork): readonly NodeInterface[] {
  const listed = network.interfaces.map((iface) => ({
    ...iface,
    ports: runningPortsOf(iface, network),
    vlanDevice: runningVlanDeviceOf(iface, network),
    vids: runningVidsOf(iface, network),
  }));
  return [...listed, ...restoreRemovedInterfaces(network)];
}

/** Rebuilds the bridges, bonds and VLAN interfaces whose removal is pending. The API no longer lists them, but they still run. */
function restoreRemovedInterfaces(network: NodeNetwork): readonly NodeInterface[] {
  const { running, edited } = diffOf(network);
  const keptNames = new Set([...edited.defined, ...network.interfaces.map(({ name }) => name)]);
  // An `OVSPort` is a NIC. The API lists it as long as it exists, with a stanza or without.
  const isVirtual = (name: string): boolean => running.types.has(name) && running.types.get(name) !== 'OVSPort';
  const removedNames = [...running.defined].filter((name) => isVirtual(name) && !keptNames.has(name));
  // Write them as the API would, so that `parseInterfaces` fills in the other fields.
  const rows = removedNames.map((name) => ({
    iface: name,
    type: running.types.get(name),
    // Whether a VLAN interface is up depends on its NIC, which is judged in its place.
    active: running.autostarted.has(name) && !running.vlanDevices.has(name),
    bridge_ports: running.ports.get(name),
    'vlan-raw-device': running.vlanDevices.get(name),
  }));
  return parseInterfaces(rows);
}
