/**
 * Holds the three modes of the *scan*, which reads *facts* (kinds of data for the health checks) guest by guest:
 *
 *     mode              used by                      reads                             returns
 *     readInVmidOrder   a deep check, or get_guest   its guests, until time runs out   when its reads have ended
 *     readForReport     a scheduled report           the guests in its budget          when its reads have ended
 *     readQuickly       an ordinary health check     the guests in its budget          while slow VMs are still being asked
 *
 * A *budget* says for how many guests each fact is read. The data itself collects in the `reader`, so a mode returns only how
 * far it got.
 */

import { withTimeout } from '../../api/call.ts';
import type { ReadProblem } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { readByGuest } from '../../pve/inventory/guest-by-guest.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { Budget } from './define-fact.ts';
import { readInPasses } from './guest-passes.ts';
import type { GuestFact, GuestReader } from './guest-reader.ts';
import { queriesAgent } from './scan-agents.ts';
import { createVmQueue, type Pass, type PendingVmReads, readAheadOfVms } from './slow-vms.ts';

/** How far a mode got. `failures` are the problems of the guests that couldn't be read at all. */
export type ScanProgress =
  | { readonly state: 'finished'; readonly failures: readonly ReadProblem[] }
  | { readonly state: 'out-of-time'; readonly failures: readonly ReadProblem[]; readonly stoppedAfter: number }
  | ({ readonly state: 'asking-vms' } & PendingVmReads);

/** Number of guests that a deep check reads at once. */
const GUESTS_AT_ONCE = 24;
/**
 * A deep check that asks VMs stops after this share of the remaining time. The rest is long enough for a silent agent to time
 * out, and for the reads that depend on these guests.
 */
const VM_TIME_SHARE = 0.8;

/** Reads every fact, starting with the lowest vmid. If time runs out, `stoppedAfter` is the last vmid that was read. */
export async function readInVmidOrder(call: Call, reader: GuestReader, guests: readonly Guest[]): Promise<ScanProgress> {
  const { nodeFacts, qemuFacts, agentFacts } = splitByResponder(reader.facts);
  const vmFacts = [...qemuFacts, ...agentFacts];
  const asksSeveralVms = vmFacts.length > 0 && guests.length > 1;
  const scanCall = asksSeveralVms ? withTimeout(call, call.remaining() * VM_TIME_SHARE) : call;
  const queueIfActiveVm = createVmQueue(scanCall);
  const readGuest = (guest: Guest) =>
    Promise.all([reader.read(guest, nodeFacts), queueIfActiveVm(guest, () => reader.read(guest, vmFacts))]);
  const { gaps, stoppedAfter } = await readByGuest(scanCall, guests, readGuest, { atOnce: GUESTS_AT_ONCE });
  if (stoppedAfter === undefined) return { state: 'finished', failures: gaps.problems };
  return { state: 'out-of-time', failures: gaps.problems, stoppedAfter };
}

/** Reads all but the agents' facts first, and then those. A report has the time to wait for every VM. */
export async function readForReport(call: Call, reader: GuestReader, budget: Budget): Promise<ScanProgress> {
  const { nodeFacts, qemuFacts, agentFacts } = splitByResponder(reader.facts);
  const passFor = (facts: readonly GuestFact[]) => planPass(reader, budget, facts);
  return { state: 'finished', failures: await readInPasses(call, passFor([...nodeFacts, ...qemuFacts]), passFor(agentFacts)) };
}

/** Reads the nodes' facts and waits a moment for the VMs. The health check then goes on while they answer. */
export async function readQuickly(call: Call, reader: GuestReader, budget: Budget): Promise<ScanProgress> {
  const { nodeFacts, qemuFacts, agentFacts } = splitByResponder(reader.facts);
  const passFor = (facts: readonly GuestFact[]) => planPass(reader, budget, facts);
  const pendingReads = await readAheadOfVms(call, passFor(nodeFacts), passFor(qemuFacts), passFor(agentFacts));
  return { state: 'asking-vms', ...pendingReads };
}

/** Sorts the facts by who answers: the node at once, or a VM's QEMU process or agent, which can take seconds. */
function splitByResponder(facts: readonly GuestFact[]) {
  return {
    nodeFacts: facts.filter((fact) => !fact.asksQemu && !queriesAgent(fact)),
    qemuFacts: facts.filter((fact) => fact.asksQemu),
    agentFacts: facts.filter(queriesAgent),
  };
}

/**
 * Says which guests to visit for these facts, and how to read one. A fact with a limit of 40 is read for the budget's first 40
 * guests, which have the most to lose. A fact without a limit isn't read.
 */
function planPass(reader: GuestReader, { guests, limits }: Budget, facts: readonly GuestFact[]): Pass {
  const ranks = new Map(guests.map((guest, rank) => [guest, rank]));
  const factsToRead = (guest: Guest) => facts.filter((fact) => (ranks.get(guest) ?? 0) < (limits.get(fact) ?? 0));
  return {
    guests: guests.filter((guest) => factsToRead(guest).length > 0),
    read: (guest) => reader.read(guest, factsToRead(guest)),
  };
}
