/**
 * Keeps slow VMs from holding up the other reads of a health check. A silent agent takes 3 s to fail, and the status of a stuck
 * VM even longer, while a configuration is only a file on the node.
 */

import { isOutOfTime, withTimeout } from '../../api/call.ts';
import { outOfTimeError } from '../../api/errors.ts';
import { eachGuest } from '../../api/fan-out.ts';
import type { ReadProblem } from '../../api/reading.ts';
import { SLOTS } from '../../api/workers/limiter.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { createQueues } from '../../util/queues.ts';
import { LIMIT_MS } from '../../util/time/limits.ts';

/** One round of reads: the guests that it covers, and what to read for each. */
export interface Pass {
  readonly guests: readonly Guest[];
  read(guest: Guest): Promise<void>;
}

type GuestQueue = (guest: Guest, read: Pass['read']) => Promise<void>;

/** Returns a function that reads only so many guests of a node at a time, and starts none once time is up. */
export function createGuestQueue(call: Call, guestsOn: (node: string) => number): GuestQueue {
  const enqueue = createQueues(guestsOn);
  return (guest, read) => enqueue(guest.node, () => (isOutOfTime(call) ? Promise.reject(outOfTimeError()) : read(guest)));
}

/**
 * Like {@link createGuestQueue}, for the reads that a VM must answer itself. A VM keeps its place for all its requests, so an
 * agent that has answered doesn't wait again behind the silent ones. Containers and stopped VMs skip the queue.
 */
export function createVmQueue(call: Call): GuestQueue {
  const enqueue = createGuestQueue(call, () => SLOTS);
  return (guest, read) => (guest.type === 'qemu' && guest.status !== 'stopped' ? enqueue(guest, read) : read(guest));
}

/** The statuses and agents that are still being read. */
export interface PendingVmReads {
  /** Resolves once all reads have ended, to the problems of the guests that couldn't be read at all. */
  readonly failures: Promise<readonly ReadProblem[]>;
  /** The read of each guest's agent, by vmid. */
  readonly agents: ReadonlyMap<number, Promise<void>>;
}

/**
 * Reads what the nodes know about the guests, and returns while slow statuses and the agents are still being read. The agents
 * queue behind the statuses, because silent ones would hold those up.
 */
export async function readAheadOfVms(call: Call, nodeData: Pass, statuses: Pass, agentData: Pass): Promise<PendingVmReads> {
  const enqueue = createVmQueue(call);
  const startReads = ({ guests, read }: Pass) => new Map(guests.map((guest) => [guest.vmid, inBackground(enqueue(guest, read))]));
  const waitFor = (guests: readonly Guest[], reads: ReadonlyMap<number, Promise<void>>) =>
    inBackground(eachGuest(call, guests, async (_, { vmid }) => reads.get(vmid)));

  const statusReads = startReads(statuses);
  const statusPass = waitFor(statuses.guests, statusReads);
  const nodePass = await eachGuest(call, nodeData.guests, (_, guest) => nodeData.read(guest));
  // Later reads depend on which guests are stopped. The inventory stands in for a slow status, unless it has no state.
  const withoutState = statuses.guests.filter(({ status }) => status === 'unknown');
  await Promise.all([withTimeout(call, LIMIT_MS.nextResponse).wait(statusPass), waitFor(withoutState, statusReads)]);

  const agents = startReads(agentData);
  const passes = Promise.all([nodePass, statusPass, waitFor(agentData.guests, agents)]);
  return { agents, failures: inBackground(passes.then((all) => all.flatMap(({ gaps }) => gaps.problems))) };
}

/** Marks a read as one that is awaited later. Until then, Node.js would take its failure for an unhandled one, and exit. */
function inBackground<T>(read: Promise<T>): Promise<T> {
  read.catch(() => undefined);
  return read;
}
