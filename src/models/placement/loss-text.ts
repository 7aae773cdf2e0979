/**
 * Puts the predicted failure of a node into words:
 * - for one guest (`describeRecovery`): `would be down; HA can start it on pve2 from its replica, which is 4 min old`
 * - for the whole node (`describeLoss`): `HA can't recover 100, 103, 108; 3 others would stop`
 *
 * A `Recovery` is the prediction for one guest. Its `obstacles` are the reasons why the guest can't, or may not, start on another
 * node. Each has a topic (`what`) and a sentence, and the *decisive* ones are the worst of them.
 */

import { counted, formatDuration, shortList } from '../../answer/units.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import { actionName, isTaskType } from '../../pve/tasks/task-types.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import type { ServedStorage } from '../storage-map/storage-servers.ts';
import type { CephStall } from './ceph-loss.ts';
import { ignoringObstacles, type NodeLoss, outcomeOf, type Recovery, type RecoveryOutcome } from './node-loss.ts';
import { decisiveObstaclesFor, detailsOf, isSlightRisk, type Obstacle } from './verdict.ts';

/** How many guests or nodes a clause names. */
const MAX_NAMES = 3;

/** Whether the loss takes a running guest away, or one that HA keeps running and has a node for. */
function goesDown({ guest, options: nodesThatHaMayChoose }: Recovery): boolean {
  return isActive(guest) || nodesThatHaMayChoose.length > 0;
}

/** Says first that the guest stops, and then whether and how it can start elsewhere. */
export function describeRecovery(prediction: Recovery): string {
  // A lost quorum hinders every guest alike, so the sentence goes on to what holds once it is back.
  const recovery = ignoringObstacles(prediction, isLostQuorum);
  const losesQuorum = recovery.obstacles.length < prediction.obstacles.length;
  const quorumClause = losesQuorum ? 'once quorum is restored, ' : '';
  const { guest, isHa: isManagedByHa, replica } = recovery;
  const stopClause = describeStop(recovery);
  const decisiveObstacles = decisiveObstaclesFor(recovery.obstacles, 'recovery');
  const why = `(${detailsOf(decisiveObstacles)})`;
  // The only risk is that the other node hasn't loaded the SDN configuration, which is often harmless.
  if (isSlightRisk(recovery.obstacles, 'recovery') && !guest.template)
    return `${stopClause}; ${quorumClause}${describeRestart(recovery)}, but ${detailsOf(decisiveObstacles)}`;
  switch (outcomeOf(recovery)) {
    case 'stays down':
      // The guest could start, but the other node's bridge lacks its VLAN, or has no port.
      if (decisiveObstacles.every(({ what }) => what === 'VLAN'))
        return `${stopClause}; elsewhere it would have no network ${why}`;
      return isManagedByHa ? `${stopClause}; HA can't start it elsewhere ${why}` : `${stopClause} until the node is back ${why}`;
    case 'unknown':
      return `${stopClause}; can't tell whether ${isManagedByHa ? 'HA can start it' : 'it can start'} elsewhere ${why}`;
    case 'no memory':
    case 'may fail':
      return `${stopClause}; ${quorumClause}it may fail to start elsewhere ${why}`;
    case 'stale replica':
    case 'restarts':
      // A template isn't started. If nothing hinders it and it needs no replica, the other nodes can reach its disks.
      if (guest.template && replica === undefined) return `${stopClause}; its disks are on shared storage`;
      return `${stopClause}; ${quorumClause}${describeRestart(recovery)}`;
  }
}

function isLostQuorum({ what, recovery: verdict }: Obstacle): boolean {
  return what === 'quorum' && verdict === 'no';
}

function describeStop(recovery: Recovery): string {
  if (goesDown(recovery) || recovery.guest.status === 'unknown') return 'would be down';
  return recovery.guest.template ? 'would be unavailable for cloning' : 'would be unavailable';
}

/** For example, `you can start it on another node`. If the guest would start from a replica, it adds that replica's age. */
function describeRestart({ isHa, options: nodesThatHaMayChoose, replica, obstacles }: Recovery): string {
  const where = nodesThatHaMayChoose.length === 1 ? nodesThatHaMayChoose[0] : 'another node';
  const start = `${isHa ? 'HA' : 'you'} can start it on ${where}`;
  if (replica === undefined) return start;
  const age = formatDuration(replica.age);
  const risks = new Set(obstacles.map(({ what }) => what));
  const isReplicaStale = risks.has('replica');
  if (!isReplicaStale) return `${start} from its replica, which is ${age} old`;
  const otherRisks = [...risks].filter((what) => what !== 'replica');
  const riskClause = otherRisks.length === 0 ? '' : `; also at risk: ${otherRisks.join(', ')}`;
  return `${start} from its replica, LOSING ${age} of changes (replication is ${replica.status})${riskClause}`;
}

