/** What happens if a node fails. */

import { isManaged } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { bestDestination, haDestination } from './destinations.ts';
import { nodesFencedWithout } from './fencing.ts';
import { type Model, otherHosts } from './model.ts';
import { type ClusterWithoutNode, clusterWithout, type MoveOptions, moveOptions } from './move-options.ts';
import { replicaUsed } from './obstacles/replication.ts';
import { isHaMove } from './spread.ts';
import { decisiveObstaclesFor, type MoveVerdict, type Obstacle, verdictOf } from './verdict.ts';

/** What becomes of a guest without its node. */
export interface Recovery {
  readonly guest: Guest;
  /** Whether HA is meant to restart it. If not, the verdict says whether it could be started elsewhere. */
  readonly isHa: boolean;
  readonly verdict: MoveVerdict;
  readonly obstacles: readonly Obstacle[];
  /** The nodes that HA chooses from; empty if `isHa` is false. */
  readonly options: readonly string[];
  /** The replica that it would start from. */
  readonly replica: ReturnType<typeof replicaUsed>;
}

export interface NodeLoss extends ClusterWithoutNode {
  /** The other nodes that would reset themselves. */
  readonly fenced: readonly string[];
  readonly recoveries: readonly Recovery[];
}

export function predictNodeLoss(model: Model, node: string): NodeLoss {
  const cluster = clusterWithout(model, node);
  const guests = model.hosts.get(node)?.guests ?? [];
  return {
    ...cluster,
    fenced: nodesFencedWithout(model, node),
    recoveries: guests.map((guest) => predictRecovery(moveOptions(cluster, guest, 'recovery'))),
  };
}

export function predictRecovery(assessment: MoveOptions): Recovery {
  const { model, guest, move, parsed, obstaclesOnEveryTarget } = assessment;
  // A guest that HA keeps running goes where HA sends it. Any other goes to the node that suits it best.
  const { host, obstacles: targetObstacles } = isHaMove(move)
    ? haDestination(assessment, 'recovery')
    : bestDestination(assessment, otherHosts(model, guest.node), 'recovery');
  // Each obstacle says whether a recovery still works. Those that hinder only a migration are dropped.
  const obstacles = [...obstaclesOnEveryTarget, ...targetObstacles].filter(({ recovery }) => recovery !== 'yes');
  return {
    guest,
    isHa: model.ha === undefined ? isManaged(guest.haState) : assessment.resource !== undefined,
    verdict: verdictOf(obstacles, 'recovery'),
    obstacles,
    options: move?.options ?? [],
    replica: parsed && host && replicaUsed({ parsed, host }),
  };
}

/** The recovery that a guest would have without some of its obstacles. */
export function ignoringObstacles(recovery: Recovery, isIgnored: (obstacle: Obstacle) => boolean): Recovery {
  const obstacles = recovery.obstacles.filter((obstacle) => !isIgnored(obstacle));
  return { ...recovery, obstacles, verdict: verdictOf(obstacles, 'recovery') };
}

export type RecoveryOutcome = 'stays down' | 'unknown' | 'stale replica' | 'no memory' | 'may fail' | 'restarts';

/** The first case that applies, worst first. */
export function outcomeOf({ verdict, obstacles }: Recovery): RecoveryOutcome {
  if (verdict === 'no') return 'stays down';
  if (verdict === 'unknown') return 'unknown';
  if (verdict === 'yes') return 'restarts';
  const risks = decisiveObstaclesFor(obstacles, 'recovery');
  if (risks.some(({ what }) => what === 'replica')) return 'stale replica';
  if (risks.every(({ what }) => what === 'memory')) return 'no memory';
  return 'may fail';
}
