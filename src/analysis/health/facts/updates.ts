/** Facts about subscriptions, repositories and updates. */

import { attempt } from '../../../api/reading.ts';
import { readRepositories, readUpdates, type Update } from '../../../pve/maintenance/read-updates.ts';
import { readSubscription } from '../../../pve/nodes/read-node-status.ts';
import { askNodes, type Fact, type Facts, nodeFact, nodesInScope, type PerNode, type ReadContext } from '../read/define-fact.ts';

export const updateFacts = {
  subscriptions: nodeFact('subscriptions', readSubscription, { quotesNothing: true }),
  repositories: nodeFact('package sources', readRepositories, { quotesNothing: true }),
  updates: { what: 'available updates', node: 1, quotesNothing: true, read: readUpdateLists },
} as const satisfies Facts;

/**
 * Reads the available updates. This needs Sys.Modify, which PVEAuditor lacks, so nodes on which the token doesn't have it are
 * skipped.
 */
async function readUpdateLists(context: ReadContext): Promise<Fact<PerNode<readonly Update[]>>> {
  const { call } = context;
  const nodes = nodesInScope(context);
  const held = await attempt({}, () => Promise.all(nodes.map((n) => call.rights.has('Sys.Modify', `/nodes/${n}`))));
  const refused = nodes.filter((_, i) => held.data?.[i] === false);
  const asked = nodes.filter((n) => !refused.includes(n));
  const { data, omissions } = await askNodes(context, asked, (node) => readUpdates(call, node));
  const rights = refused.map((n) => ({
    why: `needs Sys.Modify on /nodes/${n}`,
    nodes: [n],
    needs: { privilege: 'Sys.Modify', path: `/nodes/${n}` },
  }));
  // If no node can be queried, report the missing privilege as the reason.
  return asked.length === 0 && rights.length > 0
    ? { data: undefined, omissions: rights }
    : { data, omissions: [...omissions, ...rights] };
}
