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
 * Whether more than half the nodes are online, given the fraction that an entry node reports as online. If not, that node may lack
 * quorum.
 */
export function isMajority(visibility: number): boolean {
  return visibility > 0.5;
}
