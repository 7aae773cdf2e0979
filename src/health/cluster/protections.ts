import { onlyOnFor, type Protection } from '../engine/protection.ts';

/** The link is still in corosync.conf. Taking a dead one out restores no redundancy. */
export const CONFIGURED_LINK: Protection = {
  reportedBy: [],
  findExtent: ({ quorum: { data: quorum } }) =>
    quorum &&
    onlyOnFor(
      // A node's own link is the fault `link 1`. A link that it lacks, and that other nodes have, is `link1`.
      quorum.nodes.flatMap(({ node, links }) =>
        [...links.keys()].flatMap((link) => [{ name: node, fault: `link ${link}` }, { fault: `link${link}` }]),
      ),
    ),
};
