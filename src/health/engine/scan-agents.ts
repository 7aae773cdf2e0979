/**
 * Keeps track of guest agents in the *scan*, which reads *facts* (kinds of data for the health checks) guest by guest.
 *
 * The scan skips a VM's agent while a backup or other copy of that VM is running. If VM 101 is being backed up, its agent
 * is marked `spared`, and can be tried again once the other reads are done.
 */

import { eachGuest } from '../../api/fan-out.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { type FactDefinition, withSources } from './define-fact.ts';
import type { Details, GuestReader } from './guest-reader.ts';
import type { ScannedPage } from './scan-result.ts';

/** Whether the fact, or one that it depends on, queries the guest agent. */
export function queriesAgent(fact: FactDefinition<unknown>): boolean {
  return withSources(fact).some(({ disturbs }) => disturbs === 'guests');
}

export function guestsWithSkippedAgent(details: Details): readonly Guest[] {
  return [...details.values()].filter(({ agent }) => agent === 'spared').map(({ guest }) => guest);
}

/** Queries the skipped agents, adding their data to `reader` and their failures to `page`. Returns false if there were none. */
export async function retrySkippedAgents(call: Call, reader: GuestReader, page: ScannedPage): Promise<boolean> {
  const guests = guestsWithSkippedAgent(reader.details);
  const agentFacts = reader.facts.filter(queriesAgent);
  const { gaps } = await eachGuest(call, guests, (_call, guest) => reader.readAgain(guest, agentFacts));
  page.guestFailures.push(...gaps.problems);
  return guests.length > 0;
}
