/**
 * The fraction of nodes that are online in a `/cluster/resources` response; 1 if it lists no nodes. Searches the raw JSON, because
 * parsing thousands of guests would take longer.
 */
export function nodeVisibility(resources: string): number {
  const count = (member: string): number => resources.split(member).length - 1;
  const nodes = count('"type":"node"');
  return nodes === 0 ? 1 : count('"status":"online"') / nodes;
}

/** A part of the cluster that sees half of the nodes or fewer may have no quorum. */
export function isMajority(visibility: number): boolean {
  return visibility > 0.5;
}
