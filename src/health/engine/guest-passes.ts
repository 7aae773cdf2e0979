/** Reads the guests of a scheduled report in passes, and saves those that it didn't reach for the next report. */

import { addToBacklog, type BacklogKind, backlogFirst } from '../../api/backlog.ts';
import { withTimeout } from '../../api/call.ts';
import { eachGuest, type FanOut } from '../../api/fan-out.ts';
import type { ReadProblem } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { isRunningVm } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { createGuestQueue, type Pass } from './slow-vms.ts';

/** A report reads only a few guests at a time, so that thousands of waiting requests don't fill the memory. */
const CONCURRENT_GUESTS_PER_NODE = 4;
/** The share of a report's time in which guests are read. The rest is for the reads that depend on them. */
const GUESTS_TIME_SHARE = 0.9;
/** The share of the guests' time that the first pass can take, so that some is always left for the agents. */
const FIRST_PASS_TIME_SHARE = 0.7;

/**
 * Reads what the nodes know about the guests, then queries the guest agents, and then catches up on what the first pass
 * missed. Agents don't go first, because silent ones would hold up the rest.
 *
 * @returns the problems of the guests that couldn't be read at all
 */
export async function readInPasses(call: Call, nodeData: Pass, agentData: Pass): Promise<readonly ReadProblem[]> {
  const { backlog } = call;
  const guestsCall = withTimeout(call, call.remaining() * GUESTS_TIME_SHARE);
  const firstPassCall = withTimeout(call, guestsCall.remaining() * FIRST_PASS_TIME_SHARE);
  const firstPass = await readPass(firstPassCall, 'guests', nodeData);
  const agentPass = await readPass(guestsCall, 'agents', agentData);
  const lastPass = await readPass(guestsCall, 'guests', { ...nodeData, guests: firstPass.left });
  addToBacklog(backlog, 'guests', lastPass.left.map(backlogName));
  addToBacklog(backlog, 'agents', agentPass.left.filter(isRunningVm).map(backlogName));
  return [firstPass, agentPass, lastPass].flatMap(({ gaps }) => gaps.problems);
}

/** Reads the guests, first those that the previous report didn't reach. The result's `left` has those that time ran out for. */
function readPass(call: Call, kind: BacklogKind, { guests, read }: Pass): Promise<FanOut<Guest, void>> {
  const enqueue = createGuestQueue(call, (node) => CONCURRENT_GUESTS_PER_NODE * call.session.widthOf(node));
  const ordered = backlogFirst(call.backlog, kind, guests, backlogName);
  return eachGuest(call, ordered, (_, guest) => enqueue(guest, read));
}

function backlogName({ vmid }: Guest): string {
  return String(vmid);
}
