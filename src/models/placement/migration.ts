/** Whether one guest can move, and where to. */

import { least } from 'd3-array';
import { shortList, totalSize } from '../../answer/units.ts';
import { byText } from '../../api/lenient.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { unique } from '../../util/collections/unique.ts';
import type { Host, Model } from './model.ts';
import { clusterWithout, moveOptions } from './move-options.ts';
import { predictRecovery, type Recovery } from './node-loss.ts';
import { copiedVolumes } from './obstacles/parsed-guest.ts';
import { failbackNodes } from './obstacles/state.ts';
import {
  decisiveObstaclesFor,
  detailsOf,
  MOVE_VERDICT_RANK,
  type MoveVerdict,
  type MoveVerdicts,
  type Obstacle,
  type Topic,
  verdictOf,
  type Way,
} from './verdict.ts';

export interface TargetNode extends MoveVerdicts {
  readonly host: Host;
  /** What hinders the guest on this node in particular, worst first. */
  readonly obstacles: readonly Obstacle[];
  /** The nodes that HA would move it back to from here; none if it would stay. */
  readonly returnsTo: readonly string[];
}

/** `live` and `offline` are the best of any node. `recovery` is what would really happen if the guest's node failed. */
export interface Migration extends MoveVerdicts {
  /** What hinders the guest on every node, blockers first. */
  readonly obstacles: readonly Obstacle[];
  /** The other nodes, most suitable first. */
  readonly targets: readonly TargetNode[];
  /** Bytes of local disks that a migration would copy. */
  readonly copies: number;
  readonly ifNodeFails: Recovery;
  readonly model: Model;
}

/** What an obstacle does, as answers word it. The most severe comes first. */
const EFFECTS = [
  'blocks migration',
  'blocks live migration',
  'blocks offline migration',
  'prevents recovery',
  'unknown',
  'needs copying',
  'note',
] as const;

export function effectOf({ what, live, offline, recovery }: Obstacle): (typeof EFFECTS)[number] {
  if (offline === 'no' && live === 'yes') return 'blocks offline migration';
  if (offline === 'no') return 'blocks migration';
  if (live === 'no') return 'blocks live migration';
  if (recovery === 'no') return 'prevents recovery';
  if ([live, offline, recovery].includes('unknown')) return 'unknown';
  return what === 'local disks' ? 'needs copying' : 'note';
}

export function judgeMigration(model: Model, guest: Guest): Migration {
  const options = moveOptions(clusterWithout(model, guest.node), guest, 'migration');
  const { parsed } = options;
  const obstaclesOnEveryTarget = waiveStartIfStopped(guest, options.obstaclesOnEveryTarget);
  const targets = [...model.hosts.values()]
    .filter(({ node }) => node !== guest.node)
    .map((host): TargetNode => {
      const onHost = host.status === 'online' ? options.obstaclesOn(host) : [offlineNodeObstacle(host)];
      const obstacles = waiveStartIfStopped(guest, onHost).toSorted((a, b) => severity(b) - severity(a));
      const allObstacles = [...obstaclesOnEveryTarget, ...obstacles];
      return {
        host,
        obstacles,
        returnsTo: failbackNodes(options, host),
        live: verdictOf(allObstacles, 'live'),
        offline: verdictOf(allObstacles, 'offline'),
        recovery: verdictOf(allObstacles, 'recovery'),
      };
    })
    .sort(
      (a, b) =>
        MOVE_VERDICT_RANK[a.live] - MOVE_VERDICT_RANK[b.live] ||
        MOVE_VERDICT_RANK[a.offline] - MOVE_VERDICT_RANK[b.offline] ||
        freeMemoryOf(b) - freeMemoryOf(a),
    );
  const bestVerdict = (way: Way): MoveVerdict => least(targets, (target) => MOVE_VERDICT_RANK[target[way]])?.[way] ?? 'no';
  const effectRank = (obstacle: Obstacle) => EFFECTS.indexOf(effectOf(obstacle));
  const ifNodeFails = predictRecovery(options);
  return {
    live: bestVerdict('live'),
    offline: bestVerdict('offline'),
    recovery: ifNodeFails.verdict,
    obstacles: obstaclesOnEveryTarget.toSorted((a, b) => effectRank(a) - effectRank(b) || byText(a.what, b.what)),
    targets,
    copies: parsed === undefined ? 0 : totalSize(copiedVolumes(parsed)),
    ifNodeFails,
    model,
  };
}

/** The topics that matter only once a guest starts. The migration itself checks its storages and mapped devices. */
const START_TOPICS: ReadonlySet<Topic> = new Set(['bridge', 'VLAN', 'CPUs', 'CPU type', 'machine version', 'memory', 'ISO']);

