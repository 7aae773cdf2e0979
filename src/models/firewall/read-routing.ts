import { attempt, attemptReading, isNotApplicable } from '../../api/attempt.ts';
import { complete, NOT_ASKED, type Reading, withGaps } from '../../api/reading.ts';
import { atLeast } from '../../api/release.ts';
import type { Call } from '../../pve/api/call.ts';
import { type FirewallRule, type LevelRules, levelEnabled, readLevelRules, usesNftables } from '../../pve/firewall/read-rules.ts';
import { onlineNodes } from '../../pve/inventory/inventory.ts';
import { readInventory } from '../../pve/inventory/read-inventory.ts';
import { type NodeNetwork, readNodeNetwork } from '../../pve/nodes/read-node-network.ts';
import { readSdn, type Sdn } from '../../pve/sdn/read-sdn.ts';

/** A node that may route a packet. Parts that can't be read are `undefined`. */
export interface Router {
  readonly node: string;
  /** The node's own firewall options and rules. */
  readonly own: LevelRules | undefined;
  readonly datacenter: LevelRules | undefined;
  /** Not read if the node can't apply forward rules. */
  readonly network: NodeNetwork | undefined;
}

export interface Routing {
  readonly routers: readonly Router[];
  /** Read only if a guest may be on a VNet. */
  readonly sdn: Sdn | undefined;
}

export const NO_ROUTING: Routing = { routers: [], sdn: undefined };

interface RoutingQuestion {
  /** The nodes of the guests at the path's ends. */
  readonly nodes: readonly string[];
  readonly hasVnets: boolean;
  readonly seesDatacenter: boolean;
}

/** Only the nftables firewall has a forward chain, and it is part of the node's own firewall. */
export function appliesForwardRules({ options }: LevelRules): boolean {
  return levelEnabled('node', options) && usesNftables(options);
}

/**
 * Reads the forward rules of the guests' nodes, and the networks that show whether they route. Any other node can be a guest's
 * gateway too, so those are asked once one of these nodes turns out to apply such rules.
 */
export async function readRouting(call: Call, { nodes, hasVnets, seesDatacenter }: RoutingQuestion): Promise<Reading<Routing>> {
  if (!atLeast(await call.release(), '8.3')) return complete(NO_ROUTING);
  const [datacenter, guestNodes] = await Promise.all([
    seesDatacenter ? attempt({}, () => readLevelRules(call, { scope: 'cluster' })) : NOT_ASKED,
    Promise.all(nodes.map((node) => readRouter(call, node))),
  ]);
  const usesForwardRules = guestNodes
    .flatMap(({ data }) => data)
    .some(({ own }) => own !== undefined && appliesForwardRules(own));
  const [others, sdn] = await Promise.all([
    usesForwardRules ? readOtherRouters(call, nodes) : [],
    usesForwardRules && hasVnets ? readSdn(call, new Set(['zones', 'vnets', 'subnets'])) : NOT_ASKED,
  ]);
  const routers = [...guestNodes, ...others]
    .flatMap(({ data }) => data)
    .map((router) => ({ ...router, datacenter: datacenter.data }));
  return withGaps({ routers, sdn: sdn.data }, datacenter, sdn, ...guestNodes, ...others);
}

type RouterReading = Reading<readonly Omit<Router, 'datacenter'>[]>;

async function readOtherRouters(call: Call, alreadyRead: readonly string[]): Promise<readonly RouterReading[]> {
  const others = onlineNodes(await readInventory(call)).filter((node) => !alreadyRead.includes(node));
  return Promise.all(others.map((node) => readRouter(call, node)));
}

/** Empty for a node whose API has no firewall. */
async function readRouter(call: Call, node: string): Promise<RouterReading> {
  const firewall = await attempt({ node }, () => readLevelRules(call, { scope: 'node', node }));
  if (firewall.problems.some(isNotApplicable)) return complete([]);
  const mayFilter = firewall.data === undefined || appliesForwardRules(firewall.data);
  const network = mayFilter ? await attemptReading(() => readNodeNetwork(call, node), { node }) : NOT_ASKED;
  return withGaps([{ node, own: firewall.data, network: network.data }], firewall, network);
}

/** The rules whose security groups and IP sets must be read to walk the forward chains. */
export function forwardRulesOf({ routers }: Routing): readonly FirewallRule[] {
  return routers
    .flatMap(({ own, datacenter }) => (own !== undefined && appliesForwardRules(own) ? [own, datacenter] : []))
    .flatMap((level) => level?.rules ?? [])
    .filter(({ type }) => type === 'forward' || type === 'group');
}
