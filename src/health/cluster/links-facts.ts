/** The state of corosync's links, from the nodes' journals. */

import { isOnline } from '../../pve/inventory/read-inventory.ts';
import { readLastDayDigests } from '../../pve/logs/read-digest.ts';
import { unique } from '../../util/collections/unique.ts';
import { type Fact, type Facts, nodesInScope, type ReadContext } from '../engine/define-fact.ts';
import type { Omission } from '../engine/missing-data.ts';
import { onlyIf } from '../engine/when.ts';
import { journalFacts } from '../journal/facts.ts';
import { clusterFacts } from './facts.ts';
import { type Connection, connectionsOf, linksUp } from './link-states.ts';

const WHAT = "corosync's links";

export const linkFacts = {
  links: {
    what: WHAT,
    from: [clusterFacts.quorum],
    isLast: true,
    quotesNothing: true,
    when: ({ isNode, isClustered }) => onlyIf(isClustered && isNode),
    readings: {
      mustList: 'node',
      objects: (all: readonly Connection[]) =>
        linksUp(all).map(([name, links]) => ({ name, faults: links.map((link) => `link ${link}`) })),
    },
    read: readLinks,
  },
} as const satisfies Facts;

/** It shares the journals with the fact `journal`, and needs none if the cluster has only one link. */
async function readLinks(context: ReadContext): Promise<Fact<readonly Connection[]>> {
  const { call, base, brief, node, once } = context;
  const { data: quorum, omissions } = await once(clusterFacts.quorum.read);
  if (quorum === undefined) return { data: undefined, omissions };
  const members = quorum.nodes.filter((one) => isOnline(base.inventory.nodes, one.node));
  const isInScope = ({ ends }: Connection): boolean => node === undefined || ends.some((end) => end.node === node);
  const unread = connectionsOf(members, new Map()).filter(isInScope);
  if (!unread.some(isUnknown)) return { data: unread, omissions: [] };
  const whyClosed = await journalFacts.journal.whyAbsent(call);
  if (whyClosed !== undefined)
    return { data: unread, omissions: [cannotTell(`only the journal shows their state, and ${whyClosed}`)] };
  if (brief === true) return { data: undefined, omissions: [{ why: 'check_health reads them', skipped: 'spared' }] };
  const readFrom = async (nodes: readonly string[]): Promise<readonly Connection[]> => {
    const digests = await readLastDayDigests(call, nodes);
    return connectionsOf(members, new Map(digests.data.map((one) => [one.node, one])));
  };
  const own = await readFrom(nodesInScope(context));
  // Only the peer's journal shows at which end a link has failed.
  const peers = own.flatMap(({ state, ends }) => (state === 'down' ? ends.map((end) => end.node) : []));
  const data = await readFrom(unique([...nodesInScope(context), ...peers]));
  const why = "what was read of the journals doesn't show the state of every link";
  return { data, omissions: data.filter(isInScope).some(isUnknown) ? [cannotTell(why)] : [] };
}

function isUnknown({ state }: Connection): boolean {
  return state === 'unknown';
}

function cannotTell(why: string): Omission {
  return { what: WHAT, why: `${why}; corosync-cfgtool -n shows it on a node`, skipped: 'unable' };
}
