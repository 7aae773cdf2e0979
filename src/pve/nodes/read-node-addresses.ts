import { attempt } from '../../api/attempt.ts';
import { withTimeout } from '../../api/call.ts';
import { eachNode } from '../../api/fan-out.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';
import type { Call } from '../api/call.ts';
import { withoutPrefixLength } from '../inventory/ip-ranges.ts';
import { readClusterStatus } from '../inventory/read-cluster-status.ts';
import { readNodeNetwork } from './read-node-network.ts';

/** Reads the addresses of these nodes' interfaces, and each member's main address, which is known even if it is offline. */
export async function readNodeAddresses(call: Call, nodes: readonly string[]): Promise<Reading<readonly string[]>> {
  const brief = withTimeout(call, LIMIT_MS.optionalPart);
  const [status, networks] = await Promise.all([
    attempt({}, () => readClusterStatus(brief)),
    eachNode(brief, nodes, (nodeCall, node) => readNodeNetwork(nodeCall, node)),
  ]);
  const cidrs = networks.results.flatMap(({ data }) => data.data.interfaces.flatMap(({ addresses }) => addresses));
  const mainAddresses = status.data?.members.flatMap(({ ip }) => ip ?? []) ?? [];
  return withGaps([...mainAddresses, ...cidrs.map(withoutPrefixLength)], status, networks.gaps);
}
