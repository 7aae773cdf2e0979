import { ApiError } from '../../api/errors.ts';
import { boolOf, rowsOf } from '../../api/lenient.ts';
import type { Gate, GateReader } from '../../api/product.ts';
import { endpointSpec } from './endpoints.ts';
import { ifReadable } from './node-signs.ts';
import { NO_QUORUM } from './outages.ts';

/**
 * Holds back requests that would only block on a lock while there is no quorum. For a token that can't read the quorum, they are
 * sent unless most nodes are offline.
 */
export function createQuorumGate(): Gate {
  let areMostNodesOffline = false;
  return {
    observe(path, body) {
      if (path === '/cluster/resources') areMostNodesOffline = nodeVisibility(body) < 0.5;
    },
    async check({ path }, read) {
      if (endpointSpec(path).locks !== true) return undefined;
      // HA's status comes first, because on a node whose corosync has stopped, the other lists stay as they last were.
      const isQuorate = (await readQuorate(read, '/cluster/ha/status/current')) ?? (await readQuorate(read, '/cluster/status'));
      if (isQuorate === false)
        throw new ApiError('upstream', 'The cluster has no quorum, and without it this read would only wait for a lock.', {
          outage: NO_QUORUM,
        });
      if (isQuorate === undefined && areMostNodesOffline)
        throw new ApiError('upstream', 'Most nodes are offline, and without quorum this read would only wait for a lock.');
      return undefined;
    },
  };
}

/** Undefined if the status can't be read. The reads that need it for its own sake report why. */
async function readQuorate(read: GateReader, path: string): Promise<boolean | undefined> {
  const status = await ifReadable(read({ path }));
  return quorateIn(status?.data);
}

/**
 * Returns the fraction of nodes that are online in a `/cluster/resources` response, or 1 if it lists no nodes. Searches the raw
 * JSON, because parsing thousands of guests would be slower.
 */
export function nodeVisibility(resources: string): number {
  const count = (member: string): number => resources.split(member).length - 1;
  const nodes = count('"type":"node"');
  return nodes === 0 ? 1 : count('"status":"online"') / nodes;
}

/**
 * Whether the responding node is quorate, according to `/cluster/status` or the HA status. Undefined if quorum isn't reported, as
 * on a standalone node.
 */
export function quorateIn(status: unknown): boolean | undefined {
  return boolOf(rowsOf(status).find(({ type }) => type === 'cluster' || type === 'quorum')?.['quorate']);
}
