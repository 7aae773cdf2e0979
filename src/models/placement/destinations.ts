/**
 * Picks the node that a guest would go to, from its `MoveOptions`: the obstacles that hinder it on each other node.
 *
 * Suppose that a VM's bridge is missing on hv3, but not on hv2. An administrator picks hv2, and nothing hinders the migration. HA
 * may pick either node, so its migration is risky: `HA may choose hv3, but bridge vmbr1 is missing on hv3`.
 *
 * The `way` is how the guest gets there: by `live` or `offline` migration, or by `recovery` after its node has failed. `rankOf`
 * grades a node by its obstacles for that way, and higher is worse.
 */

import type { Host } from './model.ts';
import type { MoveOptions } from './move-options.ts';
import { decisiveObstaclesFor, detailsOf, type Obstacle, rankOf, type Topic, verdictOf, type Way } from './verdict.ts';

/** A node that a guest would go to, and what hinders it there. */
export interface Destination {
  /** Undefined if there is no node to go to. */
  readonly host: Host | undefined;
  readonly obstacles: readonly Obstacle[];
}

const NO_NODE: Obstacle = { what: 'node', live: 'no', offline: 'no', recovery: 'no', detail: 'no other node is online' };

/** The node that an administrator would choose: the first of `hosts` with the best verdict. */
export function bestDestination(moveOptions: MoveOptions, hosts: readonly Host[], way: Way): Destination {
  const isSingleNode = moveOptions.model.hosts.size === 1;
  if (isSingleNode) return { host: undefined, obstacles: [] };
  let best: Destination = { host: undefined, obstacles: [NO_NODE] };
  for (const host of hosts) {
    const obstacles = moveOptions.obstaclesOn(host);
    if (best.host === undefined || rankOf(obstacles, way) < rankOf(best.obstacles, way)) best = { host, obstacles };
    if (verdictOf(obstacles, way) === 'yes') break;
  }
  return best;
}

/** If a start fails for one of these, HA can still move the guest on to the next node. */
const RELOCATABLE_TOPICS: ReadonlySet<Topic> = new Set([
  'bridge',
  'mapped devices',
  'CPUs',
  'CPU type',
  'machine version',
  'memory',
]);

/**
 * Returns the node that HA would send the guest to, and what hinders it there. HA doesn't look at disks, devices or networks. It
 * takes the least loaded of the nodes that its rules allow (`move.options`), so the guest must work on all of them.
 */
export function haDestination(moveOptions: MoveOptions, way: Way): Destination {
  const { model, move, resource: haResource, constraints: haRules } = moveOptions;
  if (haRules?.unknownRule !== undefined) {
    // A rule that we can't evaluate may exclude any of these nodes, so only what hinders the guest on the best one is certain.
    const allowedNodes = move?.options ?? [];
    const hosts = model.online.filter(({ node }) => allowedNodes.includes(node));
    return { host: undefined, obstacles: hosts.length === 0 ? [] : bestDestination(moveOptions, hosts, way).obstacles };
  }
  const { failing, worstViable } = judgeHaChoices(moveOptions, way);
  const [firstFailing] = failing;
  // The guest would fail on every node that HA may choose, or there is none.
  if (worstViable === undefined) return firstFailing ?? { host: undefined, obstacles: [] };
  if (firstFailing === undefined) return worstViable;
  if (way === 'recovery' && canRelocatePast(failing, haResource?.maxRelocate)) return worstViable;
  // Some of HA's choices work and some don't, which is a risk of its own.
  return { host: worstViable.host, obstacles: [riskOfChoice(firstFailing, failing, way), ...worstViable.obstacles] };
}

/** A node that HA may choose, and on which the guest would fail. */
interface FailingChoice extends Destination {
  readonly host: Host;
}

/** Whether HA would reach a working node even if it tried all the failing ones first. It moves on `maxRelocate` times at most. */
function canRelocatePast(failing: readonly FailingChoice[], maxRelocate = 1): boolean {
  const reasons = failing.flatMap(({ obstacles }) => decisiveObstaclesFor(obstacles, 'recovery'));
  return failing.length <= maxRelocate && reasons.every(({ what }) => RELOCATABLE_TOPICS.has(what));
}

/** For example, `HA may choose hv3, but bridge vmbr1 is missing on hv3`. */
function riskOfChoice(first: FailingChoice, failing: readonly FailingChoice[], way: Way): Obstacle {
  const detail = `HA may choose ${first.host.node}, but ${detailsOf(decisiveObstaclesFor(first.obstacles, way))}`;
  const reasons = failing.flatMap(({ obstacles }) => decisiveObstaclesFor(obstacles, way));
  // If the only reason is that HA's local service has died on those nodes, the obstacle names the first of them.
  const deadManager = reasons.every((reason) => reason.deadManager) ? first.host.node : undefined;
  return { what: 'HA choice', live: 'yes', offline: 'yes', recovery: 'yes', [way]: 'risky', detail, deadManager };
}

/** Of the nodes that HA chooses from, returns those on which the guest would fail, and the worst of the others. */
function judgeHaChoices({ model, move, obstaclesOn }: MoveOptions, way: Way) {
  const failing: FailingChoice[] = [];
  let worstViable: Destination | undefined;
  const otherChoices = move?.options?.filter((option) => option !== move.node) ?? [];
  // `move.node`, which HA would choose today, comes first, so that it wins a tie.
  const choices = move?.node === undefined ? otherChoices : [move.node, ...otherChoices];
  for (const node of choices) {
    const host = model.hosts.get(node);
    if (host === undefined) continue;
    const obstacles = obstaclesOn(host);
    // A shortcut: a node without obstacles can't be worse than the one that was found already.
    if (obstacles.length === 0 && worstViable !== undefined) continue;
    const verdict = verdictOf(obstacles, way);
    if (verdict === 'no') failing.push({ host, obstacles });
    else if (worstViable === undefined || rankOf(obstacles, way) > rankOf(worstViable.obstacles, way))
      worstViable = { host, obstacles };
  }
  return { failing, worstViable };
}
