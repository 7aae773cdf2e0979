/** Whether corosync's links are up. The API doesn't tell, and a journal does only if a link has changed within what was read. */

import type { CorosyncNode } from '../../pve/inventory/read-cluster-status.ts';
import type { NodeDigest } from '../../pve/logs/read-digest.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';

/** A connection: one numbered link between one pair of members. */
export interface CorosyncLink {
  readonly link: number;
  readonly ends: readonly [CorosyncNode, CorosyncNode];
  readonly state: 'up' | 'down' | 'unknown';
  /** If it is down: the earliest time since which it is known to be. */
  readonly since?: number;
}

type Journal = Pick<NodeDigest, 'cluster' | 'skippedUntil'>;

interface LoggedState {
  readonly isUp: boolean;
  readonly time: number;
}

/**
 * Returns the state of each link between each pair of members.
 *
 * @param members the nodes that are in the cluster now
 * @param journals by node
 */
export function connectionsOf(members: readonly CorosyncNode[], journals: ReadonlyMap<string, Journal>): readonly CorosyncLink[] {
  return members.flatMap((member, index) =>
    members.slice(index + 1).flatMap((peer) => connectionsBetween(member, peer, journals)),
  );
}

function connectionsBetween(
  member: CorosyncNode,
  peer: CorosyncNode,
  journals: ReadonlyMap<string, Journal>,
): readonly CorosyncLink[] {
  const ends = [member, peer] as const;
  const links = [...member.links.keys()].filter((link) => peer.links.has(link));
  // Members reach each other, so their only link is up.
  if (links.length === 1) return links.map((link) => ({ link, ends, state: 'up' }));
  const connections = links.map((link): CorosyncLink => {
    const loggedStates = [
      ...lastLoggedState(journals.get(member.node), peer, link),
      ...lastLoggedState(journals.get(peer.node), member, link),
    ];
    const [newest, older] = loggedStates.sort((a, b) => b.time - a.time);
    if (newest === undefined) return { link, ends, state: 'unknown' };
    if (newest.isUp) return { link, ends, state: 'up' };
    // If both ends logged it as down, it has been so since the earlier line.
    return { link, ends, state: 'down', since: older?.isUp === false ? older.time : newest.time };
  });
  // Members reach each other, so their links can't all be down: a line must be missing.
  return connections.every(({ state }) => state === 'down')
    ? links.map((link) => ({ link, ends, state: 'unknown' }))
    : connections;
}

/** Returns what a node's journal last says about its link to a peer. Empty if it says nothing reliable. */
function lastLoggedState(journal: Journal | undefined, peer: CorosyncNode, link: number): readonly LoggedState[] {
  if (journal === undefined) return [];
  const {
    cluster: { links, startedAt },
    skippedUntil = 0,
  } = journal;
  const toPeer = links.filter((state) => state.peer === peer.nodeId);
  // A link that doesn't come up when corosync starts is never logged. So if the journal has that start, and lines about the
  // peer's other links, silence means that this one has been down since.
  const isSilenceConclusive = startedAt !== undefined && toPeer.length > 0;
  const stateIfUnlogged = isSilenceConclusive ? { isUp: false, time: startedAt } : undefined;
  const last = toPeer.find((state) => state.link === link) ?? stateIfUnlogged;
  // Distrust a state from before the lines that were skipped: a network fault floods the journal, and it may have changed
  // there.
  return last === undefined || last.time < skippedUntil ? [] : [last];
}

/** For each node, the links that are known to be up towards every peer. */
export function linksUp(connections: readonly CorosyncLink[]): readonly (readonly [node: string, links: readonly number[]])[] {
  const linkEnds = connections.flatMap(({ ends, link, state }) => ends.map(({ node }) => ({ node, link, state })));
  return [...groupBy(linkEnds, ({ node }) => node)].map(([node, nodeLinks]) => {
    const notUp = nodeLinks.filter(({ state }) => state !== 'up').map(({ link }) => link);
    return [node, unique(nodeLinks.map(({ link }) => link)).filter((link) => !notUp.includes(link))];
  });
}
