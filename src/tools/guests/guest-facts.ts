/** Converts what get_guest has read into facts for the health checks, so that they needn't read it again. */

import type { HealthFacts } from '../../health/all-facts.ts';
import type { Fact } from '../../health/engine/define-fact.ts';
import { NOT_READ } from '../../health/subject/preset-facts.ts';
import type { StartFacts } from '../../models/placement/start-obstacles.ts';
import { hasLeftOverLock } from '../../pve/tasks/left-over-lock.ts';
import type { GuestQuestion } from './read-guest-details.ts';

/** Maps get_guest's agent states to those of the checks. Undefined means that the agent wasn't queried. */
const AGENT_STATES = { responding: 'answers', 'not responding': 'silent', enabled: undefined, disabled: undefined } as const;

/**
 * Returns the facts that are already known. Any fact that is left out is for the checks to read.
 *
 * @param start what the next start depends on; only for a stopped guest
 */
export function factsOfGuest({ guest, inventory, details }: GuestQuestion, start: StartFacts | undefined): Partial<HealthFacts> {
  const { config, agent, replication, offlineJobs, tasks } = details;
  const agentDetails = { guest, config, agent: agent && AGENT_STATES[agent.state], fileSystems: agent?.fileSystems };
  const agentFact = toFact(config && new Map([[guest.vmid, agentDetails]]));
  const runningTasks = tasks?.filter(({ state }) => state === 'running');
  const isMissing = (volid: string): boolean => start?.missingVolumes?.some(({ volume }) => volume === volid) === true;
  // Only the missing volumes are known, so `has` answers "no" or "unknown".
  const knownVolumes = { all: [], of: () => [], has: (volid: string) => (isMissing(volid) ? false : undefined) };
  const hasOfflineJobs = offlineJobs !== undefined && offlineJobs.length > 0;
  const isLockUnexplained = hasLeftOverLock(guest, runningTasks ?? []);
  return {
    agents: agentFact,
    fileSystems: agentFact,
    // For an unexplained lock, the checks read the running tasks themselves: the one that holds it can run on another node.
    ...(!isLockUnexplained && { running: toFact(runningTasks) }),
    takenDevices: toFact(new Map([[guest.vmid, start?.devicesInUse ?? []]])),
    ...(start && { volumes: toFact(knownVolumes) }),
    // For a guest on an offline node, the checks read the jobs themselves.
    ...(!hasOfflineJobs && {
      replication: toFact(replication && { jobs: replication, clockOffset: 1000 * inventory.clockAhead }),
    }),
    // An empty map keeps the checks from reading the logs again: the jobs' errors have the reasons from them already.
    replicationLogs: toFact(new Map()),
  };
}

/** Missing data becomes `NOT_READ`. Unlike a fact that is left out, that isn't read by the checks either. */
function toFact<T>(data: T | undefined): Fact<T> {
  return data === undefined ? NOT_READ : { data, factGaps: [] };
}
