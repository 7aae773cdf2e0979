/**
 * Parses the diff between a node's *running* /etc/network/interfaces and the *edited* one, whose changes are pending:
 *
 *      iface vmbr0 inet manual
 *     -    bridge-ports eno1
 *     +    bridge-ports nic0
 *
 * Here `running.ports` maps vmbr0 to eno1, and `edited.ports` maps it to nic0.
 *
 * A *stanza* is an `iface` line with the settings below it, and goes by its interface's name. A hunk can begin below that line.
 * Such a stanza is *unnamed*, and goes by the hunk's header instead, such as `@@ -30,7 +30,7 @@`.
 */

import type { NodeNetwork } from '../../pve/nodes/read-node-network.ts';
import { derive } from '../../util/collections/derive.ts';

/** What a diff shows of one of its two files. */
export interface FileExcerpt {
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

type NetworkDiff = Readonly<Record<'running' | 'edited', FileExcerpt>>;

const HUNK_MARK = '@@';
export const DHCP = 'dhcp';
const PORTS_KEYWORD = /^(?:bridge[-_]ports|(?:bond[-_])?slaves|ovs_ports|ovs_bonds)$/;
const VLAN_DEVICE_KEYWORD = /^vlan[-_]raw[-_]device$/;
const VIDS_KEYWORD = /^bridge[-_]vids$/;

/** Returns what the pending changes show of both files. It is parsed once for each network. */
export function diffOf(network: NodeNetwork): NetworkDiff {
  return derive(network, parseDiff);
}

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

function parseDiff({ pending }: NodeNetwork): NetworkDiff {
  const diff = pending?.diff ?? '';
  return { running: parseExcerpt(diff, '-'), edited: parseExcerpt(diff, '+') };
}

/** Returns the name of a stanza's interface, or undefined for an unnamed stanza. */
export function interfaceOf(stanza: string): string | undefined {
  return stanza.startsWith(HUNK_MARK) ? undefined : stanza;
}

/** Returns the unnamed stanzas whose value of one setting matches. */
export function findUnnamedStanzas<T>(values: ReadonlyMap<string, T>, matches: (value: T) => boolean): readonly string[] {
  return derive(values, listUnnamedStanzas<T>)
    .filter(([, value]) => matches(value))
    .map(([stanza]) => stanza);
}

function listUnnamedStanzas<T>(values: ReadonlyMap<string, T>): readonly (readonly [stanza: string, value: T])[] {
  return [...values].filter(([stanza]) => stanza.startsWith(HUNK_MARK));
}
