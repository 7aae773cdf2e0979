/**
 * Looks into the *scan* of the guests (read-guests.ts) before it has ended, so that one slow VM doesn't hold up other reads.
 *
 * In an ordinary health check, the scan has all configurations long before a silent agent times out, and is in the state
 * `asking-vms` meanwhile. In any other state, it has ended. `once(startScan)` returns the one scan that all callers share.
 */

import { withTimeout } from '../../api/call.ts';
import type { AgentState } from '../../pve/guests/read-agent.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { ReadContext } from './define-fact.ts';
import type { GuestDetail } from './guest-detail.ts';
import { startScan } from './read-guests.ts';

/** Returns the guests' data without waiting for slow VMs. Undefined if the scan has nothing left to wait for. */
export async function readEarlyDetails({ once }: ReadContext): Promise<readonly GuestDetail[] | undefined> {
  const { progress, reader, guests } = await once(startScan);
  if (progress.state !== 'asking-vms') return undefined;
  return guests.flatMap(({ vmid }) => reader.details.get(vmid) ?? []).filter(({ guest }) => !guest.template);
}

/** Waits until the scan has asked one guest's agent, and returns the result. Empty if the scan doesn't get one. */
export async function waitForAgent({ call, once }: ReadContext, { vmid }: Guest): Promise<AgentState> {
  const { progress, reader } = await once(startScan);
  const agentRead = progress.state === 'asking-vms' ? progress.agents.get(vmid) : undefined;
  // A failure is ignored here, because the scan reports it.
  await call.wait(Promise.allSettled([agentRead]));
  return reader.details.get(vmid) ?? {};
}

/** Whether the scan has read all that the nodes know about the guests, and still waits for a VM to answer. */
export async function isWaitingForVms({ call, once }: ReadContext): Promise<boolean> {
  const { progress } = await once(startScan);
  if (progress.state !== 'asking-vms') return false;
  // `failures` resolves once all VMs are done. Until then, this gives up after a moment and returns undefined.
  const failuresIfDone = await withTimeout(call, 0).wait(progress.failures);
  return failuresIfDone === undefined;
}
