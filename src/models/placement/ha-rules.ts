/**
 * Works out which nodes HA may choose for a guest. Suppose that a rule gives VM 100 the nodes `pve1:2,pve2:1`, each with its
 * priority:
 *
 *     nodes that are usable   HA chooses from
 *     pve1, pve2, pve3        pve1
 *     pve2, pve3              pve2
 *     pve3                    pve3, or none if the rule is strict
 *
 * Groups (before 9.0) and such node affinity rules mean the same, so both become a `NodeRule`. Resource affinity rules keep
 * guests together or apart, and narrow the choice further. `compileHa` indexes the rules and HA's status.
 *
 * A *resource* is a guest under HA, and its `sid` is an id such as `vm:100`. A *bundle* is a set of resources that are kept
 * together. HA's *managers* are the master, which decides, and each node's LRM, which starts and stops the guests there.
 */

import { byText } from '../../api/lenient.ts';
import { type HaOverview, type HaResource, type HaStatus, silentFor } from '../../pve/ha/read-ha.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import type { Guest, Inventory, Node } from '../../pve/inventory/inventory.ts';
import { inMaintenance } from '../../pve/inventory/node-state.ts';
import { compileConstraints, type HaConstraints, type NodeRule } from './ha-constraints.ts';

export interface HaModel {
  readonly status: HaStatus;
  /** The resources that HA manages, by vmid, in the order in which it recovers them. */
  readonly resources: ReadonlyMap<number, HaResource>;
  /**
   * By `sid`, the rules that bind a resource: its `nodeRule`, the resources that it is kept `together` with or `apart` from, and
   * any `unknownRule` that we can't evaluate. Undefined if the rules or groups weren't read.
   */
  readonly constraints: ReadonlyMap<string, HaConstraints> | undefined;
  /** By `sid`, the node of each resource that HA counts as active. A stopped one, for example, isn't. */
  readonly active: ReadonlyMap<string, string>;
  /** The nodes that HA sends guests to: online, and not in maintenance. */
  readonly usable: readonly string[];
  /** The nodes in maintenance. */
  readonly inMaintenance: ReadonlySet<string>;
  /** Nodes whose LRM has stopped. HA still sends guests there, but nothing starts them. */
  readonly deadManagers: ReadonlySet<string>;
  readonly hasMaster: boolean;
}

/** In these states of the manager, a resource doesn't keep others away from its node. */
const INACTIVE_STATES: ReadonlySet<string> = new Set(['stopped', 'disabled', 'request_start', 'queued']);
/** The priority of the nodes that a rule doesn't list, unless it is strict. Listed nodes have 0 or more. */
const UNLISTED_PRIORITY = -1;

/** Indexes HA's status and rules. Returns undefined if the status wasn't read. */
export function compileHa(ha: HaOverview | undefined, { nodes, readAt, clockAhead }: Inventory): HaModel | undefined {
  const status = ha?.status;
  if (ha === undefined || status === undefined) return undefined;
  const managed = status.resources.filter(({ state, requested }) => state !== 'ignored' && requested !== 'ignored');
  const readAtMs = (readAt - clockAhead) * 1000;
  // `silentFor` returns a duration only for a manager whose heartbeat is overdue.
  const silentManagers = status.managers.filter((manager) => silentFor(manager, status, readAtMs) !== undefined);
  const nodesInMaintenance = findNodesInMaintenance(status, nodes);
  const usableNodes = nodes.filter(
    ({ node, status: nodeStatus, haState }) => nodeStatus === 'online' && haState !== 'fence' && !nodesInMaintenance.has(node),
  );
  // `placement` says whether the cluster uses groups or rules.
  const areRulesKnown = ha.placement !== 'unknown' && (ha.placement === 'groups' || ha.rules !== undefined);
  return {
    status,
    resources: new Map(managed.flatMap((resource) => (resource.vmid === undefined ? [] : [[resource.vmid, resource]]))),
    constraints: areRulesKnown ? compileConstraints(ha, managed, nodes) : undefined,
    active: activeNodesBySid(managed),
    usable: usableNodes.map(({ node }) => node),
    inMaintenance: nodesInMaintenance,
    deadManagers: new Set(silentManagers.flatMap(({ role, node }) => (role === 'lrm' ? [node] : []))),
    hasMaster: status.managers.some((manager) => manager.role === 'master' && !silentManagers.includes(manager)),
  };
}

/** A node is in maintenance if either the inventory or its LRM says so. */
function findNodesInMaintenance({ managers }: HaStatus, nodes: readonly Node[]): ReadonlySet<string> {
  const lrmsInMaintenance = managers.filter(({ role, status }) => role === 'lrm' && status.startsWith('maintenance'));
  return new Set([...inMaintenance(nodes), ...lrmsInMaintenance.map(({ node }) => node)]);
}

