/** The first two lines of get_node_status for a node that is online, or responds although it isn't. */

import { formatDuration, inSentence, shareOf, shortList, wholePercent } from '../../answer/units.ts';
import type { Gaps } from '../../api/reading.ts';
import type { RankedFinding } from '../../findings/check.ts';
import type { ClockFault } from '../../health/nodes/clock-fault.ts';
import type { Examined } from '../../health/subject/examine-subject.ts';
import { hinders, isFault, isOwn } from '../../health/subject/subject.ts';
import { labelOf } from '../../pve/inventory/guest-names.ts';
import { HALTED } from '../../pve/inventory/guest-state.ts';
import { stateText } from '../../pve/inventory/node-state.ts';
import type { Inventory, Node } from '../../pve/inventory/read-inventory.ts';
import { downCoreServices, isNeeded, type Service, serviceVerdict } from '../../pve/inventory/read-services.ts';
import type { NodeStatus } from '../../pve/nodes/read-node-status.ts';
import { asSentences, type Clauses, firstLines, firstToSay, toClauses } from '../common/first-lines.ts';
import { allClear, findingClauses, otherProblems } from '../common/show-findings.ts';
import { loadText } from './node-load.ts';
import { clockText } from './node-records.ts';
import { pastClauses } from './read-node-past.ts';
import type { NodeDiagnosis } from './read-node-state.ts';

/** What get_node_status has read. Whatever is undefined wasn't asked for, or couldn't be read. */
export interface NodeFacts {
  readonly node: Node;
  readonly inventory: Inventory;
  readonly wantsStatus: boolean;
  readonly status: NodeStatus | undefined;
  readonly services: readonly Service[] | undefined;
  /** Also undefined if the clock is right. */
  readonly clock: ClockFault | undefined;
  readonly state: NodeDiagnosis | undefined;
  readonly gaps: Gaps;
}

/** @param summaries of the sections that were asked for by name */
export function nodeHeadline(facts: NodeFacts, summaries: readonly string[], nowMs: number) {
  const { node, inventory, wantsStatus, services = [], clock, state, gaps } = facts;
  const silence = silenceOf(node);
  const ofOutsider = node.status === 'online' ? [] : toClauses(stoppedServices(services));
  const halted = wantsStatus ? haltedGuests(node, inventory) : undefined;
  const ofClock = toClauses(clock && clockText(clock));
  const candidates =
    state === undefined
      ? [ofClock, toClauses(failedServices(services)), toClauses(summaries[0])]
      : [...inOrderOfImportance(state, [toClauses(halted), ofClock], nowMs), [allClear(state.examination, gaps)]];
  const lead = firstToSay([ofOutsider, toClauses(silence), ...candidates]);
  const { examination } = state ?? {};
  const told = examination?.findings.find((found) => findingClauses(found, examination)[0] === lead[0]);
  return firstLines(
    [opening(facts), lead],
    asSentences([silence, halted], lead),
    examination && otherProblems(examination, [told]),
    asSentences([wantsStatus ? absentServices(services, inventory) : undefined, ...summaries, usageText(facts)], lead),
  );
}

function silenceOf({ status, reports }: Node): string | undefined {
  if (reports) return undefined;
  const why = status === 'online' ? 'its pvestatd reports nothing' : "its reports don't arrive";
  return `${why}, so the states of its guests and storages are unknown`;
}

function opening({ node, wantsStatus, status, gaps }: NodeFacts): string {
  const mode = node.haState === 'maintenance' ? ' and in maintenance mode' : '';
  const lead = `Node ${node.node} is ${stateText(node)}${mode}`;
  if (node.status !== 'online' || status !== undefined || !wantsStatus) return lead;
  if (gaps.problems.some(({ kind }) => kind === 'forbidden')) return `${lead}, but this token can't read its status`;
  return `${lead} according to the cluster, but its own status can't be read right now`;
}

/** Its own worst finding that is critical or that its guests feel, or else a lost quorum. */
export function leadingFault({ findings, subject }: Examined): RankedFinding | undefined {
  const own = findings.find((found) => isOwn(found, subject) && (found.severity === 'critical' || hinders(found)));
  return own ?? findings.find((found) => found.check.area === 'cluster' && hinders(found));
}

/** What its guests feel now comes first. */
function inOrderOfImportance(
  { examination, past, loads }: NodeDiagnosis,
  oddities: readonly Clauses[],
  nowMs: number,
): readonly Clauses[] {
  const own = examination.findings.filter((found) => found.severity !== 'info' && isOwn(found, examination.subject));
  return [
    findingClauses(leadingFault(examination), examination),
    ...oddities,
    ...loads.map((load) => [loadText(load), load.what]),
    findingClauses(own.find(isFault), examination),
    findingClauses(examination.findings.find(hinders), examination),
    ...pastClauses(past, nowMs),
    findingClauses(own[0], examination),
  ];
}

function usageText({ node, status }: NodeFacts): string | undefined {
  if (status?.uptime === undefined) return undefined;
  const shares = {
    CPU: node.cpu,
    memory: shareOf(status.memory.used, status.memory.total),
    'root disk': shareOf(status.root.used, status.root.total),
  };
  const parts = Object.entries(shares).flatMap(([what, share]) =>
    share === undefined ? [] : `${what} at ${wholePercent(share)}`,
  );
  return `up ${formatDuration(status.uptime)}${parts.length === 0 ? '' : `, with ${inSentence(parts)}`}`;
}

/** Guests that are neither running nor stopped, and that the counts would hide. */
function haltedGuests({ node }: Node, { guests }: Inventory): string | undefined {
  const halted = guests.filter((guest) => guest.node === node && HALTED.has(guest.status));
  const named = halted.map((guest) => `${labelOf(guest)} (${guest.status})`);
  return named.length === 0 ? undefined : `halted guests: ${shortList(named, 3)}`;
}

function stoppedServices(services: readonly Service[]): string | undefined {
  const down = downCoreServices(services, { isClustered: true, usesHa: false });
  const named = down.map((one) => `${one.service} ${serviceVerdict(one) === 'failed' ? 'failed' : 'is stopped'}`);
  return named.length === 0 ? undefined : `service ${shortList(named)}`;
}

function failedServices(services: readonly Service[]): string | undefined {
  const failed = services.filter((one) => serviceVerdict(one) === 'failed').map(({ service }) => service);
  return failed.length === 0 ? undefined : `service ${shortList(failed)} failed`;
}

/** Every node lists some optional services that it lacks, so only those that it needs are named. */
function absentServices(services: readonly Service[], { nodes }: Inventory): string | undefined {
  const isClustered = nodes.length > 1;
  const absent = services.filter(
    (one) => serviceVerdict(one) === 'absent' && isNeeded(one, { isClustered, usesHa: isClustered }),
  );
  return absent.length === 0 ? undefined : `not installed: ${shortList(absent.map(({ service }) => service))}`;
}
