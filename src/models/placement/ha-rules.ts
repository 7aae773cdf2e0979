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
 * guests together or apart, and narrow the choice further.
 *
 * A *resource* is a guest under HA, and its `sid` is an id such as `vm:100`. A *bundle* is a set of resources that are kept
 * together. HA's *managers* are the master, which decides, and each node's LRM, which starts and stops the guests there.
 */

import { byText } from '../../api/lenient.ts';
import {
  type HaOverview,
  type HaResource,
  type HaRule,
  type HaStatus,
  type NodeAffinityRule,
  silentFor,
} from '../../pve/ha/read-ha.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import type { Guest, Inventory, Node } from '../../pve/inventory/inventory.ts';
import { inMaintenance } from '../../pve/inventory/node-state.ts';
import { isUnknownRule, ruleStatus } from './rule-status.ts';

export interface NodeRule {
  /** `rule web` or `group prod`. */
  readonly name: string;
  /** True if the resource may run only on the listed nodes. */
  readonly strict: boolean;
  readonly priorities: ReadonlyMap<string, number>;
  /**
   * Whether HA moves a resource back to a preferred node. Only a group sets it: with rules, each resource has its own setting.
   */
  readonly failback?: boolean;
}

/** What binds a resource. Resources that are kept together share all of it. */
export interface HaConstraints {
  readonly nodeRule: NodeRule | undefined;
  /** The resources that are kept together, including this one. */
  readonly together: readonly string[];
  /** The resources to keep away from, each with the rule that says so. */
  readonly apart: ReadonlyMap<string, string>;
  /** A further rule that may bind it, but has a setting that we can't evaluate. */
  readonly unknownRule: HaRule | undefined;
}

