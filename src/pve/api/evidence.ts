/** Gathers the facts about one node that show whether a new request would hang, and whether an unanswered one has ended. */

import { toApiError } from '../../api/errors.ts';
import type { GateContext, GateReader } from '../../api/product.ts';
import type { NodeLedger } from '../../api/workers/node-ledger.ts';
import { type NodeSigns, readNodeSigns } from './node-signs.ts';

export interface Evidence {
  /** The record of the pending and lost requests. Removing one frees its slot. */
  readonly ledger: NodeLedger;
  readonly read: GateReader;
  readonly node: string;
  /** The node's uptime, its storages, and whether pvestatd still reports. */
  readonly signs: NodeSigns;
  readonly now: number;
}

/** Reads the node's warning signs, from responses up to `maxAgeMs` old, and records its boot time in the ledger. */
export async function readEvidence(
  { ledger, now }: GateContext,
  read: GateReader,
  node: string,
  maxAgeMs: number,
): Promise<Evidence> {
  const signs = await readNodeSigns(read, node, maxAgeMs);
  if (signs.at !== undefined && signs.uptime !== undefined) ledger.noteBoot(node, signs.at - 1000 * signs.uptime);
  return { ledger, read: withCephFallback(node, read), node, signs, now: now() };
}

/** Returns the same reader, except that it asks the node for Ceph's status if the entry node has no slot for that. */
function withCephFallback(node: string, read: GateReader): GateReader {
  return (request, ...rest) =>
    read(request, ...rest).catch((thrown: unknown) => {
      if (request.path !== '/cluster/ceph/status' || !toApiError(thrown).isUnsent) throw thrown;
      return read({ path: '/nodes/{node}/ceph/status', params: { node } }, ...rest);
    });
}
