/** What a reboot of a node does to its guests and to the cluster. */

import type { CheckFinding } from '../../findings/check.ts';
import type { PendingChange } from '../../pve/guests/read-pending.ts';
import { isActive, isManaged } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { WriteStop } from '../storage/write-stop.ts';
import type { ServedStorage } from '../storage-map/storage-servers.ts';
import { findCephDamage, mayServeData } from './ceph-loss.ts';
import { nodesFencedWithout } from './fencing.ts';
import { isEssentialDisk } from './guest-dependencies.ts';
import { possibleUsers, usersAmong } from './lost-storages.ts';
import { type Host, type Model, otherHosts } from './model.ts';
import {
  bestDestination,
  type ClusterWithoutNode,
  clusterWithout,
  haDestination,
  type MoveOptions,
  moveOptions,
} from './move-options.ts';
import { type BootChecks, type BootFinding, bootFindings, isBootUnchecked, whyStaysOff } from './next-boot.ts';
import { predictRecovery } from './node-loss.ts';
import { assignedMemory, isHaMove } from './spread.ts';
import { decisiveObstaclesFor, type MoveVerdict, type Obstacle, verdictOf, type Way } from './verdict.ts';

/**
 * What HA does with its guests when their node reboots.
 * - `migrate`: moves them away first; the shutdown waits until all have left
 * - `failover`: stops them, and recovers them elsewhere if the node stays away for about two minutes
 * - `freeze`, `conditional` (the default): stops them, and starts them again when the node is back
 */
export type ShutdownPolicy = 'migrate' | 'failover' | 'freeze' | 'conditional';

/** Most urgent first. `stop it first`: HA would try to move it, and get stuck or harm it. `shut down`: it has to stay. */
export const ACTIONS = [
  'stop it first',
  "can't tell",
  'shut down',
  'migrate offline',
  'migrate live',
  'HA restarts it elsewhere',
  'HA moves it',
  'starts at boot',
] as const;
export type Action = (typeof ACTIONS)[number];

/** The plan for one guest. */
export interface Step {
  readonly guest: Guest;
  readonly action: Action;
  /** The node that it moves to. */
  readonly to: string | undefined;
  /** What rules out a better action, or what the risk is. */
  readonly obstacles: readonly Obstacle[];
  /** Whether HA acts on it during the reboot. */
  readonly isHaActing: boolean;
  /** Why it wouldn't start again if it stays; undefined if it would, or if that is unknown. */
  readonly staysOff: string | undefined;
  /** The pending changes that its next start applies. */
  readonly changes: readonly PendingChange[];
}

export interface RebootFacts extends BootChecks {
  readonly model: Model;
  readonly node: string;
  /** Undefined if it wasn't read. */
  readonly policy: ShutdownPolicy | undefined;
  /** The checks' verdicts on the storages of its running guests. */
  readonly writeStops?: readonly WriteStop[];
}

export interface Reboot extends ClusterWithoutNode {
  /** Whether the reboot is safe. */
  readonly verdict: Exclude<MoveVerdict, 'risky'>;
  readonly policy: ShutdownPolicy | undefined;
  /** The other nodes that would reset themselves, once the guests have moved as planned. */
  readonly fenced: readonly string[];
  /** Also true if Ceph's OSDs weren't read. */
  readonly hasOsds: boolean;
  /** Set if the node's OSDs may hold the good copies of damaged data. */
  readonly cephDamage: string | undefined;
  readonly poolFaults: readonly CheckFinding[];
  readonly steps: readonly Step[];
  /** The running guests of other nodes that have a disk on one of `lostStorages`. */
  readonly stalled: readonly Guest[];
  /** The running guests whose configuration would matter, but wasn't read. */
  readonly unread: readonly Guest[];
  readonly findings: readonly BootFinding[];
  /** True if the checks didn't all finish. */
  readonly isCutShort: boolean;
  readonly writeStops: readonly WriteStop[];
}

type Plan = Pick<Step, 'action' | 'to' | 'obstacles' | 'isHaActing'>;

/** For a guest that is off now, perhaps on purpose, but set to start with its node. */
const STARTS_AT_BOOT: Plan = { action: 'starts at boot', to: undefined, obstacles: [], isHaActing: false };

export function planReboot(facts: RebootFacts): Reboot {
  const { model, node } = facts;
  // A node in maintenance waits for its guests to leave, whatever the policy.
  const policy = model.ha?.inMaintenance.has(node) === true ? 'migrate' : facts.policy;
  const cluster = clusterWithout(model, node);
  const steps = planSteps(cluster, policy, facts);
  const lostStorages = storagesStillLost(cluster, steps.filter(isMovedLiveByHa));
  const possibleUsersElsewhere = possibleUsers(model, node, lostStorages).filter(isActive);
  const { ceph = 'absent' } = model.facts;
  const hasOsds = ceph !== 'absent' && mayServeData(ceph, node);
  const isConfigUnread = ({ vmid }: Guest): boolean => model.facts.configs?.has(vmid) !== true;
  const reboot = {
    ...cluster,
    lostStorages,
    policy,
    steps,
    fenced: nodesFencedWithout(model, node, listNodesReceivingHaGuests(model, steps)),
    hasOsds,
    cephDamage: hasOsds ? findCephDamage(ceph) : undefined,
    poolFaults: facts.poolFaults ?? [],
    stalled: guestsWithDisksOn(model, possibleUsersElsewhere, lostStorages),
    unread: [...steps.map(({ guest }) => guest).filter(isActive), ...possibleUsersElsewhere].filter(isConfigUnread),
    findings: bootFindings(model, node, listGuestsStartingAtBoot(steps), facts),
    writeStops: facts.writeStops ?? [],
    isCutShort: facts.isCutShort === true || steps.some(({ guest }) => isBootUnchecked(model, guest)),
  };
  return { ...reboot, verdict: judgeReboot(reboot) };
}

