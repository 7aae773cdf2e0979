/**
 * Puts the predicted failure of a node into words:
 * - for one guest (`describeRecovery`): `would be down; HA can start it on pve2 from its replica, which is 4 min old`
 * - for the whole node (`describeLoss`): `HA can't recover 100, 103, 108; 3 others would stop`
 *
 * A `Recovery` is the prediction for one guest. Its `obstacles` are the reasons why the guest can't, or may not, start on another
 * node, and the *decisive* ones are the worst of them. Its `options` are the nodes that HA may choose. A node that is *fenced*
 * resets itself.
 */

import { counted, formatDuration, shortList } from '../../answer/units.ts';
import { isActive } from '../../pve/inventory/guest-state.ts';
import type { Task } from '../../pve/tasks/read-tasks.ts';
import { actionName, isTaskType } from '../../pve/tasks/task-types.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import type { ServedStorage } from '../storage-map/storage-servers.ts';
import type { CephStall } from './ceph-loss.ts';
import { ignoringObstacles, type NodeLoss, outcomeOf, type Recovery, type RecoveryOutcome } from './node-loss.ts';
import { decisiveObstaclesFor, detailsOf, isSlightRisk } from './verdict.ts';

/** How many guests or nodes a clause names. */
const MAX_NAMES = 3;

/** Whether the loss takes a running guest away, or one that HA keeps running. */
function goesDown({ guest, options: nodesThatHaMayChoose }: Recovery): boolean {
  return isActive(guest) || nodesThatHaMayChoose.length > 0;
}

/** Says first that the guest stops, and then whether and how it can start elsewhere. */
export function describeRecovery(prediction: Recovery): string {
  // A lost quorum hinders every guest alike, so the sentence goes on to what holds once it is back.
  const recovery = ignoringObstacles(prediction, (obstacle) => obstacle.what === 'quorum' && obstacle.recovery === 'no');
  const losesQuorum = recovery.obstacles.length < prediction.obstacles.length;
  const quorumClause = losesQuorum ? 'once quorum is restored, ' : '';
  const { guest, isHa, replica } = recovery;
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
      return isHa ? `${stopClause}; HA can't start it elsewhere ${why}` : `${stopClause} until the node is back ${why}`;
    case 'unknown':
      return `${stopClause}; can't tell whether ${isHa ? 'HA can start it' : 'it can start'} elsewhere ${why}`;
    case 'no memory':
    case 'may fail':
      return `${stopClause}; ${quorumClause}it may fail to start elsewhere ${why}`;
    case 'stale replica':
    case 'restarts':
      if (guest.template && replica === undefined) return `${stopClause}; its disks are on shared storage`;
      return `${stopClause}; ${quorumClause}${describeRestart(recovery)}`;
  }
}

function describeStop(recovery: Recovery): string {
  if (goesDown(recovery) || recovery.guest.status === 'unknown') return 'would be down';
  return recovery.guest.template ? 'would be unavailable for cloning' : 'would be unavailable';
}

/** For example, `you can start it on another node`. If the guest would start from a replica, it adds that replica's age. */
function describeRestart({ isHa, options, replica, obstacles }: Recovery): string {
  const start = `${isHa ? 'HA' : 'you'} can start it on ${options.length === 1 ? options[0] : 'another node'}`;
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

/**
 * Sums up the loss of a node in a few clauses. Returns undefined if there is nothing to say, but guests may be hidden.
 *
 * @param running the cluster's running tasks
 */
export function describeLoss(loss: NodeLoss, running: readonly Task[] = []): string | undefined {
  const { node, quorum, fenced, ceph, lostStorages, recoveries, model } = loss;
  const unknownCount = recoveries.filter((recovery) => recovery.guest.status === 'unknown' && !goesDown(recovery)).length;
  const parts = [
    ...describeGuests(loss),
    ...(unknownCount === 0 ? [] : [`${counted(unknownCount, 'guest')} in an unknown state`]),
    ...(quorum === 'lost' ? [describeQuorumLoss(fenced)] : []),
    ...(quorum === 'unknown' ? ["can't tell whether quorum holds"] : []),
    ...(ceph === undefined ? [] : [describeStall(ceph)]),
    ...(lostStorages.length === 0 ? [] : [describeLostStorages(lostStorages)]),
    ...running
      .filter((task) => task.node === node && !isTaskType(task, 'console'))
      .map((task) => `the ${actionName(task)}${task.id ? ` of ${task.id}` : ''} would be aborted`),
  ];
  if (parts.length > 0) return parts.join('; ');
  return model.facts.allGuests ? 'nothing would stop' : undefined;
}

function describeGuests({ quorum, recoveries }: NodeLoss): readonly string[] {
  const goingDown = recoveries.filter(goesDown);
  // HA restarts nothing without quorum. `not needed` means that there is no other node.
  const canHaAct = quorum !== 'lost' && quorum !== 'not needed';
  const recoveredByHa = goingDown.filter(({ isHa }) => canHaAct && isHa);
  const byOutcome = groupBy(recoveredByHa, outcomeOf);
  const notRecovered = goingDown.filter(({ isHa }) => !(canHaAct && isHa));
  const runningCount = notRecovered.filter(({ guest }) => guest.status === 'running').length;
  const haltedCount = notRecovered.length - runningCount;
  // After a clause about HA's guests, the rest are "3 others".
  const noun = recoveredByHa.length === 0 ? 'guest' : 'other';
  return [
    ...HA_CLAUSES.flatMap(([outcome, phrase]) => (byOutcome.has(outcome) ? [phrase(byOutcome.get(outcome) ?? [])] : [])),
    ...(runningCount === 0 ? [] : [`${counted(runningCount, noun)} would stop`]),
    ...(haltedCount === 0 ? [] : [`${counted(haltedCount, 'paused or waiting guest')} would be down`]),
  ];
}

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