/** A stopped guest can move without being able to start. */
function waiveStartIfStopped(guest: Guest, obstacles: readonly Obstacle[]): readonly Obstacle[] {
  if (!isStopped(guest)) return obstacles;
  return obstacles.map((obstacle) => (START_TOPICS.has(obstacle.what) ? { ...obstacle, offline: 'yes' } : obstacle));
}

/** Names the nodes that a stopped guest can move to, but can't run on. */
function describeFailingStarts(obstaclesOnEveryTarget: readonly Obstacle[], targets: readonly TargetNode[]): string {
  const blocksStart = ({ what, recovery }: Obstacle) => START_TOPICS.has(what) && recovery === 'no';
  const failing = targets.filter(
    ({ offline, obstacles }) => offline === 'yes' && [...obstaclesOnEveryTarget, ...obstacles].some(blocksStart),
  );
  return failing.length === 0 ? '' : `, but wouldn't work on ${shortList(failing.map(({ host }) => host.node))}`;
}

function offlineNodeObstacle({ status }: Host): Obstacle {
  return { what: 'node', live: 'no', offline: 'no', recovery: 'no', detail: `node status: ${status}` };
}

function severity({ live, offline, recovery }: Obstacle): number {
  return MOVE_VERDICT_RANK[live] + MOVE_VERDICT_RANK[offline] + MOVE_VERDICT_RANK[recovery];
}

/** A node whose free memory is unknown sorts last. */
function freeMemoryOf({ host }: TargetNode): number {
  return host.freeMemory ?? -1;
}

/** Whether the guest is known to be stopped, in which case live migration doesn't apply. */
export function isStopped(guest: Guest): boolean {
  return !isActive(guest) && guest.status !== 'unknown';
}

/** One clause for a headline: `it can be live-migrated to pve2, pve4`, `it can't migrate (blocked by local ISO, host devices)`. */
export function describeMigration({
  obstacles,
  targets,
  live: liveIfRunning,
  offline,
  ifNodeFails: { guest },
}: Migration): string {
  const [bestTarget] = targets;
  if (bestTarget === undefined) return "it can't migrate: there is no other node";
  const live = isStopped(guest) ? 'no' : liveIfRunning;
  const nodesWith = (way: Way, verdict: MoveVerdict) =>
    shortList(targets.filter((target) => target[way] === verdict).map(({ host }) => host.node));
  const mode = offlineMode(guest);
  const riskyLive = `live migration to ${nodesWith('live', 'risky')} is risky`;
  const liveRiskClause = live === 'risky' ? `; ${riskyLive}` : '';

  if (live === 'yes') return `it can be live-migrated to ${nodesWith('live', 'yes')}`;
  if (offline === 'yes' && isStopped(guest))
    return `it can migrate to ${nodesWith('offline', 'yes')}${describeFailingStarts(obstacles, targets)}`;
  if (offline === 'yes' && mode === ' offline')
    return `it can migrate offline to ${nodesWith('offline', 'yes')}${liveRiskClause}`;
  if (offline === 'yes') return `it can migrate to ${nodesWith('offline', 'yes')}${mode}${liveRiskClause}`;
  if (live === 'risky' && nodesWith('offline', 'risky') === nodesWith('live', 'risky'))
    return `migrating to ${nodesWith('live', 'risky')} is risky, live or offline`;
  if (offline === 'risky') return `migrating to ${nodesWith('offline', 'risky')}${mode} is risky${liveRiskClause}`;
  if (live === 'risky') return riskyLive;
  const allObstacles = [...obstacles, ...bestTarget.obstacles];
  if (offline === 'unknown') return `can't tell whether it can migrate (${topicsOf(allObstacles, 'offline', 'unknown')})`;
  if (live === 'unknown') return `can't tell whether it can migrate live (${topicsOf(allObstacles, 'live', 'unknown')})`;
  const blockers = topicsOf(obstacles, 'offline', 'no');
  // The details of HA's obstacles name HA themselves, so they are shown instead of the topic.
  if (blockers === 'HA') return `it can't migrate: ${detailsOf(decisiveObstaclesFor(obstacles, 'offline'))}`;
  if (blockers !== '') return `it can't migrate (blocked by ${blockers})`;
  return "it can't migrate: no other node can run it";
}

/** A stopped guest can only migrate offline, so the headline omits the mode. */
function offlineMode(guest: Guest): string {
  if (isStopped(guest)) return '';
  return guest.type === 'lxc' ? ' in restart mode' : ' offline';
}

function topicsOf(obstacles: readonly Obstacle[], way: Way, verdict: MoveVerdict): string {
  return unique(obstacles.filter((obstacle) => obstacle[way] === verdict).map(({ what }) => what)).join(', ');
}
