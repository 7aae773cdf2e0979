/**
 * Gathers, for each HA resource, the groups and rules that bind it. A resource is named by its `sid`, such as `vm:100`, and a
 * *bundle* is a set of resources that are kept together.
 *
 * Suppose that one rule keeps `vm:100` and `vm:101` together, and that another puts `vm:100` on pve1. Both then get the same
 * constraints: that bundle, and the node pve1.
 */

import { byText } from '../../api/lenient.ts';
import type { HaOverview, HaResource, HaRule, NodeAffinityRule } from '../../pve/ha/read-ha.ts';
import type { Node } from '../../pve/inventory/inventory.ts';
import { unique } from '../../util/collections/unique.ts';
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

/** The rules that bind a resource. All members of a bundle have the same ones. */
export interface HaConstraints {
  readonly nodeRule: NodeRule | undefined;
  /** The `sid`s of its bundle, including its own. */
  readonly together: readonly string[];
  /** By `sid`, the resources to keep away from, each with the name of the rule that says so. */
  readonly apart: ReadonlyMap<string, string>;
  /** A further rule that may bind it, but has a setting that we can't evaluate. */
  readonly unknownRule: HaRule | undefined;
}

/** Returns the constraints by `sid`. */
export function compileConstraints(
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

/** Merges rules that share a resource, and returns each resource's bundle. */
function bundlesOf(rules: readonly HaRule[]): ReadonlyMap<string, readonly string[]> {
  const bundles = new Map<string, readonly string[]>();
  for (const { resources } of rules) {
    const merged = unique(resources.flatMap((sid) => bundles.get(sid) ?? sid)).sort(byText);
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
