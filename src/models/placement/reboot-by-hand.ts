/**
 * Advises what an administrator should do with a guest before its node reboots: `migrate live`, else `migrate offline`, else
 * `shut down`. If HA would send the guest back after a migration by hand, it advises another node, else `maintenance mode`, or
 * `shut down` if HA would get stuck in that mode.
 *
 * A guest's `assessment` holds its obstacles: those on every target, and each node's own. An obstacle has a verdict (`yes`,
 * `risky`, `unknown` or `no`) for each *way* to move: live, offline, or by a recovery. The *decisive* ones are the worst for that
 * way.
 */

import { inSentence } from '../../answer/units.ts';
import { type HaResource, isHaDisarmed } from '../../pve/ha/read-ha.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { derive } from '../../util/collections/derive.ts';
import { unique } from '../../util/collections/unique.ts';
import { bestDestination } from './destinations.ts';
import type { Host } from './model.ts';
import type { ClusterWithoutNode, MoveOptions } from './move-options.ts';
import { describeFailback, failbackNodes } from './obstacles/state.ts';
import { isMigratedByHand, needsMaintenanceMode, type Plan } from './reboot-actions.ts';
import { firstSyncWarnings, guestsExceptTemplates, planOfHa, verdictForPlan } from './reboot-by-ha.ts';
import { isHaMove } from './spread.ts';
import { decisiveObstaclesFor, type MoveVerdict, type Obstacle, type Way } from './verdict.ts';

const MAX_NAMED = 3;

/** The bytes of memory that are left on each other node after the moves planned so far. */
export type FreeByHost = ReadonlyMap<Host, number>;

/** What HA does with each guest of a node in maintenance mode, by vmid. It has only the guests that HA acts on. */
type MaintenancePlans = ReadonlyMap<number, Plan>;

function planMaintenance(cluster: ClusterWithoutNode): MaintenancePlans {
  return new Map(
    guestsExceptTemplates(cluster).flatMap((guest) => {
      const plan = planOfHa(cluster, guest, 'migrate');
      return plan === undefined ? [] : [[guest.vmid, plan]];
    }),
  );
}

/** Plans a move that neither HA's failback nor its automatic rebalancing undoes, as far as that is possible. */
export function planLastingMove(
  cluster: ClusterWithoutNode,
  assessment: MoveOptions,
  freeByHost: FreeByHost,
  { isRebalancing = false }: { readonly isRebalancing?: boolean },
): Plan {
  const plan = planAvoidingFailback(cluster, assessment, freeByHost);
  const mayReturn = isRebalancing && isMigratedByHand(plan) && isMovedByBalancer(assessment);
  return mayReturn ? planAvoidingRebalancing(cluster, assessment.guest, plan) : plan;
}

/**
 * Plans a move that HA doesn't undo by *failback*, which returns a guest to the nodes that its rule prefers. It tries the best
 * node, then the nodes on which the guest would stay, and then maintenance mode.
 */
function planAvoidingFailback(cluster: ClusterWithoutNode, assessment: MoveOptions, freeByHost: FreeByHost): Plan {
  const plan = planByHand(assessment, freeByHost);
  const target = plan.to === undefined ? undefined : assessment.model.hosts.get(plan.to);
  const homeNodes = target === undefined ? [] : failbackNodes(assessment, target);
  if (homeNodes.length === 0) return plan;
  const lastingHosts = [...freeByHost].filter(([host]) => failbackNodes(assessment, host).length === 0);
  const lastingPlan = planByHand(assessment, new Map(lastingHosts));
  if (lastingPlan.to !== undefined) return lastingPlan;
  const failback = ruleNote(`after a migration by hand, ${describeFailback(homeNodes)}`);
  return planMaintenanceMove(cluster, assessment.guest, failback);
}

/** Whether automatic rebalancing, if it is on, can move the guest. It ignores `failback`, but a resource can be exempt. */
function isMovedByBalancer({ move, resource }: MoveOptions): boolean {
  return isHaMove(move) && resource?.state !== 'ignore' && resource?.autoRebalance !== false;
}

/**
 * Says whether automatic rebalancing, which must be on, can send other nodes' guests to the node, and whether maintenance mode
 * would prevent that. It doesn't help if HA would get stuck on a guest of the node.
 */
