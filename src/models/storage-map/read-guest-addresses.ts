/**
 * Finds the guests that serve a storage, by asking them for their addresses. Say the storage `nas` is on the server 10.0.0.20,
 * and no node or guest is configured with that address. The running guests are then asked one by one, a VM through its guest
 * agent, until one reports 10.0.0.20. The result holds the addresses of all that answered, by vmid.
 *
 * A `StorageMap` holds what is known of the cluster's storages (`definitions`), nodes and guests (`configs`). A `Reading` is data
 * with its *gaps*, which say what couldn't be read.
 */

import { totalSize } from '../../answer/units.ts';
import { capGaps } from '../../api/make-gaps.ts';
import { type Gaps, NO_GAPS, type Reading, withGaps } from '../../api/reading.ts';
import type { Call } from '../../pve/api/call.ts';
import { saysAgentIsNotRunning } from '../../pve/api/http-error.ts';
import { type AgentState, agentPrivilege, canQueryAgent, sparesAgents } from '../../pve/guests/read-agent.ts';
import { agentEnabled, type GuestConfig } from '../../pve/guests/read-guest-config.ts';
import { readContainerAddresses, readVmAddresses } from '../../pve/guests/read-guest-network.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { parseIpRange } from '../../pve/inventory/ip-ranges.ts';
import type { GuestAddresses, StorageMap } from './storage-map.ts';
import { storagesWithUnknownServer } from './storage-servers.ts';

/** Maximum number of guests asked in one call. */
export const MAX_ASKED_GUESTS = 20;
/**
 * The search ends after this many guests have failed to answer. A silent agent holds one of the node's three workers for
 * seconds.
 */
const MAX_FAILURES = 2;

interface AddressSearch extends Reading<GuestAddresses> {
  /**
   * Only set if a server is still unknown: the guests that didn't answer, and those that weren't asked because others didn't. A
   * VM in which no agent runs doesn't count, as it will never answer.
   */
  readonly unanswered?: readonly number[];
}

/** Whether a guest runs, and may have an address that its configuration doesn't show. */
export function mayHideAddress(guest: Guest, { nics }: GuestConfig): boolean {
  if (guest.status !== 'running') return false;
  // A container's static address has a prefix length, such as `/24`, which `dhcp` and `manual` lack.
  return guest.type === 'qemu' || nics.some(({ ip = '' }) => !ip.includes('/'));
}

/**
 * Asks one guest after the other, those with the most disk space first, until the server of every storage in the map is known.
 * Sends no request if all servers are known already, or if the settings forbid querying other guests' agents.
 *
 * Source: GET .../agent/network-get-interfaces, .../lxc/{vmid}/interfaces.
 *
 * @param agentStateOf says what is known of a guest's agent already, so that a silent one isn't asked again
 */
export async function readGuestAddresses(
  call: Call,
  map: StorageMap,
  candidates: StorageMap['configs'],
  agentStateOf?: (guest: Guest) => Promise<AgentState>,
): Promise<AddressSearch> {
  const guestAddresses = new Map<number, readonly string[]>();
  const storagesWithServerIp = map.definitions.filter(({ server = '' }) => parseIpRange(server) !== undefined);
  const areAllServersFound = (): boolean =>
    storagesWithUnknownServer({ ...map, definitions: storagesWithServerIp, guestAddresses }).length === 0;
  if (areAllServersFound() || sparesAgents(call)) return withGaps(guestAddresses);

  const askable = await listAskableGuests(call, candidates);
  const failures: Gaps[] = [];
  const withoutAgent = new Set<number>();
  const listUnanswered = (guests: StorageMap['configs']) =>
    guests.map(({ guest }) => guest.vmid).filter((vmid) => !guestAddresses.has(vmid) && !withoutAgent.has(vmid));
  for (const [index, { guest, config }] of askable.entries()) {
    const agentState = await agentStateOf?.(guest);
    if (agentState?.isAgentAbsent) withoutAgent.add(guest.vmid);
    if (agentState?.agent === 'silent') continue;

    const askedCount = guestAddresses.size + failures.length;
    const hasGivenUp = failures.length === MAX_FAILURES;
    // The search ends early. After failures, the guests that are left count as unanswered. At the limit, they don't.
    if (askedCount === MAX_ASKED_GUESTS || hasGivenUp) {
      const why = `${askedCount} of ${askable.length} guests were asked for their addresses`;
      const unanswered = listUnanswered(hasGivenUp ? askable : askable.slice(0, index));
      return { ...withGaps(guestAddresses, ...failures, capGaps(true, 'the other guests', why)), unanswered };
    }

    const { ips, isAgentAbsent, gaps } = await askGuest(call, guest, config);
    if (isAgentAbsent) withoutAgent.add(guest.vmid);
    if (ips === undefined) failures.push(gaps);
    else guestAddresses.set(guest.vmid, ips);
    if (areAllServersFound()) return withGaps(guestAddresses, ...failures);
  }
  return { ...withGaps(guestAddresses, ...failures), unanswered: listUnanswered(askable) };
}

interface GuestAnswer {
  /** Undefined if the guest didn't answer. */
  readonly ips: readonly string[] | undefined;
  readonly isAgentAbsent: boolean;
  readonly gaps: Gaps;
}

async function askGuest(call: Call, guest: Guest, config: GuestConfig): Promise<GuestAnswer> {
  const reading = guest.type === 'lxc' ? await readContainerAddresses(call, guest) : await readVmAddresses(call, guest, config);
  const ips = reading.data?.interfaces.flatMap(({ addresses }) => addresses.map(({ ip }) => ip));
  const isAgentAbsent = reading.problems.some(({ reason }) => saysAgentIsNotRunning(reason));
  // A VM in which no agent runs leaves no gap. It still counts as a failure, because asking it cost as much time.
  return { ips, isAgentAbsent, gaps: isAgentAbsent ? NO_GAPS : reading };
}

/**
 * Returns the guests that may have further addresses, those with the most disk space first. A VM counts only if its agent can be
 * queried.
 */
async function listAskableGuests(call: Call, candidates: StorageMap['configs']): Promise<StorageMap['configs']> {
  const { held: hasAgentPrivilege } = await agentPrivilege(call);
  const hasAgent = (guest: Guest, { values }: GuestConfig): boolean =>
    hasAgentPrivilege !== false && canQueryAgent(guest, agentEnabled(values.get('agent')));
  return candidates
    .filter(({ guest, config }) => mayHideAddress(guest, config) && (guest.type === 'lxc' || hasAgent(guest, config)))
    .sort((a, b) => totalSize(b.config.disks) - totalSize(a.config.disks));
}
