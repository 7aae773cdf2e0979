/**
 * Asks a node's kernel which ports its Linux bridges have. The list of interfaces can't say: each worker of pveproxy keeps
 * it, with `active` and `exists`, until the file changes, and the file may have been edited without a reload.
 *
 * Limit: the kernel's ports include neither a bond's members nor the bridges of Open vSwitch. Those are judged by the list of
 * interfaces, which can be out of date.
 */

import { cleaned, namedRows } from '../../answer/shown-text.ts';
import { attempt, isNotApplicable } from '../../api/attempt.ts';
import { withTimeoutUnlessReport } from '../../api/call.ts';
import { boolOf, listOf } from '../../api/lenient.ts';
import type { Reading, ReadProblem } from '../../api/reading.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import type { Call } from '../api/call.ts';
import { LOCAL_ZONE, type NodeNetwork, readNodeNetwork } from './read-node-network.ts';

/**
 * Reads a node's network with its `livePorts`. Failing to read those is no gap, because the list alone is all that older
 * releases have.
 *
 * Source: GET /nodes/{node}/sdn/zones/localnetwork/bridges (from 9.1; SDN.Audit on /sdn/zones/localnetwork).
 */
export async function readNetworkWithLivePorts(call: Call, node: string): Promise<Reading<NodeNetwork>> {
  const reading = await readNodeNetwork(call, node);
  const bridges = reading.data.interfaces.filter(({ type, active }) => type === 'bridge' && active);
  if (bridges.length === 0) return reading;

  const { data: livePorts, problems } = await attempt({ node }, () => readLivePorts(call, node));
  const [problem] = problems;
  if (problem !== undefined && (await isNeverReadable(call, problem))) return reading;
  const unconfirmedBridges = bridges.map(({ name }) => name).filter((name) => isUnconfirmed(name, livePorts));
  return { ...reading, data: { ...reading.data, livePorts: livePorts && existingBridges(livePorts), unconfirmedBridges } };
}

/** The ports of each bridge that the response names; undefined for one that the kernel doesn't have. */
type PortsByBridge = ReadonlyMap<string, readonly string[] | undefined>;

async function readLivePorts(call: Call, node: string): Promise<PortsByBridge> {
  const shortCall = withTimeoutUnlessReport(call, LIMIT_MS.livePorts);
  const { data } = await shortCall.get('/nodes/{node}/sdn/zones/{zone}/bridges', { node, zone: 'localnetwork' });
  const entries = namedRows(listOf(data, 'bridges'), 'name', (name, row) => {
    // `vlan_filtering` is null for a bridge that is only in the file.
    const exists = boolOf(row['vlan_filtering']) !== undefined;
    const ports = listOf(row['ports'], 'ports').flatMap((port) => cleaned(port['name']) ?? []);
    return { name, ports: exists ? ports : undefined };
  });
  return new Map(entries.map(({ name, ports }) => [name, ports]));
}

function existingBridges(bridges: PortsByBridge): ReadonlyMap<string, readonly string[]> {
  return new Map([...bridges].flatMap(([name, ports]) => (ports === undefined ? [] : [[name, ports] as const])));
}

/** A bridge that a response leaves out is hidden from the token, and stays so. */
function isUnconfirmed(name: string, bridges: PortsByBridge | undefined): boolean {
  if (bridges === undefined) return true;
  return bridges.has(name) && bridges.get(name) === undefined;
}

/** Whether the node is too old for the request, or the token lacks its privilege. Any other failure may pass. */
async function isNeverReadable(call: Call, problem: ReadProblem): Promise<boolean> {
  if (problem.kind === 'forbidden') return !(await call.rights.has('SDN.Audit', LOCAL_ZONE));
  return isNotApplicable(problem);
}
