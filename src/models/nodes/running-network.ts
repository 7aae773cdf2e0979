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
 * A *stanza* is an `iface` line with the settings below it. A hunk of the diff can begin below that line, and so not show whose
 * settings it changes. Such a stanza is *unnamed*: the hunk's header, such as `@@ -30,7 +30,7 @@`, stands in for its name, and
 * its interface has to be found by its values.
 *
 * `derive(network, parseDiff)` is `parseDiff(network)`, computed once for each network.
 */

import { withoutPrefixLength } from '../../pve/inventory/ip-ranges.ts';
import { type NodeInterface, type NodeNetwork, parseInterfaces } from '../../pve/nodes/read-node-network.ts';
import { derive } from '../../util/collections/derive.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';

/** What a diff shows of one of its two files. */
interface FileExcerpt {
  /** The interfaces that have an `iface` line. */
  readonly defined: Set<string>;
  /** The interfaces that have an `auto` line. */
  readonly autostarted: Set<string>;
  /** The ports or members in each stanza. */
  readonly ports: Map<string, readonly string[]>;
  /** The device below each VLAN interface, by stanza. */
  readonly vlanDevices: Map<string, string>;
  /** The VLANs that each bridge allows, by stanza. */
  readonly vids: Map<string, string>;
  /** The type of each bridge, bond, VLAN interface and part of Open vSwitch, by stanza. */
  readonly types: Map<string, string>;
  /** The addresses as they are written. For an interface that uses DHCP, `cidr` is `dhcp`. */
  readonly addresses: { readonly stanza: string; readonly cidr: string }[];
  readonly gateways: string[];
}

const HUNK_MARK = '@@';
const DHCP = 'dhcp';
const PORTS_KEYWORD = /^(?:bridge[-_]ports|(?:bond[-_])?slaves|ovs_ports|ovs_bonds)$/;
const VLAN_DEVICE_KEYWORD = /^vlan[-_]raw[-_]device$/;
const VIDS_KEYWORD = /^bridge[-_]vids$/;