export function judgeArrivals(cluster: ClusterWithoutNode): 'preventable' | 'possible' | undefined {
  const { model, node } = cluster;
  const isMovable = (resource: HaResource): boolean =>
    resource.node !== node && resource.state === 'started' && resource.autoRebalance !== false;
  if (isHaDisarmed(model.ha?.status) || ![...(model.ha?.resources.values() ?? [])].some(isMovable)) return undefined;
  return [...derive(cluster, planMaintenance).values()].every(({ action }) => action === 'HA moves it')
    ? 'preventable'
    : 'possible';
}

/**
 * Prefers maintenance mode to a migration by hand, because rebalancing refills a node that was emptied by hand. If HA would get
 * stuck in that mode, the migration stays, with a warning: rebalancing may leave the guest alone, so that beats a shutdown.
 */
function planAvoidingRebalancing(cluster: ClusterWithoutNode, guest: Guest, byHand: Plan): Plan {
  const rebalancing = ruleNote("after a migration by hand, HA's automatic rebalancing may move it back");
  const plan = planMaintenanceMove(cluster, guest, rebalancing);
  return needsMaintenanceMode(plan) ? plan : { ...byHand, obstacles: [...byHand.obstacles, rebalancing] };
}

/**
 * Advises maintenance mode, unless HA would then get stuck: it tries to move all its guests, and the shutdown waits for them.
 *
 * @param reason why a migration by hand won't do
 */
function planMaintenanceMove(cluster: ClusterWithoutNode, { vmid }: Guest, reason: Obstacle): Plan {
  // `derive` caches the plans, so they are made once for all guests.
  const plans = derive(cluster, planMaintenance);
  const { action, to, obstacles = [] } = plans.get(vmid) ?? {};
  const stays = { action: 'shut down', to: undefined, isHaActing: false } as const;
  // HA may be unable to move this guest in maintenance mode too.
  if (action !== 'HA moves it') return { ...stays, obstacles: [reason, ...obstacles] };
  const stuckVmids = [...plans].filter(([, plan]) => plan.action !== 'HA moves it').map(([other]) => other);
  if (stuckVmids.length === 0) return { action: 'maintenance mode', to, obstacles: [reason, ...obstacles], isHaActing: false };
  const caveat = `maintenance mode would move it, but HA may get stuck on ${inSentence(stuckVmids, 'and', MAX_NAMED)}`;
  return { ...stays, obstacles: [reason, ruleNote(caveat)] };
}

/** Returns an obstacle that blocks nothing, and only adds its sentence to the step. */
function ruleNote(detail: string): Obstacle {
  return { what: 'HA rule', live: 'yes', offline: 'yes', recovery: 'yes', detail };
}

/** Plans what an administrator should do: migrate the guest live if possible, else offline, else shut it down. */
function planByHand(assessment: MoveOptions, freeByHost: FreeByHost): Plan {
  // The node with the most memory left comes first.
  const hosts = [...freeByHost]
    .sort(([, a], [, b]) => b - a)
    .map(([host, free]): Host => ({ ...host, freeMemory: host.freeMemory === undefined ? undefined : Math.max(0, free) }));
  const live = judgeMigration(assessment, hosts, 'live');
  if (live.verdict === 'yes')
    return { action: 'migrate live', to: live.to, obstacles: [...live.obstacles, ...live.storageChoice], isHaActing: false };
  const offline = judgeMigration(assessment, hosts, 'offline');
  if (offline.verdict === 'yes')
    return {
      action: 'migrate offline',
      to: offline.to,
      // The obstacles to a live migration explain why this one is offline.
      obstacles: [...live.obstacles, ...offline.obstacles, ...offline.storageChoice],
      isHaActing: false,
    };
  const action = offline.verdict === 'unknown' ? "can't tell" : 'shut down';
  return { action, to: undefined, obstacles: hosts.length === 0 ? [] : offline.obstacles, isHaActing: false };
}

interface JudgedMigration extends Pick<Plan, 'to' | 'obstacles'> {
  readonly verdict: MoveVerdict;
  /** These obstacles block nothing. They only say which storage to choose on the target. */
  readonly storageChoice: readonly Obstacle[];
}

/** Judges a migration to the best of these nodes. */
function judgeMigration(assessment: MoveOptions, hosts: readonly Host[], way: Way): JudgedMigration {
  const { host, obstacles } = bestDestination(assessment, hosts, way);
  const decisiveObstacles = decisiveObstaclesFor([...assessment.obstaclesOnEveryTarget, ...obstacles], way);
  return {
    to: host?.node,
    obstacles: unique([...decisiveObstacles, ...firstSyncWarnings(obstacles)]),
    storageChoice: obstacles.filter(({ what }) => what === 'target storage'),
    verdict: verdictForPlan(decisiveObstacles, way),
  };
}