function listNodesReceivingHaGuests({ ha }: Model, steps: readonly Step[]): readonly string[] {
  return steps.filter(({ guest }) => ha?.resources.has(guest.vmid)).flatMap(({ to }) => to ?? []);
}

function listGuestsStartingAtBoot(steps: readonly Step[]): readonly Guest[] {
  return steps.filter((step) => !step.isHaActing && step.staysOff === undefined).map(({ guest }) => guest);
}

/** The first case that applies. With `yes`, only this node's guests stop, and all of them come back. */
function judgeReboot(reboot: Omit<Reboot, 'verdict'>): Reboot['verdict'] {
  const { model, quorum, ceph: cephStall, steps, stalled, unread, findings } = reboot;
  const surelyLost = reboot.lostStorages.filter(({ isCertain }) => isCertain);
  if (quorum === 'lost') return 'no';
  if (cephStall?.isCertain === true || reboot.cephDamage !== undefined) return 'no';
  if (guestsWithDisksOn(model, stalled, surelyLost).length > 0) return 'no';
  if (steps.some(({ action }) => action === 'stop it first')) return 'no';
  if (steps.some(({ staysOff }) => staysOff !== undefined)) return 'no';
  if (findings.some(({ isHarmful }) => isHarmful)) return 'no';
  if (quorum === 'unknown' || cephStall !== undefined || stalled.length > 0) return 'unknown';
  if (reboot.writeStops.length > 0 || reboot.poolFaults.length > 0) return 'unknown';
  if (!model.facts.allGuests || unread.length > 0 || reboot.isCutShort) return 'unknown';
  if (steps.some(({ action, isHaActing }) => isHaActing && action === "can't tell")) return 'unknown';
  return 'yes';
}

export function guestsWithDisksOn(
  model: Model,
  guests: readonly Guest[],
  lostStorages: readonly ServedStorage[],
): readonly Guest[] {
  const uses = usersAmong(model, guests, lostStorages);
  return uses
    .filter(({ disks }) => disks.some((disk) => isEssentialDisk(disk) || disk.kind === 'bind'))
    .map(({ guest }) => guest);
}

function isMovedLiveByHa({ action, guest }: Pick<Step, 'action' | 'guest'>): boolean {
  return action === 'HA moves it' && guest.type === 'qemu';
}

/** The storages that go down with the node although these guests leave it. */
function storagesStillLost({ lostStorages }: ClusterWithoutNode, leaving: readonly Step[]): readonly ServedStorage[] {
  return lostStorages.filter((served) => !leaving.some(({ guest }) => guest.vmid === served.guest?.vmid));
}

/**
 * Plans each guest's step. Moving a guest helps only if the server of its storage stays up. The first plan assumes that all
 * guests which serve a storage migrate live; if some can't, a second plan counts their storages as lost.
 */
function planSteps(cluster: ClusterWithoutNode, policy: ShutdownPolicy | undefined, facts: RebootFacts): readonly Step[] {
  const servedByNode = cluster.lostStorages.filter(({ guest }) => guest === undefined);
  const optimisticSteps = planGuests({ ...cluster, lostStorages: servedByNode }, policy, facts);
  const lostStorages = storagesStillLost(
    cluster,
    optimisticSteps.filter((step) => step.action === 'migrate live' || isMovedLiveByHa(step)),
  );
  return lostStorages.length === servedByNode.length ? optimisticSteps : planGuests({ ...cluster, lostStorages }, policy, facts);
}