/** @param sign `-` for the running file, and `+` for the edited one */
function parseExcerpt(diff: string, sign: '-' | '+'): FileExcerpt {
  const excerpt: FileExcerpt = {
    defined: new Set(),
    autostarted: new Set(),
    ports: new Map(),
    vlanDevices: new Map(),
    vids: new Map(),
    types: new Map(),
    addresses: [],
    gateways: [],
  };
  let stanza = HUNK_MARK;
  for (const line of diff.split('\n')) {
    if (line.startsWith(HUNK_MARK)) stanza = line;
    if (!line.startsWith(sign) && !line.startsWith(' ')) continue;
    const [keyword = '', ...values] = line
      .slice(1)
      .replace(/#.*/, '')
      .trim()
      .split(/[\s,;]+/);
    if (keyword === 'iface') {
      stanza = values[0] ?? '';
      excerpt.defined.add(stanza);
    }
    if (keyword === 'iface' && values.includes(DHCP)) excerpt.addresses.push({ stanza, cidr: DHCP });
    if (keyword === 'address') excerpt.addresses.push({ stanza, cidr: values.join('') });
    if (keyword === 'gateway') excerpt.gateways.push(...values);
    if (keyword === 'auto') for (const name of values) excerpt.autostarted.add(name);
    if (PORTS_KEYWORD.test(keyword)) excerpt.ports.set(stanza, values.filter(isPortName));
    if (VLAN_DEVICE_KEYWORD.test(keyword)) excerpt.vlanDevices.set(stanza, values.join(' '));
    if (VIDS_KEYWORD.test(keyword)) excerpt.vids.set(stanza, values.join(' '));
    const type = keyword === 'ovs_type' ? values[0] : typeImpliedBy(keyword);
    if (type !== undefined) excerpt.types.set(stanza, type);
  }
  return excerpt;
}

function typeImpliedBy(keyword: string): string | undefined {
  if (keyword.endsWith('slaves')) return 'bond';
  if (VLAN_DEVICE_KEYWORD.test(keyword)) return 'vlan';
  return /^bridge[-_]ports$/.test(keyword) ? 'bridge' : undefined;
}

function isPortName(word: string): boolean {
  return word !== 'none';
}

function parseDiff({ pending }: NodeNetwork): Readonly<Record<'running' | 'edited', FileExcerpt>> {
  const diff = pending?.diff ?? '';
  return { running: parseExcerpt(diff, '-'), edited: parseExcerpt(diff, '+') };
}

/** Whether only the pending changes define this interface. */
export function isNewlyDefined(name: string, network: NodeNetwork): boolean {
  const { running, edited } = derive(network, parseDiff);
  return edited.defined.has(name) && !running.defined.has(name);
}

/** Whether a listed interface doesn't exist yet: only the pending changes define it, and it isn't up. */
export function isUnapplied({ name, active }: NodeInterface, network: NodeNetwork): boolean {
  return !active && isNewlyDefined(name, network);
}

/** Whether only the pending changes define this interface or switch it on, so that it needn't be active yet. */
export function awaitsChanges(name: string, network: NodeNetwork): boolean {
  const { running, edited } = derive(network, parseDiff);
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
  readonly gateways: readonly string[];
  /** The interfaces that lose their `auto` line. */
  readonly autostarts: readonly string[];
  /** The bridges and bonds that stay, but lose all their ports. */
  readonly emptied: readonly (string | undefined)[];
}

export function findRemovedSettings(network: NodeNetwork): RemovedSettings {
  return derive(network, compareExcerpts);
}

function compareExcerpts(network: NodeNetwork): RemovedSettings {
  const { running, edited } = derive(network, parseDiff);
  return {
    ...compareAddresses(running, edited),
    editedAddresses: edited.addresses.map(({ cidr }) => cidr),
    gateways: edited.gateways.length === 0 ? running.gateways : [],
    autostarts: [...running.autostarted].filter((name) => !edited.autostarted.has(name)),
    emptied: findEmptiedInterfaces(running, edited),
  };
}

function compareAddresses(running: FileExcerpt, edited: FileExcerpt): Pick<RemovedSettings, 'addresses' | 'movesAddress'> {
  const editedByAddress = groupBy(edited.addresses, ({ cidr }) => withoutPrefixLength(cidr));
  const editedStanzasWith = (cidr: string): readonly string[] =>
    editedByAddress.get(withoutPrefixLength(cidr))?.map(({ stanza }) => stanza) ?? [];
  // Each of these leaves its interface. It may move to another, be replaced, or be removed.
  const leaving = running.addresses.filter(({ stanza, cidr }) => !editedStanzasWith(cidr).includes(stanza));
  const isMoved = (cidr: string): boolean => editedStanzasWith(cidr).length > 0;
  // DHCP gives way to a static address, or a static address to DHCP on the same interface.
  const isReplaced = (stanza: string, cidr: string): boolean =>
    cidr === DHCP ? edited.addresses.length > 0 : editedStanzasWith(DHCP).includes(stanza);
  const removed = leaving.filter(({ stanza, cidr }) => !isMoved(cidr) && !isReplaced(stanza, cidr));
  return {
    addresses: removed.map(({ stanza, cidr }) => ({ iface: nameOf(stanza), address: withoutPrefixLength(cidr) })),
    movesAddress: leaving.some(({ cidr }) => isMoved(cidr)),
  };
}

function findEmptiedInterfaces(running: FileExcerpt, edited: FileExcerpt): RemovedSettings['emptied'] {
  return [...running.ports].flatMap(([stanza, ports]) => {
    // An unnamed stanza stays, because the diff would show its `iface` line if that were removed.
    const stays = nameOf(stanza) === undefined || edited.defined.has(stanza);
    const losesAllPorts = ports.length > 0 && (edited.ports.get(stanza) ?? []).length === 0;
    return stays && losesAllPorts ? [nameOf(stanza)] : [];
  });
}

/** Returns the name of a stanza's interface, or undefined for an unnamed stanza. */
function nameOf(stanza: string): string | undefined {
  return stanza.startsWith(HUNK_MARK) ? undefined : stanza;
}

/** Returns the ports or members that a listed interface has now. */
export function runningPortsOf({ name, ports }: NodeInterface, network: NodeNetwork): readonly string[] {
  const { running, edited } = derive(network, parseDiff);
  if (running.ports.has(name) || edited.ports.has(name)) return running.ports.get(name) ?? [];
  // The diff doesn't show this interface's ports under its name. An unnamed stanza with one of its ports must be its own,
  // because a port belongs to one interface.
  const [stanza] = findUnnamedStanzas(edited.ports, (names) => names.some((port) => ports.includes(port)));
  return stanza === undefined ? ports : (running.ports.get(stanza) ?? []);
}

/** Returns the device that a listed VLAN interface is on now. */
function runningVlanDeviceOf({ name, vlanDevice }: NodeInterface, network: NodeNetwork): string | undefined {
  const { running, edited } = derive(network, parseDiff);
  const [unnamedStanza] = findUnnamedStanzas(edited.vlanDevices, (device) => device === vlanDevice);
  const stanza = edited.defined.has(name) ? name : unnamedStanza;
  return running.vlanDevices.get(stanza ?? name) ?? vlanDevice;
}

/** Returns the ports that the diff adds, also those of bridges that the token can't see. */
export function listAddedPorts(network: NodeNetwork): readonly string[] {
  const { running, edited } = derive(network, parseDiff);
  return [...edited.ports].flatMap(([stanza, ports]) => ports.filter((port) => !running.ports.get(stanza)?.includes(port)));
}

/** Returns the devices that the diff puts below VLAN interfaces. */
export function listAddedVlanDevices(network: NodeNetwork): readonly string[] {
  const { running, edited } = derive(network, parseDiff);
  return [...edited.vlanDevices].flatMap(([stanza, device]) => (running.vlanDevices.get(stanza) === device ? [] : device));
}

/** Returns the VLANs that a listed bridge allows now or, if the diff doesn't show which bridge was edited, the listed ones. */
function runningVidsOf({ name, vids }: NodeInterface, network: NodeNetwork): string | undefined {
  const { running, edited } = derive(network, parseDiff);
  if (edited.vids.has(name)) return running.vids.get(name);
  const editedStanzas = findUnnamedStanzas(edited.vids, (value) => value === vids);
  if (editedStanzas.length === 0) return vids;
  // An unnamed stanza got these VLANs, but several bridges can have the same. This one's earlier VLANs are known only if there
  // are as many such stanzas as such bridges, and all had the same before.
  const candidates = network.interfaces.filter((other) => other.vids === vids && !edited.vids.has(other.name));
  const runningVids = unique(editedStanzas.map((stanza) => running.vids.get(stanza)));
  const wereAllEditedAlike = editedStanzas.length === candidates.length && runningVids.length === 1;
  return wereAllEditedAlike ? runningVids[0] : vids;
}

function findUnnamedStanzas<T>(values: ReadonlyMap<string, T>, matches: (value: T) => boolean): readonly string[] {
  return derive(values, listUnnamedStanzas<T>)
    .filter(([, value]) => matches(value))
    .map(([stanza]) => stanza);
}

function listUnnamedStanzas<T>(values: ReadonlyMap<string, T>): readonly (readonly [stanza: string, value: T])[] {
  return [...values].filter(([stanza]) => stanza.startsWith(HUNK_MARK));
}

/** Whether the pending changes create or remove this interface, or may alter its ports or VLANs. */
export function mayBeEdited(name: string, network: NodeNetwork): boolean {
  const listed = network.interfaces.find((iface) => iface.name === name);
  if (listed === undefined || awaitsChanges(name, network)) return true;
  if (runningPortsOf(listed, network).join() !== listed.ports.join()) return true;
  const { running, edited } = derive(network, parseDiff);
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
  const { running, edited } = derive(network, parseDiff);
  const keptNames = new Set([...edited.defined, ...network.interfaces.map(({ name }) => name)]);
  // An `OVSPort` is a NIC. The API lists it as long as it exists, with a stanza or without.
  const isVirtual = (name: string): boolean => running.types.has(name) && running.types.get(name) !== 'OVSPort';
  const removedNames = [...running.defined].filter((name) => isVirtual(name) && !keptNames.has(name));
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
