/** The rows of get_ha_status. A resource is a guest that HA manages, and its `sid` is an id such as `vm:100`. */

import type { SortKey } from '../../answer/spec.ts';
import { formatDuration } from '../../answer/units.ts';
import { byText } from '../../api/lenient.ts';
import type { HaOutlook } from '../../models/placement/ha-outlook.ts';
import { failsBack, preferredNodes } from '../../models/placement/ha-rules.ts';
import { isMoving } from '../../models/placement/ha-under-way.ts';
import type { Model } from '../../models/placement/model.ts';
import { isUnknownRule, ruleStatus, unknownRuleText } from '../../models/placement/rule-status.ts';
import {
  type HaManager,
  type HaOverview,
  type HaResource,
  type HaRule,
  type HaStatus,
  heartbeatAge,
  silentFor,
} from '../../pve/ha/read-ha.ts';
import type { Guest, Inventory } from '../../pve/inventory/inventory.ts';
import { nonEmpty } from '../../util/collections/non-empty.ts';

/** Requested HA states in which it is normal for the guest not to be running. */
const REQUESTED_DOWN: ReadonlySet<string> = new Set(['stopped', 'disabled', 'ignored']);

export type ResourceRow = ReturnType<typeof resourceRow>;
export type ManagerRow = ReturnType<typeof managerRow>;

/** @param whyStuck set if HA keeps failing to move the guest */
export function resourceRow(
  resource: HaResource,
  { rules, groups }: HaOverview,
  inventory: Inventory | undefined,
  outlook: HaOutlook | undefined,
  whyStuck?: string,
) {
  const guest = inventory?.guests.find((candidate) => candidate.vmid === resource.vmid);
  const problem = whyStuck ?? resourceProblem(resource, guest, inventory);
  const hindrance = outlook?.hindrances.get(resource.vmid);
  const activeRules = (rules ?? []).filter((rule) => ruleStatus(rule) === 'enabled' && rule.resources.includes(resource.sid));
  // After HA groups have been migrated to rules, a resource still refers to its old group, but that setting has no effect.
  const group = groups !== undefined && resource.group !== undefined ? [resource.group] : [];
  return {
    ...resource,
    guest: guest?.name,
    problem,
    isStuck: whyStuck !== undefined,
    if_node_fails: hindrance,
    placement: [...group, ...activeRules.map((rule) => rule.rule)],
    max_restart: resource.maxRestart,
    max_relocate: resource.maxRelocate,
    rank: resourceRank(problem, hindrance),
  };
}

function resourceRank(problem: string | undefined, hindrance: string | undefined): number {
  if (problem !== undefined) return 0;
  return hindrance === undefined ? 2 : 1;
}

/** Sorts resources with a problem first, then those whose recovery is hindered, and each kind by VMID: vm:9 before vm:100. */
export function resourceSortKey({ rank, sid }: ResourceRow): SortKey {
  return [rank, Number(sid.split(':')[1]) || 0, sid];
}

export interface NodePreference {
  readonly preferred?: readonly string[];
  /** True if HA moves the guest back when a preferred node returns. */
  readonly failback?: boolean;
}

/** Returns the nodes that a resource prefers. Empty if its rule or group ranks all nodes equally. */
export function nodePreference(resource: HaResource, model: Model | undefined): NodePreference {
  const rule = model?.ha?.constraints?.get(resource.sid)?.nodeRule;
  if (model === undefined || rule === undefined) return {};
  const nodes = model.facts.inventory.nodes.map(({ node }) => node);
  const preferred = preferredNodes(rule, nodes);
  return preferred.length === nodes.length ? {} : { preferred, failback: failsBack(rule, resource) };
}

/** Describes what is wrong with a resource, or returns undefined if it is fine. */
function resourceProblem(resource: HaResource, guest: Guest | undefined, inventory: Inventory | undefined): string | undefined {
  const { state, requested, node } = resource;
  if (state === 'error') return 'in error state: HA ignores it until you set its state to "disabled" and then back to "started"';
  if (state === 'fence') return 'its node is being fenced';
  if (state === 'recovery') return 'waiting for a node to recover to';
  if (state === 'freeze' || state === 'ignore') return `state ${state}: HA leaves the guest as it is, and won't recover it`;
  if (node === undefined) return 'no such guest';
  const host = inventory?.nodes.find((candidate) => candidate.node === node);
  if (host !== undefined && host.status !== 'online') return `node ${host.status}`;
  if (state === 'ignored' || (requested !== undefined && REQUESTED_DOWN.has(requested))) return undefined;
  if (isMoving(resource)) return undefined;
  // The HA state can differ from the guest's actual state, e.g. if the guest was shut down manually or is still starting.
  if (state === 'started' && guest !== undefined && !['running', 'unknown'].includes(guest.status))
    return `guest is ${guest.status}`;
  if (state !== 'started' && requested === 'started') return `not started yet (${state})`;
  return undefined;
}

export function managerRow(manager: HaManager, status: HaStatus, nowMs: number) {
  const age = heartbeatAge(manager, status, nowMs);
  const silentSeconds = silentFor(manager, status, nowMs);
  return { ...manager, heartbeat_age: age, problem: heartbeatProblem(age, silentSeconds) };
}

function heartbeatProblem(age: number | undefined, silentSeconds: number | undefined): string | undefined {
  if (age === undefined) return 'no heartbeat recorded';
  return silentSeconds === undefined ? undefined : `no heartbeat for ${formatDuration(silentSeconds)}`;
}

/** Lists the rules, those with errors first and disabled ones last. */
export function ruleRows(rules: readonly HaRule[]) {
  return rules.toSorted((a, b) => ruleRank(a) - ruleRank(b) || byText(a.rule, b.rule)).map(ruleRow);
}

function ruleRank({ errors, enabled }: HaRule): number {
  if (errors.length > 0) return 0;
  return enabled ? 1 : 2;
}

function ruleRow(rule: HaRule) {
  const problem = isUnknownRule(rule) ? unknownRuleText(rule) : nonEmpty(rule.errors)?.join('; ');
  if (rule.type !== 'node-affinity') return { ...rule, problem };
  return { ...rule, problem, nodes: nonEmpty(rule.nodes), affinity: rule.isNegative ? 'avoid nodes' : undefined };
}

export function summaryRow(
  { status, placement, rules }: HaOverview,
  managers: readonly ManagerRow[],
  scheduler: string | undefined,
) {
  return {
    quorum: quorumText(status),
    fencing: status?.armedText ?? status?.armed,
    master: masterText(managers),
    placement: placementText(placement, rules),
    scheduler,
  };
}

function quorumText(status: HaStatus | undefined): string | undefined {
  if (status?.quorate === undefined) return status?.quorumText;
  return status.quorate ? 'yes' : `NO: ${status.quorumText ?? 'the cluster has no quorum'}`;
}

function masterText(managers: readonly ManagerRow[]): string | undefined {
  const master = managers.find((manager) => manager.role === 'master');
  if (master === undefined) return undefined;
  return `${master.node} (${master.problem ?? master.status})`;
}

function placementText(placement: HaOverview['placement'], rules: readonly HaRule[] | undefined): string | undefined {
  if (placement === 'migrated') return 'rules (groups were migrated to rules)';
  if (placement === 'groups') return rules === undefined ? 'groups' : 'groups (not migrated to rules yet)';
  return placement === 'rules' ? 'rules' : undefined;
}