function activeNodesBySid(resources: readonly HaResource[]): ReadonlyMap<string, string> {
  const activeNodes = new Map<string, string>();
  for (const { sid, node, state, managerState = state } of resources)
    if (node !== undefined && !INACTIVE_STATES.has(managerState)) activeNodes.set(sid, node);
  return activeNodes;
}

export function constraintsOf(ha: HaModel | undefined, vmid: number): HaConstraints | undefined {
  const resource = ha?.resources.get(vmid);
  return resource && ha?.constraints?.get(resource.sid);
}

/** Whether all the rules that bind an HA guest were read, and can be evaluated. */
export function isPredictable(constraints: HaConstraints | undefined): boolean {
  return constraints !== undefined && constraints.unknownRule === undefined;
}

/** Of the nodes that the rule allows, returns those with the highest priority. HA never falls back to the others. */
export function preferredNodes(rule: NodeRule | undefined, nodes: readonly string[]): readonly string[] {
  if (rule === undefined) return nodes;
  const allowed = rule.strict ? nodes.filter((node) => rule.priorities.has(node)) : nodes;
  const priority = (node: string): number => rule.priorities.get(node) ?? UNLISTED_PRIORITY;
  const highest = Math.max(...allowed.map(priority));
  return allowed.filter((node) => priority(node) === highest);
}

/** Returns the node on which a resource is active, if it is. */
type ActiveNode = (sid: string) => string | undefined;

/** The nodes that HA chooses from: the preferred ones, less those with an active resource that must be kept apart. */
export function allowedNodes(
  constraints: HaConstraints | undefined,
  nodes: readonly string[],
  nodeOf: ActiveNode,
): readonly string[] {
  const preferred = preferredNodes(constraints?.nodeRule, nodes);
  if (constraints === undefined || constraints.apart.size === 0) return preferred;
  const occupiedNodes = new Set([...constraints.apart.keys()].map(nodeOf));
  return preferred.filter((node) => !occupiedNodes.has(node));
}

/** Narrows the nodes to the one that runs most of the resource's bundle, if any does. */
export function narrowToBundleNode(
  constraints: HaConstraints | undefined,
  nodes: readonly string[],
  nodeOf: ActiveNode,
): readonly string[] {
  if (constraints === undefined || constraints.together.length < 2) return nodes;
  const memberCount = (node: string): number => constraints.together.filter((sid) => nodeOf(sid) === node).length;
  const nodesWithMembers = nodes.filter((node) => memberCount(node) > 0);
  const [nodeWithMostMembers] = nodesWithMembers.sort((a, b) => memberCount(b) - memberCount(a) || byText(a, b));
  return nodeWithMostMembers === undefined ? nodes : [nodeWithMostMembers];
}

/**
 * Whether HA's basic scheduler counts this guest when it looks for the node with the fewest. It counts active HA guests and, in
 * the releases in which HA can be disarmed (9.2 and later), the other running guests too.
 */
export function countsAsLoad({ resources, active, status }: HaModel, guest: Guest): boolean {
  const resource = resources.get(guest.vmid);
  if (resource !== undefined) return active.has(resource.sid);
  // Only those releases report `armed`.
  const canBeDisarmed = status.armed !== undefined;
  return canBeDisarmed && isActive(guest);
}

/** Whether HA is asked to keep the resource running. */
export function isRequestedToRun({ requested, state }: HaResource): boolean {
  return !['stopped', 'disabled'].includes(requested ?? state);
}

/** Whether HA moves a resource back to the nodes that its rule prefers. It does by default. */
export function failsBack(rule: NodeRule, resource: HaResource): boolean {
  return rule.failback ?? resource.failback ?? true;
}

/**
 * Returns the nodes that HA prefers for a resource and could use now. Empty if it is on a preferred node already, if its own node
 * isn't usable, or if its rules can't be evaluated.
 */
export function betterNodes({ constraints, usable, active }: HaModel, { sid, node }: HaResource): readonly string[] {
  const resourceConstraints = constraints?.get(sid);
  if (resourceConstraints?.nodeRule === undefined || !isPredictable(resourceConstraints)) return [];
  const isOnUsableNode = node !== undefined && usable.includes(node);
  if (!isOnUsableNode) return [];
  const isOnPreferredNode = preferredNodes(resourceConstraints.nodeRule, usable).includes(node);
  return isOnPreferredNode ? [] : allowedNodes(resourceConstraints, usable, (other) => active.get(other));
}
