/**
 * Predicts what HA does with a guest when its node reboots. Under the shutdown policy `migrate`, an HA VM that nothing
 * hinders gets `HA moves it`. One with a USB device passed through without a mapping gets `stop it first`.
 *
 * A guest's `assessment` holds its obstacles: those on every target, and each node's own. An obstacle has a verdict (`yes`,
 * `risky`, `unknown` or `no`) for each *way* to move: live, offline, or by a recovery. The *decisive* ones are the worst for that
 * way.
 */

import { isActive, isManaged } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { unique } from '../../util/collections/unique.ts';
import { haDestination } from './destinations.ts';
import { type ClusterWithoutNode, type MoveOptions, moveOptions } from './move-options.ts';
import { predictRecovery } from './node-loss.ts';
import type { Plan, ShutdownPolicy } from './reboot-actions.ts';
import { isHaMove } from './spread.ts';
import { decisiveObstaclesFor, isSlightRisk, type MoveVerdict, type Obstacle, verdictOf, type Way } from './verdict.ts';

export function guestsExceptTemplates({ model, node }: ClusterWithoutNode): readonly Guest[] {
  return (model.hosts.get(node)?.guests ?? []).filter(({ template }) => !template);
}

/** Predicts what HA does with a guest under this policy. Returns undefined if HA only stops it, or doesn't act on it at all. */
export function planOfHa(cluster: ClusterWithoutNode, guest: Guest, policy: ShutdownPolicy | undefined): Plan | undefined {
  const assessment = moveOptions(cluster, guest, 'HA evacuation');
  const { model, move, resource, obstaclesOnEveryTarget, quorum } = assessment;
  // `isHaMove` says that HA keeps the guest running, and `move.options` are the nodes that HA's rules allow.
  const isHaUnread = model.ha === undefined && isManaged(guest.haState) && isActive(guest);
  const isPolicyUnread = model.ha !== undefined && isHaMove(move) && !policy;
  if (isHaUnread || isPolicyUnread)
    return {
      action: "can't tell",
      to: undefined,
      obstacles: obstaclesOnEveryTarget.filter(({ what }) => what === 'HA'),
      isHaActing: true,
    };

  const isLeftAloneByHa = resource?.state === 'freeze' || resource?.state === 'ignore';
  if (!isHaMove(move) || isLeftAloneByHa) return undefined;
  if (policy === 'migrate') return migrationByHa(assessment);
  // The guest waits for its own node, unless the policy is `failover` and HA has both quorum and a node to send it to.
  if (policy !== 'failover' || quorum === 'lost' || move.options.length === 0) return undefined;
  return recoveryByHa(cluster, guest, move.node);
}

function recoveryByHa(cluster: ClusterWithoutNode, guest: Guest, to: string | undefined): Plan {
  const { obstacles } = predictRecovery(moveOptions(cluster, guest, 'recovery'));
  return {
    ...actionOfHa(verdictForPlan(obstacles, 'recovery'), 'HA restarts it elsewhere', to),
    obstacles: decisiveObstaclesFor(obstacles, 'recovery'),
    isHaActing: true,
  };
}

function migrationByHa(assessment: MoveOptions): Plan {
  const { guest, move, obstaclesOnEveryTarget } = assessment;
  const way = guest.type === 'qemu' ? 'live' : 'offline';
  const allObstacles = [...obstaclesOnEveryTarget, ...haDestination(assessment, way).obstacles];
  const obstacles = decisiveObstaclesFor(allObstacles, way);
  return {
    ...actionOfHa(verdictForPlan(obstacles, way), 'HA moves it', move?.node),
    obstacles: unique([...obstacles, ...firstSyncWarnings(allObstacles)]),
    isHaActing: true,
  };
}

/**
 * Returns the warnings that a migration would or may overwrite newer data, when it first syncs a replica. A step keeps these even
 * if they aren't decisive.
 */
export function firstSyncWarnings(obstacles: readonly Obstacle[]): readonly Obstacle[] {
  return obstacles.filter(({ what }) => what === 'first sync');
}

/**
 * Treats a slight risk as `yes`: that the target hasn't loaded the SDN configuration is no reason to stop a guest. The step still
 * names the risk.
 */
export function verdictForPlan(obstacles: readonly Obstacle[], way: Way): MoveVerdict {
  return isSlightRisk(obstacles, way) ? 'yes' : verdictOf(obstacles, way);
}

/** Keeps HA's action if it will work. HA goes ahead despite a risk, so `risky` means `stop it first`, just as `no` does. */
function actionOfHa(verdict: MoveVerdict, action: Plan['action'], to: string | undefined): Pick<Plan, 'action' | 'to'> {
  if (verdict === 'yes') return { action, to };
  return { action: verdict === 'unknown' ? "can't tell" : 'stop it first', to: undefined };
}