export interface HaModel {
  readonly status: HaStatus;
  /** The resources that HA manages, by vmid, in the order in which it recovers them. */
  readonly resources: ReadonlyMap<number, HaResource>;
  /** By `sid`; undefined if the rules or groups weren't read. */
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
  const silentManagers = status.managers.filter(
    (manager) => silentFor(manager, status, (readAt - clockAhead) * 1000) !== undefined,
  );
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

function compileConstraints(
  { rules = [], groups = [] }: HaOverview,
  resources: readonly HaResource[],
  nodes: readonly Node[],
): ReadonlyMap<string, HaConstraints> {
  const rulesInForce = rules.filter((rule) => ruleStatus(rule) === 'enabled' && !isUnknownRule(rule));
  const unknownRules = rules.filter(isUnknownRule);
  const nodeRules = nodeRulesBySid(rulesInForce, groups, resources, nodes);
  const resourceRules = rulesInForce.filter((rule) => rule.type === 'resource-affinity');
  const bundles = bundlesOf(resourceRules.filter(({ affinity }) => affinity === 'together'));
  const bundleOf = (sid: string): readonly string[] => bundles.get(sid) ?? [sid];
  const apartRules = resourceRules.filter(({ affinity }) => affinity === 'apart');
  const separations = separationsBySid(apartRules, bundleOf);
  return new Map(
    resources.map(({ sid }) => [
      sid,
      {
        nodeRule: bundleOf(sid).flatMap((member) => nodeRules.get(member) ?? [])[0],
        together: bundleOf(sid),
        apart: separations.get(sid) ?? new Map(),
        unknownRule: unknownRules.find((rule) => mayBind(rule, bundleOf(sid))),
      },
    ]),
  );
}

/** Returns each resource's node affinity rule or, failing that, its group. */
function nodeRulesBySid(
  rules: readonly HaRule[],
  groups: NonNullable<HaOverview['groups']>,
  resources: readonly HaResource[],
  nodes: readonly Node[],
): ReadonlyMap<string, NodeRule> {
  const nodeRules = new Map<string, NodeRule>();
  const rulesByGroup = new Map<string, NodeRule>();
  for (const { group, nodes: members, restricted, noFailback } of groups)
    rulesByGroup.set(group, { ...createNodeRule(`group ${group}`, members, restricted), failback: !noFailback });
  for (const { sid, group = '' } of resources) {
    const rule = rulesByGroup.get(group);
    if (rule !== undefined) nodeRules.set(sid, rule);
  }
  for (const rule of rules) {
    if (rule.type !== 'node-affinity') continue;
    const compiled = createNodeRule(`rule ${rule.rule}`, hostsOf(rule, nodes), rule.strict);
    for (const sid of rule.resources) nodeRules.set(sid, compiled);
  }
  return nodeRules;
}

/**
 * Returns, for each resource, those that it must keep away from. Keeping two resources apart keeps their whole bundles apart: if
 * `vm:100` goes with `vm:101` and must avoid `vm:200`, then `vm:101` must avoid it too.
 */
function separationsBySid(
  rules: readonly HaRule[],
  bundleOf: (sid: string) => readonly string[],
): ReadonlyMap<string, HaConstraints['apart']> {
  const separations = new Map<string, Map<string, string>>();
  for (const { rule, resources } of rules) {
    const pairs = resources.flatMap((first) => resources.filter((sid) => sid !== first).map((second) => ({ first, second })));
    for (const { first, second } of pairs) {
      for (const sid of bundleOf(first)) {
        const avoided = separations.get(sid) ?? new Map<string, string>();
        for (const partner of bundleOf(second)) avoided.set(partner, rule);
        separations.set(sid, avoided);
      }
    }
  }
  return separations;
}

/**
 * Returns the nodes on which a rule wants its resources, such as `pve1:2` and `pve2`. A negative rule lists the nodes to avoid,
 * so it wants all the others.
 */
export function hostsOf({ nodes, isNegative }: NodeAffinityRule, allNodes: readonly Node[]): readonly string[] {
  if (!isNegative) return nodes;
  const avoided = nodes.map(withoutPriority);
  return allNodes.map(({ node }) => node).filter((node) => !avoided.includes(node));
}

/** Whether a rule may apply to a bundle. A rule that names no resources must select them in a way that we don't know. */
function mayBind({ resources }: HaRule, bundle: readonly string[]): boolean {
  return resources.length === 0 || resources.some((sid) => bundle.includes(sid));
}

export function constraintsOf(ha: HaModel | undefined, vmid: number): HaConstraints | undefined {
  return ha?.constraints?.get(ha.resources.get(vmid)?.sid ?? '');
}

/** Whether all the rules that bind an HA guest were read, and can be evaluated. */
export function isPredictable(constraints: HaConstraints | undefined): boolean {
  return constraints !== undefined && constraints.unknownRule === undefined;
}

/** Merges rules that share a resource, and returns each resource's bundle. */
function bundlesOf(rules: readonly HaRule[]): ReadonlyMap<string, readonly string[]> {
  const bundles = new Map<string, readonly string[]>();
  for (const { resources } of rules) {
    const merged = [...new Set(resources.flatMap((sid) => bundles.get(sid) ?? sid))].sort(byText);
    for (const sid of merged) bundles.set(sid, merged);
  }
  return bundles;
}

function createNodeRule(name: string, nodes: readonly string[], strict: boolean): NodeRule {
  return { name, strict, priorities: new Map(nodes.map((entry) => [withoutPriority(entry), Number(entry.split(':')[1] ?? 0)])) };
}

/** Removes the priority: `pve1:2` becomes `pve1`. */
export function withoutPriority(entry: string): string {
  return entry.split(':')[0] ?? entry;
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
  const [fullest] = nodes.filter((node) => memberCount(node) > 0).sort((a, b) => memberCount(b) - memberCount(a) || byText(a, b));
  return fullest === undefined ? nodes : [fullest];
}

/**
 * Whether HA's basic scheduler counts this guest when it looks for the node with the fewest. It counts active HA guests and, in
 * the releases in which HA can be disarmed (9.2 and later), the other running guests too.
 */
export function countsAsLoad({ resources, active, status }: HaModel, guest: Guest): boolean {
  const resource = resources.get(guest.vmid);
  if (resource !== undefined) return active.has(resource.sid);
  const canBeDisarmed = status.armed !== undefined;
  return canBeDisarmed && isActive(guest);
}

/** Whether HA is asked to keep the resource running. */
export function isRequestedToRun({ requested, state }: HaResource): boolean {
  return !['stopped', 'disabled'].includes(requested ?? state);
}

/** Whether HA moves a resource back to the nodes that its rule prefers. */
export function failsBack(rule: NodeRule, resource: HaResource): boolean {
  return rule.failback ?? resource.failback ?? true;
}

/**
 * Returns the nodes that HA prefers for a resource and could use now. Empty if it is on a preferred node already, if its own node
 * isn't usable, or if its rules can't be evaluated.
 */
export function betterNodes({ constraints, usable, active }: HaModel, { sid, node }: HaResource): readonly string[] {
  const resourceConstraints = constraints?.get(sid);
  if (resourceConstraints?.nodeRule === undefined || node === undefined || !usable.includes(node)) return [];
  if (resourceConstraints.unknownRule !== undefined) return [];
  const isOnPreferredNode = preferredNodes(resourceConstraints.nodeRule, usable).includes(node);
  return isOnPreferredNode ? [] : allowedNodes(resourceConstraints, usable, (other) => active.get(other));
}
