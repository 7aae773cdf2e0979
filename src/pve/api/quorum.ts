import { isMajority } from '../../api/entry-nodes.ts';
import { ApiError, toApiError } from '../../api/errors.ts';
import { boolOf, rowsOf } from '../../api/lenient.ts';
import type { Gate } from '../../api/product.ts';
import { endpointSpec } from './endpoints.ts';
import { NO_QUORUM } from './outages.ts';

/** How long the cluster is assumed to be quorate after the entry node reports a majority of nodes online, in milliseconds. */
const MAJORITY_MS = 10_000;

/** Holds back requests that would only block on a lock while there is no quorum. If the quorum state is unknown, they are sent. */
export function createQuorumGate(now: () => number): Gate {
  let quorateUntil = 0;
  return {
    observe(path, body) {
      if (path === '/cluster/resources') quorateUntil = isMajority(nodeVisibility(body)) ? now() + MAJORITY_MS : 0;
    },
    async check({ path }, read) {
      if (endpointSpec(path).locks !== true || now() < quorateUntil) return undefined;
      const status = await read({ path: '/cluster/status' }).catch((thrown: unknown) => {
        if (toApiError(thrown).kind === 'cancelled') throw thrown;
        return undefined;
      });
      if (quorateIn(status?.data) !== false) return undefined;
      throw new ApiError('upstream', 'The cluster has no quorum, and without it this read would only wait for a lock.', {
        outage: NO_QUORUM,
      });
    },
  };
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
