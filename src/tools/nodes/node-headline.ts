/** The first line of get_node_status for a node that is online, or responds although it isn't. */

import { formatDuration, shareOf, shortList, wholePercent } from '../../answer/units.ts';
import type { Gaps } from '../../api/reading.ts';
import type { ClockFault } from '../../health/nodes/clock-fault.ts';
import { isFault } from '../../health/subject/subject.ts';
import { labelOf } from '../../pve/inventory/guest-names.ts';
import { HALTED } from '../../pve/inventory/guest-state.ts';
import { stateText } from '../../pve/inventory/node-state.ts';
import type { Inventory, Node } from '../../pve/inventory/read-inventory.ts';
import { downCoreServices, type Service, serviceVerdict } from '../../pve/inventory/read-services.ts';
import type { NodeStatus } from '../../pve/nodes/read-node-status.ts';
import { asSentence, type Clauses, type FirstLine, firstLine, only } from '../common/first-line.ts';
import { findingClauses, urgentFault, worstFinding } from '../common/show-findings.ts';
import { loadText } from './node-load.ts';
import { clockText } from './node-records.ts';
import { pastClauses } from './read-node-past.ts';
import type { NodeState } from './read-node-state.ts';

/** What get_node_status has read. Whatever is undefined wasn't asked for, or couldn't be read. */
export interface NodeFacts {
  readonly node: Node;
  readonly inventory: Inventory;
  readonly wantsStatus: boolean;
  readonly status: NodeStatus | undefined;
  readonly services: readonly Service[] | undefined;
  /** Also undefined if the clock is right. */
  readonly clock: ClockFault | undefined;
  readonly state: NodeState | undefined;
  readonly gaps: Gaps;
}

export function nodeHeadline(facts: NodeFacts, nowMs: number): FirstLine {
  const { node, inventory, wantsStatus, services = [], clock, state, gaps } = facts;
  const silence = silenceOf(node);
  const ofOutsider = node.status === 'online' ? [] : [only(stoppedServices(services))];
  const halted = wantsStatus ? haltedGuests(node, inventory) : undefined;
  const ofClock = only(clock && clockText(clock));
  const candidates =
    state === undefined
      ? [only(silence), ofClock, only(failedServices(services))]
      : [only(silence), ...inOrderOfImportance(facts, state, [only(halted), ofClock], nowMs)];
  const line = firstLine(opening(facts), [...ofOutsider, ...candidates], gaps);
  // No section has these.
  const unsaid = [silence, halted].flatMap((clause) => (clause === undefined || clause === line.said ? [] : asSentence(clause)));
  return { ...line, notes: [...line.notes, ...unsaid] };
}

function silenceOf({ status, reports }: Node): string | undefined {
  if (reports) return undefined;
  const why = status === 'online' ? 'its pvestatd reports nothing' : "its reports don't arrive";
  return `${why}, so the states of its guests and storages are unknown`;
}

function opening({ node, wantsStatus, status, gaps }: NodeFacts): string {
  const lead = `Node ${node.node} is ${stateText(node)}`;
  if (node.status !== 'online') return lead;
  if (status !== undefined) return status.uptime === undefined ? lead : `${lead}, up ${formatDuration(status.uptime)}`;
  if (!wantsStatus) return lead;
  if (gaps.problems.some(({ kind }) => kind === 'forbidden')) return `${lead}, but this token can't read its status`;
  return `Node ${node.node}: ${node.status} according to the cluster, but its own status can't be read right now`;
}

/** What its guests feel now comes first. */
function inOrderOfImportance(
  facts: NodeFacts,
  { examination, past, loads }: NodeState,
  oddities: readonly Clauses[],
  nowMs: number,
): readonly Clauses[] {
  const { findings } = examination;
  return [
    findingClauses(urgentFault(examination), examination),
    ...oddities,
    ...loads.map((load) => [loadText(load), load.what]),
    findingClauses(findings.find(isFault), examination),
    ...pastClauses(past, nowMs),
    findingClauses(worstFinding(examination), examination),
    only(usageText(facts)),
  ];
}

export function usageText({ node, status }: NodeFacts): string | undefined {
  const shares = {
    CPU: node.cpu,
    memory: shareOf(status?.memory.used, status?.memory.total),
    'root disk': shareOf(status?.root.used, status?.root.total),
  };
  const parts = Object.entries(shares).flatMap(([what, share]) => (share === undefined ? [] : `${what} ${wholePercent(share)}`));
  return parts.join(', ') || undefined;
}

/** Guests that are neither running nor stopped, and that the counts would hide. */
function haltedGuests({ node }: Node, { guests }: Inventory): string | undefined {
  const halted = guests.filter((guest) => guest.node === node && HALTED.has(guest.status));
  const named = halted.map((guest) => `${labelOf(guest)} (${guest.status})`);
  return named.length === 0 ? undefined : `halted: ${shortList(named, 3)}`;
}

function stoppedServices(services: readonly Service[]): string | undefined {
  const down = downCoreServices(services, { isClustered: true, usesHa: false });
  const named = down.map((one) => `${one.service} ${serviceVerdict(one) === 'failed' ? 'failed' : 'is stopped'}`);
  return named.length === 0 ? undefined : shortList(named);
}

function failedServices(services: readonly Service[]): string | undefined {
  const failed = services.filter((one) => serviceVerdict(one) === 'failed').map(({ service }) => service);
  return failed.length === 0 ? undefined : `${shortList(failed)} failed`;
}
