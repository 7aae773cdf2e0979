/** How much of its period a timeline has read, so that the view can tell a quiet node from an unread one. */

import { extra, list, record, table, text, time } from '../../answer/spec.ts';
import type { Inventory } from '../../pve/inventory/inventory.ts';
import type { TimelineQuery, TimelineSources } from './read-sources.ts';

export const whatWasReadOutput = {
  period: record({
    from: extra(time()),
    to: extra(time()),
    notes: extra(list()),
    title: extra(text('what happened, in a sentence')),
  }),
  nodes: table({ node: extra(text()), journal: extra(text('read, partly, unread, offline')), journal_from: extra(time()) }),
};

export function whatWasRead(
  { digests, hosts }: TimelineSources,
  inventory: Inventory,
  query: TimelineQuery,
  words: { readonly title: string; readonly notes: readonly string[] },
) {
  const onlyNode = query.node ?? query.guest?.node;
  const inScope = inventory.nodes.filter(({ node }) => onlyNode === undefined || node === onlyNode || hosts.includes(node));
  const nodes = inScope.map(({ node, status }) => {
    const digest = digests.find((candidate) => candidate.node === node);
    if (digest === undefined) return { node, journal: status === 'offline' ? 'offline' : 'unread' };
    return { node, journal: digest.isWhole && digest.from <= query.from ? 'read' : 'partly', journal_from: digest.from };
  });
  return { period: { from: query.from, to: query.to, ...words }, nodes };
}
