import { counted, formatDuration } from '../../answer/units.ts';
import type { CheckContext } from '../../findings/check.ts';
import { type Cause, type Change, type Finding, type FindingTarget, onObject } from '../../findings/finding.ts';
import { shortenError } from '../../logs/error-line.ts';
import type { Replication, ReplicationReading } from '../../pve/ha/read-replication.ts';
import {
  hasJustFailed,
  isFailing,
  type ReplicationStatus,
  replicationStatus,
  runningFor,
} from '../../pve/ha/replication-status.ts';
import { isOnline } from '../../pve/inventory/read-inventory.ts';
import { suggestCall } from '../../util/words/phrase.ts';
import { type Check, defineCheck } from '../engine/define-check.ts';
import { failureAdvice, lostSourceAdvice, RETRIED } from './replication-states.ts';

const REASON_CHARS = 120;

const RUN_NOW: Change = {
  steps: ['ssh <node> pvesr schedule-now <name>'],
  risk: 'This starts a copy within a minute, which loads the disks and the network. The target must have room for it',
};

/** Storage replication. A disabled job is not a problem. */
export const replicationChecks: readonly Check[] = [
  defineCheck({
    id: 'PVE-R01',
    area: 'replication',
    severity: 'critical',
    isTransient: true,
    recheckBeforeAlert: true,
    what: 'Replication failing',
    headline: 'Replication <label> is failing',
    why: 'the replica on the target node is missing or falling behind',
    remark: `read in the job's log what failed, and on which of the two nodes; ${RETRIED}`,
    next: suggestCall('list_replication', 'job=<name>'),
    needs: ['replication'],
    uses: ['replicationLogs', 'storageSettings'],
    thresholds: ['replication-intervals'],
    judge: ({ replication, replicationLogs, storageSettings }, by) =>
      replication.jobs.filter(isFailing).map((r): Finding => {
        const { failCount = 0, error, lastSync } = r.state ?? {};
        const good =
          lastSync === undefined ? 'never succeeded' : `last success ${formatDuration(ageOf(lastSync, replication, by))} ago`;
        const reason = replicationLogs?.get(r.job.id)?.reason ?? error;
        const advice = failureAdvice(r.job, reason, storageSettings);
        const figures = `${counted(failCount, 'failure')} in a row, ${good}`;
        const isRecent = hasJustFailed(r, clusterTime(replication, by), by.threshold('replication-intervals'));
        return {
          on: onJob(r),
          evidence: reason === undefined ? figures : `${figures}: ${shortenError(reason, REASON_CHARS)}`,
          figures,
          severity: isRecent ? 'warning' : 'critical',
          lastedSeconds: overdueFor(r, replication, by),
          // The first retry comes after five minutes, which is just too late for a report that starts with the failed run.
          isBeingFixed: isRecent && failCount === 1,
          ...advice,
          causedBy: [...offlineEnds(r), ...(advice.causedBy ?? [])],
        };
      }),
  }),
  defineCheck({
    id: 'PVE-R02',
    isFreeOfLogText: true,
    area: 'replication',
    severity: 'warning',
    isTransient: true,
    recheckBeforeAlert: true,
    what: 'Replication behind schedule',
    headline: 'Replication <label> is behind schedule',
    why: 'after a failover, the guest would start with old data',
    remark: 'see whether another run holds it up, and make sure that both nodes are up and that pvescheduler runs',
    command: 'ssh <node> pvesr status; ssh <node> systemctl status pvescheduler',
    change: RUN_NOW,
    next: suggestCall('list_replication', 'shows whether a run in progress delays job <name>'),
    needs: ['replication'],
    thresholds: ['replication-intervals'],
    unknown: ({ replication }) => active(replication.jobs).flatMap((r) => (r.interval === undefined ? onJob(r) : [])),
    judge: ({ replication }, by) =>
      active(replication.jobs).flatMap((r) => {
        const last = r.state?.lastSync;
        if (last === undefined || r.interval === undefined) return [];
        const age = ageOf(last, replication, by);
        const running = runningFor(r, clusterTime(replication, by));
        const run = running === undefined ? '' : `, running for ${formatDuration(running)}`;
        return statusOf(r, replication, by) === 'late'
          ? [
              {
                on: onJob(r),
                evidence: `last sync ${formatDuration(age)} ago, due every ${formatDuration(r.interval)}${run}`,
                lastedSeconds: overdueFor(r, replication, by),
                isBeingFixed: running !== undefined,
                causedBy: offlineEnds(r),
              },
            ]
          : [];
      }),
  }),
  defineCheck({
    id: 'PVE-R03',
    isFreeOfLogText: true,
    area: 'replication',
    severity: 'warning',
    isTransient: true,
    what: 'Replication has never run',
    headline: 'Replication <label> has never run',
    why: 'there is no copy yet',
    remark: 'make sure that the target node is up and has room, then start the job with "Schedule now"',
    command: 'ssh <node> pvesr status; ssh <node> systemctl status pvescheduler',
    change: RUN_NOW,
    needs: ['replication'],
    judge: ({ replication }, by) =>
      replication.jobs.flatMap((r) =>
        statusOf(r, replication, by) === 'never ran'
          ? [{ on: onJob(r), evidence: `target ${r.job.target ?? 'unknown'}, schedule ${r.job.schedule}` }]
          : [],
      ),
  }),
  defineCheck({
    id: 'PVE-R04',
    isFreeOfLogText: true,
    area: 'replication',
    severity: 'warning',
    hasSeveralFaults: true,
    isTransient: true,
    needsOwnAdvice: true,
    what: 'Replication source or target node not online',
    why: 'nothing is copied until it is back',
    remark:
      'bring the node back; if a target is gone for good, replicate to another, and drop the old job with pvesr delete --force, which deletes no data',
    command: 'pvecm nodes',
    needs: ['replication', 'nodes'],
    requiredValues: [],
    judge: ({ replication, nodes }) =>
      active(replication.jobs).flatMap((r) => {
        const { source, target } = r.job;
        const down = [source, target].flatMap((end) => (end === undefined || isOnline(nodes, end) ? [] : [end]));
        return down.map(
          (node): Finding => ({
            on: { ...onJob(r), nodes: [node] },
            fault: node,
            happened: `Replication ${node === source ? 'source' : 'target'} node not online`,
            evidence: `from ${source ?? '?'} to ${target ?? '?'}: ${node} is not online`,
            causedBy: [{ check: 'PVE-Q02', node }],
            ...lostSourceAdvice(r.job, nodes),
          }),
        );
      }),
  }),
  defineCheck({
    id: 'PVE-R05',
    isFreeOfLogText: true,
    area: 'replication',
    severity: 'warning',
    isTransient: true,
    what: 'Replication takes longer than its interval',
    why: 'the replica is older than the schedule suggests',
    remark: 'if that lasts, choose a longer interval or raise the rate limit',
    needs: ['replication'],
    thresholds: ['replication-intervals'],
    unknown: ({ replication }) =>
      active(replication.jobs).flatMap((r) => (r.state?.duration === undefined || r.interval === undefined ? onJob(r) : [])),
    judge: ({ replication }, by) =>
      active(replication.jobs).flatMap((r): Finding[] => {
        const took = r.state?.duration;
        if (took === undefined || r.interval === undefined || took < r.interval) return [];
        const evidence = `takes ${formatDuration(took)}, due every ${formatDuration(r.interval)}`;
        // Any burst of writes makes one run overrun a short interval.
        const isLate = took > r.interval * by.threshold('replication-intervals');
        return [{ on: onJob(r), evidence, severity: isLate ? 'warning' : 'info' }];
      }),
  }),
];

function offlineEnds({ job }: Replication): readonly Cause[] {
  return [job.source, job.target].flatMap((node): Cause[] => (node === undefined ? [] : [{ check: 'PVE-Q02', node }]));
}

/** A node's timestamps are measured against the cluster's clock rather than ours. In seconds. */
function clusterTime({ clockOffset }: ReplicationReading, { now }: CheckContext): number {
  return now + clockOffset / 1000;
}

function ageOf(time: number, replication: ReplicationReading, by: CheckContext): number {
  return clusterTime(replication, by) - time;
}

function overdueFor({ state, interval = 0 }: Replication, replication: ReplicationReading, by: CheckContext): number | undefined {
  return state?.lastSync && ageOf(state.lastSync, replication, by) - interval;
}

function active(jobs: readonly Replication[]): readonly Replication[] {
  return jobs.filter((r) => !r.job.disabled);
}

function statusOf(r: Replication, replication: ReplicationReading, by: CheckContext): ReplicationStatus {
  return replicationStatus(r, clusterTime(replication, by), by.threshold('replication-intervals'));
}

function onJob(r: Replication): FindingTarget {
  return onObject(r.job.id, { vmid: r.job.vmid, node: r.job.source });
}
