/**
 * The guests' live status, asked of their own nodes. The inventory has only what pvestatd, the nodes' status daemon, last
 * cached.
 */

import { shortList } from '../../answer/units.ts';
import { readGuestStatus } from '../../pve/guests/read-guest-status.ts';
import { isActive, isFrozen } from '../../pve/inventory/guest-state.ts';
import type { Guest } from '../../pve/inventory/read-inventory.ts';
import type { Fact, Facts, PerNode, ReadContext } from '../engine/define-fact.ts';
import { guestFact } from '../engine/guest-fact.ts';
import { EXTRA, perGuest } from '../engine/pass-evidence.ts';
import { nodeFacts, readAgedInventory } from '../nodes/facts.ts';
import { LONG_SILENCE } from './signs-of-life.ts';

export const liveStatus = guestFact(
  'live states of guests',
  1,
  async (call, { guest }, context) => ((await isWorthAsking(guest, context)) ? { live: await readGuestStatus(call, guest) } : {}),
  {
    isOf: needsLiveStatus,
    cacheSeconds: undefined,
    isFreeOfLogText: true,
    when: 'at once',
    passEvidence: perGuest(({ guest: { status, uptime, vitals } }) => ({
      state: [status, uptime, vitals?.isMonitorSilent === false],
      age: vitals?.reportedAt,
    })),
  },
);

export const liveStatusFacts = {
  liveStatus,
  /** This fact holds no data, only a gap that names the VMs which the API calls "running" without having heard it from QEMU. */
  confirmedStates: { dependsOn: [liveStatus], ...EXTRA, read: readUnconfirmed },
  /** How far each node's clock is ahead of ours, in seconds. Only read if a balloon driver's last report seems old. */
  reportClocks: { what: 'clocks', dependsOn: [liveStatus], ...EXTRA, read: readClocksIfNeeded },
} as const satisfies Facts;

/**
 * Whether a guest's node must be asked even if pvestatd's cache is current. The cache is enough for containers and stopped
 * VMs, but can't show that a running VM is alive.
 */
function needsLiveStatus(guest: Guest): boolean {
  return guest.status === 'unknown' || (guest.type === 'qemu' && isActive(guest));
}

/**
 * Whether to read a guest's live status: it has none yet (`vitals`), and is in focus, needs one, or is on a node with stale
 * data.
 */
async function isWorthAsking(guest: Guest, context: ReadContext): Promise<boolean> {
  if (guest.vitals !== undefined) return false;
  if (guest.vmid === context.vmid || needsLiveStatus(guest)) return true;
  const { nodes } = await context.once(readAgedInventory);
  return nodes.some(({ node, reportedAgo }) => node === guest.node && reportedAgo !== undefined);
}

async function readRunningGuests({ once }: ReadContext): Promise<readonly Guest[]> {
  const { data } = await once(liveStatus.read);
  return [...(data?.values() ?? [])].map(({ guest }) => guest).filter(({ status }) => status === 'running');
}

async function readUnconfirmed(context: ReadContext): Promise<Fact<true>> {
  const unconfirmed = (await readRunningGuests(context)).filter((guest) => guest.vitals?.isMonitorSilent && !isFrozen(guest));
  const why = `QEMU didn't answer in time, so "running" is unconfirmed for ${shortList(unconfirmed.map(({ vmid }) => vmid))}`;
  return { data: true, factGaps: unconfirmed.length === 0 ? [] : [{ why, skipped: 'unable' }] };
}

async function readClocksIfNeeded(context: ReadContext): Promise<Fact<PerNode<number>>> {
  const { nodes, clockAhead } = context.base.inventory;
  // The inventory's response has shown the clock of a single node.
  if (nodes.length === 1) return { data: new Map(nodes.map(({ node }) => [node, clockAhead])), factGaps: [] };
  const seemsOld = ({ vitals }: Guest): boolean =>
    vitals?.reportedAt !== undefined && Math.abs(vitals.readAt + clockAhead - vitals.reportedAt) >= LONG_SILENCE;
  if (!(await readRunningGuests(context)).some(seemsOld)) return { data: new Map(), factGaps: [] };
  // An answer about one guest skips the clocks until it has found a fault, but this fault can't be found without them.
  const clocks = context.subject === undefined ? context.once(nodeFacts.clocks.read) : nodeFacts.clocks.read(context);
  const { data = [], factGaps } = await clocks;
  return { data: new Map([...data].map(([node, { ahead = clockAhead }]) => [node, ahead])), factGaps };
}