/** HA's guests take their memory on the other nodes first. The others follow, largest first. */
function planGuests(cluster: ClusterWithoutNode, policy: ShutdownPolicy | undefined, facts: RebootFacts): readonly Step[] {
  const { model, node } = cluster;
  const guests = (model.hosts.get(node)?.guests ?? []).filter(({ template }) => !template);
  const freeByHost = new Map(otherHosts(model, node).map((host) => [host, host.freeMemory ?? 0]));
  const steps: Step[] = [];
  const addStepAndReserveMemory = (guest: Guest, plan: Plan, staysOff?: string): void => {
    const host = model.hosts.get(plan.to ?? '');
    if (host !== undefined) freeByHost.set(host, (freeByHost.get(host) ?? 0) - assignedMemory(guest));
    const changes = isMovedLiveByHa({ guest, ...plan }) ? [] : (model.facts.pending?.get(guest.vmid) ?? []);
    steps.push({ guest, ...plan, staysOff, changes });
  };
  const guestsWithoutHaPlan: Guest[] = [];
  for (const guest of guests) {
    const plan = planOfHa(cluster, guest, policy);
    if (plan === undefined) guestsWithoutHaPlan.push(guest);
    else addStepAndReserveMemory(guest, plan);
  }
  for (const guest of guestsWithoutHaPlan.sort((a, b) => assignedMemory(b) - assignedMemory(a))) {
    const assessment = moveOptions(cluster, guest, 'evacuation');
    const staysOff = whyStaysOff(assessment, facts);
    const isConfigRead = assessment.parsed !== undefined;
    const isUnderHa = assessment.resource !== undefined;
    const startsAtBoot = isConfigRead && !isUnderHa && staysOff === undefined;
    if (guest.status !== 'stopped') addStepAndReserveMemory(guest, planByHand(assessment, freeByHost), staysOff);
    else if (startsAtBoot) addStepAndReserveMemory(guest, STARTS_AT_BOOT);
  }
  return steps.sort((a, b) => ACTIONS.indexOf(a.action) - ACTIONS.indexOf(b.action) || a.guest.vmid - b.guest.vmid);
}

/** Returns undefined if HA only stops the guest, or doesn't act on it at all. */
function planOfHa(cluster: ClusterWithoutNode, guest: Guest, policy: ShutdownPolicy | undefined): Plan | undefined {
  const assessment = moveOptions(cluster, guest, 'HA evacuation');
  const { model, move, resource, general, quorum } = assessment;
  const isHaUnread = model.ha === undefined && isManaged(guest.haState) && isActive(guest);
  const isPolicyUnread = model.ha !== undefined && isHaMove(move) && !policy;
  if (isHaUnread || isPolicyUnread)
    return { action: "can't tell", to: undefined, obstacles: general.filter(({ what }) => what === 'HA'), isHaActing: true };
  const isLeftAloneByHa = resource?.state === 'freeze' || resource?.state === 'ignore';
  if (!isHaMove(move) || isLeftAloneByHa) return undefined;
  if (policy === 'migrate') return migrationByHa(assessment);
  // Without quorum or without a node to go to, the guest waits for its own node.
  if (policy !== 'failover' || quorum === 'lost' || move.options.length === 0) return undefined;
  const { verdict, obstacles } = predictRecovery(moveOptions(cluster, guest, 'recovery'));
  return {
    ...actionOfHa(verdict, 'HA restarts it elsewhere', move.node),
    obstacles: decisiveObstaclesFor(obstacles, 'recovery'),
    isHaActing: true,
  };
}

function migrationByHa(assessment: MoveOptions): Plan {
  const { guest, move, general } = assessment;
  const way = guest.type === 'qemu' ? 'live' : 'offline';
  const obstacles = decisiveObstaclesFor([...general, ...haDestination(assessment, way).obstacles], way);
  return { ...actionOfHa(verdictOf(obstacles, way), 'HA moves it', move?.node), obstacles, isHaActing: true };
}

/** HA goes ahead despite a risk, so a risk is as much a reason to step in as a certain failure. */
function actionOfHa(verdict: MoveVerdict, action: Action, to: string | undefined): Pick<Plan, 'action' | 'to'> {
  if (verdict === 'yes') return { action, to };
  return { action: verdict === 'unknown' ? "can't tell" : 'stop it first', to: undefined };
}

/**
 * Plans what an administrator should do: migrate the guest live if possible, else offline, else shut it down.
 *
 * @param freeByHost the memory that is left on each node after the moves so far
 */
function planByHand(assessment: MoveOptions, freeByHost: ReadonlyMap<Host, number>): Plan {
  const hosts = [...freeByHost]
    .sort(([, a], [, b]) => b - a)
    .map(([host, free]): Host => ({ ...host, freeMemory: host.freeMemory === undefined ? undefined : Math.max(0, free) }));
  const attempt = (way: Way) => {
    const { host, obstacles } = bestDestination(assessment, hosts, way);
    const decisiveObstacles = decisiveObstaclesFor([...assessment.general, ...obstacles], way);
    // These obstacles block nothing. They only say which storage to choose on the target.
    const storageChoice = obstacles.filter(({ what }) => what === 'target storage');
    return { to: host?.node, obstacles: decisiveObstacles, storageChoice, verdict: verdictOf(decisiveObstacles, way) };
  };
  const live = attempt('live');
  if (live.verdict === 'yes') return { action: 'migrate live', to: live.to, obstacles: live.storageChoice, isHaActing: false };
  const offline = attempt('offline');
  if (offline.verdict === 'yes')
    return {
      action: 'migrate offline',
      to: offline.to,
      obstacles: [...live.obstacles, ...offline.storageChoice],
      isHaActing: false,
    };
  const action = offline.verdict === 'unknown' ? "can't tell" : 'shut down';
  return { action, to: undefined, obstacles: hosts.length === 0 ? [] : offline.obstacles, isHaActing: false };
}
