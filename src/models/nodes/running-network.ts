/**
 * Tells a node's running network from the one that is only written down. While changes are pending, the API lists the edited
 * file, and only its diff shows what runs.
 */

import type { NodeInterface, NodeNetwork } from '../../pve/nodes/read-node-network.ts';
import { derive } from '../../util/collections/derive.ts';

/** What a diff shows of one of its two files. */
interface FileExcerpt {
  /** The interfaces that have an `iface` line. */
  readonly defined: Set<string>;
  /** The interfaces that have an `auto` line. */
  readonly started: Set<string>;
  /** The ports or members of each interface. If a hunk begins below the `iface` line, its header stands in for the name. */
  readonly ports: Map<string, readonly string[]>;
  /** The VLANs that each bridge allows, with the same keys. */
  readonly vids: Map<string, string>;
}

const HUNK_MARK = '@@';
const PORTS_KEYWORD = /^(?:bridge[-_]ports|(?:bond[-_])?slaves|ovs_ports|ovs_bonds)$/;
const VIDS_KEYWORD = /^bridge[-_]vids$/;

/** @param sign `-` for the running file, and `+` for the edited one */
function parseExcerpt(diff: string, sign: '-' | '+'): FileExcerpt {
  const excerpt: FileExcerpt = { defined: new Set(), started: new Set(), ports: new Map(), vids: new Map() };
  let stanza = HUNK_MARK;
  for (const line of diff.split('\n')) {
    if (line.startsWith(HUNK_MARK)) stanza = line;
    if (!line.startsWith(sign) && !line.startsWith(' ')) continue;
    const [keyword = '', ...values] = line
      .slice(1)
      .trim()
      .split(/[\s,;]+/);
    if (keyword === 'iface') {
      stanza = values[0] ?? '';
      excerpt.defined.add(stanza);
    }
    if (keyword === 'auto') for (const name of values) excerpt.started.add(name);
    if (PORTS_KEYWORD.test(keyword)) excerpt.ports.set(stanza, values.filter(isPortName));
    if (VIDS_KEYWORD.test(keyword)) excerpt.vids.set(stanza, values.join(' '));
  }
  return excerpt;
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

/** Whether only the pending changes define this interface or switch it on, so that it needn't be active yet. */
export function awaitsChanges(name: string, network: NodeNetwork): boolean {
  const { running, edited } = derive(network, parseDiff);
  const isNewlyStarted = edited.started.has(name) && !running.started.has(name);
  return isNewlyStarted || isNewlyDefined(name, network);
}

/** Returns the ports or members that a listed interface has now. */
export function runningPortsOf({ name, ports }: NodeInterface, network: NodeNetwork): readonly string[] {
  const { running, edited } = derive(network, parseDiff);
  if (running.ports.has(name) || edited.ports.has(name)) return running.ports.get(name) ?? [];
  // A port belongs to one interface, so it identifies a stanza whose name the diff doesn't show.
  const stanza = findUnnamedStanza(edited.ports, (names) => names.some((port) => ports.includes(port)));
  return stanza === undefined ? ports : (running.ports.get(stanza) ?? []);
}

/** Returns the VLANs that a listed bridge allows now or, if the diff doesn't show which bridge was edited, the listed ones. */
function runningVidsOf({ name, vids }: NodeInterface, network: NodeNetwork): string | undefined {
  const { running, edited } = derive(network, parseDiff);
  if (edited.vids.has(name)) return running.vids.get(name);
  const isUnique = network.interfaces.filter((other) => other.vids === vids).length === 1;
  const stanza = findUnnamedStanza(edited.vids, (value) => value === vids);
  return isUnique && stanza !== undefined ? running.vids.get(stanza) : vids;
}

function findUnnamedStanza<T>(values: ReadonlyMap<string, T>, matches: (value: T) => boolean): string | undefined {
  return [...values].find(([stanza, value]) => stanza.startsWith(HUNK_MARK) && matches(value))?.[0];
}

/** Returns the listed interfaces, each with the ports and VLANs that it has now. Repeated calls return the same objects. */
export function runningInterfaces(network: NodeNetwork | undefined): readonly NodeInterface[] {
  if (network === undefined) return [];
  return network.pending === undefined ? network.interfaces : derive(network, undoChanges);
}

function undoChanges(network: NodeNetwork): readonly NodeInterface[] {
  return network.interfaces.map((iface) => ({
    ...iface,
    ports: runningPortsOf(iface, network),
    vids: runningVidsOf(iface, network),
  }));
}