/** The clause for the HA guests with each outcome, in the order in which to say them. */
const HA_CLAUSES: readonly (readonly [RecoveryOutcome, (recoveries: readonly Recovery[]) => string])[] = [
  ['restarts', (recoveries) => `HA would restart ${counted(recoveries.length, 'guest')}`],
  ['stale replica', (recoveries) => `${listVmids(recoveries)} would restart from a stale replica`],
  ['no memory', (recoveries) => `no memory for ${counted(recoveries.length, 'HA guest')}`],
  ['may fail', (recoveries) => `HA may fail to start ${listVmids(recoveries)}`],
  ['stays down', (recoveries) => `HA can't recover ${listVmids(recoveries)}`],
  ['unknown', (recoveries) => `can't tell for ${counted(recoveries.length, 'HA guest')}`],
];

function listVmids(recoveries: readonly Recovery[]): string {
  const vmids = recoveries.map(({ guest }) => guest.vmid);
  return shortList(vmids, MAX_NAMES);
}

/** Sums up the loss of a node in a few clauses. */
export function describeLoss(loss: NodeLoss, runningTasks: readonly Task[] = []): string | undefined {
  const { node, quorum, fenced, ceph: cephStall, lostStorages, recoveries, model } = loss;
  const unknownCount = recoveries.filter((recovery) => recovery.guest.status === 'unknown' && !goesDown(recovery)).length;
  const abortedTasks = runningTasks.filter((task) => task.node === node && !isTaskType(task, 'console'));
  const holdBackups = lostStorages.some(({ storage }) => model.storages.get(storage)?.content.includes('backup'));
  const clauses = [
    ...describeGuests(loss),
    ...(unknownCount === 0 ? [] : [`${counted(unknownCount, 'guest')} in an unknown state`]),
    ...(quorum === 'lost' ? [describeQuorumLoss(fenced)] : []),
    ...(quorum === 'unknown' ? ["can't tell whether quorum holds"] : []),
    ...(cephStall === undefined ? [] : [describeStall(cephStall)]),
    ...(lostStorages.length === 0 ? [] : [`${describeLostStorages(lostStorages)}${holdBackups ? ', backups included' : ''}`]),
    ...abortedTasks.map((task) => `the ${actionName(task)}${task.id ? ` of ${task.id}` : ''} would be aborted`),
  ];
  if (clauses.length > 0) return clauses.join('; ');
  // If guests may be hidden from the token, "nothing" could be false, so the text is left out.
  return model.facts.allGuests ? 'nothing would stop' : undefined;
}

function describeGuests({ quorum, recoveries }: NodeLoss): readonly string[] {
  const goingDown = recoveries.filter(goesDown);
  // HA restarts nothing without quorum. `not needed` means that there is no other node.
  const canHaAct = quorum !== 'lost' && quorum !== 'not needed';
  const leftToHa = canHaAct ? goingDown.filter(({ isHa }) => isHa) : [];
  const others = canHaAct ? goingDown.filter(({ isHa }) => !isHa) : goingDown;
  const byOutcome = groupBy(leftToHa, outcomeOf);
  const haClauses = HA_CLAUSES.flatMap(([outcome, describe]) => {
    const withOutcome = byOutcome.get(outcome);
    return withOutcome === undefined ? [] : [describe(withOutcome)];
  });
  const runningCount = others.filter(({ guest }) => guest.status === 'running').length;
  const haltedCount = others.length - runningCount;
  // After a clause about HA's guests, the rest are "3 others".
  const noun = leftToHa.length === 0 ? 'guest' : 'other';
  return [
    ...haClauses,
    ...(runningCount === 0 ? [] : [`${counted(runningCount, noun)} would stop`]),
    ...(haltedCount === 0 ? [] : [`${counted(haltedCount, 'paused or waiting guest')} would be down`]),
  ];
}

/** @param fenced the other nodes that HA would make reset themselves */
export function describeQuorumLoss(fenced: readonly string[]): string {
  if (fenced.length === 0) return 'quorum would be lost';
  const nodes = fenced.length > MAX_NAMES ? `${fenced.length} other nodes` : fenced.join(' and ');
  return `quorum would be lost, so HA would also fence ${nodes}`;
}

export function describeStall({ isCertain, why, storages }: CephStall): string {
  return `all guests on ${storages.join(', ')} ${isCertain ? 'would' : 'may'} hang (${why})`;
}

export function describeLostStorages(lostStorages: readonly ServedStorage[]): string {
  const names = `${lostStorages.length === 1 ? 'storage' : 'storages'} ${lostStorages.map(({ storage }) => storage).join(', ')}`;
  return `${names} ${lostStorages.every(({ isCertain }) => isCertain) ? 'would' : 'may'} go down with it`;
}
