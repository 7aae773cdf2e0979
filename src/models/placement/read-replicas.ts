/** Reads the replication jobs for the placement model, and gives each its verdict. */

import { attemptReading } from '../../api/attempt.ts';
import { coverageOf, type Reading, ranOutOfTime, withGaps } from '../../api/reading.ts';
import { thresholdOf } from '../../config/health-thresholds.ts';
import type { Call } from '../../pve/api/call.ts';
import { readUnsyncedRecoveries, withRecoveries } from '../../pve/ha/read-recoveries.ts';
import { type Replication, readReplication } from '../../pve/ha/read-replication.ts';
import { failsVaguely, readReplicationLogs, withLoggedReason } from '../../pve/ha/read-replication-logs.ts';
import {
  failedInTargetsReboot,
  hasJustFailed,
  mayOverwriteNewerData,
  replicationStatus,
} from '../../pve/ha/replication-status.ts';
import type { Guest, Inventory } from '../../pve/inventory/inventory.ts';
import { unique } from '../../util/collections/unique.ts';
import type { PlacementFacts, Replica } from './model.ts';

/** @param moving those of the guests that are to be migrated */
export async function readReplicas(
  call: Call,
  inventory: Inventory,
  guests: readonly Guest[],
  moving: readonly Guest[],
): Promise<Reading<Pick<PlacementFacts, 'replicas'>>> {
  const nodes = unique(guests.map((guest) => guest.node));
  const onlyNode = nodes.length === 1 ? nodes[0] : undefined;
  const { data, ...gaps } = await attemptReading(() => readReplication(call, inventory, onlyNode));
  // The cluster and the nodes both list the jobs, so they are unknown only if both reads failed.
  const lacksClusterList = gaps.problems.some(({ where }) => where.node === undefined);
  const lacksNodeList = gaps.problems.some(({ where }) => where.node !== undefined) || ranOutOfTime(gaps);
  if (data === undefined || (lacksClusterList && lacksNodeList)) return withGaps({ replicas: undefined }, gaps);

  // Only its log can show that a job which failed during its target's reboot had another reason.
  const doubtfulJobs = jobsOf(moving, data.jobs).filter(failedInTargetsReboot).filter(failsVaguely);
  const [recoveries, logs] = await Promise.all([
    readUnsyncedRecoveries(call, inventory, jobsOf(guests, data.jobs)),
    readReplicationLogs(call, doubtfulJobs),
  ]);
  const intervals = thresholdOf(call.session.health.thresholds, 'replication-intervals');
  const replicas = withRecoveries(data.jobs, recoveries.data).map(
    (replication): Replica => ({
      ...withLoggedReason(replication, logs.data),
      status: replicationStatus(replication, inventory.readAt, intervals),
      hasJustFailed: hasJustFailed(replication, inventory.readAt, intervals),
      isRecoveryUnknown: coverageOf(recoveries) !== 'complete' && mayOverwriteNewerData(replication),
    }),
  );
  return withGaps({ replicas }, gaps, recoveries, logs);
}

function jobsOf(guests: readonly Guest[], jobs: readonly Replication[]): readonly Replication[] {
  const vmids = new Set<number | undefined>(guests.map(({ vmid }) => vmid));
  return jobs.filter(({ job }) => vmids.has(job.vmid));
}
