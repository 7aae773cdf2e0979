/**
 * Reads the facts that need requests for each guest, such as configurations and snapshots. One scan (`scanGuests`) reads
 * them all, guest by guest, and each fact then takes its own part of the result.
 */

import { shortList } from '../../answer/units.ts';
import { isOutOfTime } from '../../api/call.ts';
import { toApiError } from '../../api/errors.ts';
import { fanOut } from '../../api/fan-out.ts';
import { gapFrom, isNotApplicable, type ReadProblem, type Where } from '../../api/reading.ts';
import { requirementText } from '../../api/requirement.ts';
import { withLiveStatus } from '../../models/guests/live-guests.ts';
import type { Call } from '../../pve/api/call.ts';
import { readableGuests } from '../../pve/guests/config-scan.ts';
import type { agentPrivilege } from '../../pve/guests/read-agent.ts';
import { AGENT_SPARED } from '../../pve/guests/spare-agent.ts';
import { readByGuest } from '../../pve/inventory/guest-by-guest.ts';
import type { Guest } from '../../pve/inventory/read-inventory.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';
import { asClause, withBlanks } from '../../util/words/phrase.ts';
import {
  type Fact,
  type FactDefinition,
  type FactUse,
  type HealthScope,
  offlineNodeGaps,
  RECENT_S,
  type ReadContext,
  staleNodeGaps,
  toFactGaps,
  unknownIfEmpty,
  withSources,
} from './define-fact.ts';
import type { GuestDetail } from './guest-detail.ts';
import { type Pass, readInPasses } from './guest-passes.ts';
import type { FactGap } from './missing-data.ts';

/** Keyed by vmid, in ascending order. Excludes templates and guests on offline nodes. */
type Details = ReadonlyMap<number, GuestDetail>;

/** One kind of per-guest data, such as snapshots. */
interface GuestFact extends FactDefinition<Details> {
  readonly dependsOn: readonly FactDefinition<unknown>[];
  /** Facts to read before this one, but only if the health check needs them anyway. */
  readonly after?: readonly FactDefinition<unknown>[];
  /** The guests that have such data, if not all do. Coverage counts only these. */
  readonly isOf?: (guest: Guest) => boolean;
  /** Checks for the privilege needed to read this data. If the token lacks it, no guests are queried. */
  readonly right: typeof agentPrivilege | undefined;
  /** Reads this data for one guest. `known` holds the guest, and the data already read for the facts in `dependsOn`. */
  readPart(call: Call, known: GuestDetail, context: ReadContext): Promise<Partial<GuestDetail>>;
}

/** Defines a fact that is read for each guest, with at most this many requests per guest. */
export function guestFact(
  what: string,
  requests: number,
  readPart: GuestFact['readPart'],
  {
    dependsOn = [],
    right,
    ...options
  }: FactUse<Details> &
    Partial<Pick<GuestFact, 'dependsOn' | 'after' | 'isOf' | 'right' | 'disturbs' | 'cacheSeconds' | 'isFreeOfLogText'>>,
): GuestFact {
  const fact: GuestFact = {
    what,
    requestsPerGuest: requests,
    cacheSeconds: RECENT_S,
    ...options,
    dependsOn,
    right,
    readPart,
    async read(context) {
      const scan = await context.once(scanGuests);
      const denial = scan.denied.get(fact);
      if (denial !== undefined) return { data: undefined, factGaps: [denial] };
      const { details, problems, unread } = scan.resultOf(fact);
      const failed = new Set(problems.map(({ where }) => where.vmid));
      return unknownIfEmpty({
        // If every guest failed to load, report the data as missing rather than incomplete.
        data: [...details.keys()].every((vmid) => failed.has(vmid)) ? new Map() : details,
        factGaps: [
          ...unread,
          ...(entersGuests(fact) ? sparedFactGaps(details) : []),
          ...problemFactGaps(problems),
          ...offlineGuestFactGaps(context),
          ...toFactGaps(context.base.guests),
        ],
      });
    },
  };
  return fact;
}

function isGuestFact(fact: FactDefinition<unknown>): fact is GuestFact {
  return 'readPart' in fact;
}

/** Whether the fact, or one that it depends on, queries the guest agent. */
export function entersGuests(fact: FactDefinition<unknown>): boolean {
  return withSources(fact).some(({ disturbs }) => disturbs === 'guests');
}

/** Returns the guests whose agent wasn't queried, because a backup, snapshot or clone is running. */
function sparedAmong(details: Details): readonly Guest[] {
  return [...details.values()].filter(({ agent }) => agent === 'spared').map(({ guest }) => guest);
}

function sparedFactGaps(details: Details): readonly FactGap[] {
  const vmids = sparedAmong(details).map(({ vmid }) => vmid);
  if (vmids.length === 0) return [];
  return [{ why: `${AGENT_SPARED}: ${shortList(vmids)}`, places: vmids.map((vmid) => ({ vmid })), skipped: 'unable' }];
}

export interface GuestScan {
  /** The number of guests for which any data was read. */
  readonly read: number;
  /** All that was read. */
  readonly details: Details;
  /** The last vmid that was read, if a deep check ran out of time. */
  readonly stoppedAfter: number | undefined;
  /** Data that the token lacks the privilege to read. */
  readonly denied: ReadonlyMap<GuestFact, FactGap>;
  /** Queries the agents that were skipped because of a backup, snapshot or clone. Returns false if there were none. */
  retrySpared(): Promise<boolean>;
  resultOf(fact: GuestFact): ScanResult;
}

/** One fact's part of the scan. */
interface ScanResult {
  readonly details: Details;
  readonly problems: readonly ReadProblem[];
  /** Holds a gap if the budget or the time didn't reach every guest. The later pages of a deep check don't count. */
  readonly unread: readonly FactGap[];
}

/** The guests that one call covers. A deep check continues with the others on its next page. */
interface ScannedPage {
  readonly guests: readonly Guest[];
  readonly lastVmid: number;
  /** The problems of the guests that couldn't be read at all. */
  readonly guestFailures: readonly ReadProblem[];
}

/** Number of guests that a deep check reads before checking the remaining time again. */
const GUESTS_PER_BATCH = 24;

/** Returns the guests that can be read one by one: all non-template guests on online nodes, sorted by vmid. */
export function guestsToScan(scope: Pick<HealthScope, 'base' | 'node' | 'vmid'>): readonly Guest[] {
  return readableGuests(scope.base.inventory).filter((g) => !g.template && isInScope(g, scope));
}

function isInScope(guest: Guest, { node, vmid }: Pick<HealthScope, 'node' | 'vmid'>): boolean {
  return (node === undefined || guest.node === node) && (vmid === undefined || guest.vmid === vmid);
}

/** Reads the wanted data for each guest, within the budget or else in vmid order until time runs out. */
export async function scanGuests(context: ReadContext): Promise<GuestScan> {
  const { call, budget, after = 0, upTo = Number.POSITIVE_INFINITY } = context;
  const { allowed, denied } = await splitByPrivilege(context);
  const reader = createGuestReader(context, allowed);
  const requested = guestsToScan(context).filter((g) => g.vmid > after && g.vmid <= upTo);
  const { guestFailures, stoppedAfter } =
    budget === undefined ? await readInOrder(call, requested, reader) : await readWithinBudget(call, budget, reader);
  const lastVmid = stoppedAfter ?? upTo;
  const onPage = requested.filter(({ vmid }) => vmid <= lastVmid);
  return {
    read: onPage.filter(({ vmid }) => reader.details.has(vmid)).length,
    details: new Map(reader.details),
    stoppedAfter,
    denied,
    async retrySpared() {
      const spared = sparedAmong(reader.details);
      const { gaps } = await fanOut(call, spared, placeOf, (guest) => reader.readAgain(guest, allowed.filter(entersGuests)));
      guestFailures.push(...gaps.problems);
      return spared.length > 0;
    },
    resultOf: (fact) => collectResult(fact, reader, { guests: onPage, lastVmid, guestFailures }, budget?.limits.get(fact) ?? 0),
  };
}

/** @param budgetedGuests for how many guests the budget allowed the fact to be read */
function collectResult(fact: GuestFact, reader: GuestReader, page: ScannedPage, budgetedGuests: number): ScanResult {
  const isRead = ({ vmid }: Guest): boolean => reader.done.get(fact)?.has(vmid) === true;
  const detailOf = (guest: Guest): GuestDetail => reader.details.get(guest.vmid) ?? { guest };
  const readGuests = page.guests.filter(isRead);
  const details = readGuests.map(detailOf).filter(({ guest }) => !guest.template);

  const factFailures = withSources(fact).flatMap((source) => reader.problems.get(source) ?? []);
  const problems = [...factFailures, ...page.guestFailures].filter(({ where }) => (where.vmid ?? 0) <= page.lastVmid);
  const failedVmids = new Set(problems.map(({ where }) => where.vmid));

  const applicable = page.guests.filter((guest) => fact.isOf === undefined || fact.isOf(detailOf(guest).guest));
  const withoutFailure = applicable.filter(({ vmid }) => !failedVmids.has(vmid));
  const unreadCount = withoutFailure.filter((guest) => !isRead(guest)).length;
  const ranOutOfTime = readGuests.length + page.guestFailures.length < budgetedGuests;
  const why = `${fact.what} were read for ${withoutFailure.length - unreadCount} of ${applicable.length} guests`;
  return {
    details: new Map(details.map((detail) => [detail.guest.vmid, detail])),
    problems,
    unread: unreadCount === 0 ? [] : [{ why, skipped: 'budget', guests: unreadCount, isLate: ranOutOfTime || undefined }],
  };
}

/** Sorts the wanted facts into those that the token can read and those that it can't. */
async function splitByPrivilege({ call, wanted }: ReadContext) {
  const denied = new Map<GuestFact, FactGap>();
  const allowed = new Set<GuestFact>();
  for (const sources of wanted.map((fact) => withSources(fact).filter(isGuestFact))) {
    for (const fact of sources) {
      const right = await fact.right?.(call);
      const needs = right?.held === false ? { privilege: right.privilege, path: '/vms' } : undefined;
      if (needs !== undefined) denied.set(fact, { why: `checking ${fact.what} needs ${requirementText(needs)}`, needs });
    }
    if (!sources.some((fact) => denied.has(fact))) for (const fact of sources) allowed.add(fact);
  }
  return { allowed: [...allowed], denied };
}

type GuestReader = ReturnType<typeof createGuestReader>;

/** Collects the data of guests as it arrives. A failed read affects only that part of that guest. */
function createGuestReader(context: ReadContext, facts: readonly GuestFact[]) {
  const details = new Map<number, GuestDetail>();
  // For each fact, the vmids whose read has ended, whether or not it succeeded.
  const done = new Map(facts.map((fact) => [fact, new Set<number>()]));
  const problems = new Map<FactDefinition<unknown>, ReadProblem[]>(facts.map((fact) => [fact, []]));
  const readers = new Map(
    facts.map((fact) => [fact, { call: context.callFor(fact), started: new Map<number, Promise<void>>() }]),
  );

  async function readPart(call: Call, guest: Guest, fact: GuestFact): Promise<void> {
    const { node, vmid } = guest;
    await read(guest, [...fact.dependsOn, ...(fact.after ?? [])]);
    // Skip the read if a fact that it depends on has failed. That is reported already, and its missing data would mislead.
    const lacksSource = fact.dependsOn.some((source) => problems.get(source)?.some(({ where }) => where.vmid === vmid));
    try {
      const part = lacksSource ? {} : await fact.readPart(call, details.get(vmid) ?? { guest }, context);
      const known = { ...details.get(vmid), ...part };
      details.set(vmid, { ...known, guest: correctGuest(guest, known) });
    } catch (thrown) {
      // Running out of time isn't the guest's problem, so leave the guest for a later call.
      if (isOutOfTime(call) && toApiError(thrown).kind === 'timeout') throw thrown;
      problems.get(fact)?.push(...gapFrom(thrown, { node, vmid }).problems);
    }
    done.get(fact)?.add(vmid);
  }

  /** Reads these facts for one guest, each at most once. */
  async function read(guest: Guest, wanted: readonly FactDefinition<unknown>[]): Promise<void> {
    const reads = [...readers].flatMap(([fact, { call, started }]) => {
      if (!wanted.includes(fact)) return [];
      const reading = started.get(guest.vmid) ?? readPart(call, guest, fact);
      started.set(guest.vmid, reading);
      return [reading];
    });
    await Promise.all(reads);
  }

  function readAgain(guest: Guest, wanted: readonly GuestFact[]): Promise<void> {
    for (const fact of wanted) readers.get(fact)?.started.delete(guest.vmid);
    return read(guest, wanted);
  }
  return { facts, details, done, problems, read, readAgain };
}

function placeOf({ node, vmid }: Guest): Where {
  return { node, vmid };
}

/**
 * Updates the inventory's guest from its live status or configuration. While a node isn't reporting, the inventory doesn't
 * even say which guests are templates.
 */
function correctGuest(guest: Guest, { live, config }: Partial<GuestDetail>): Guest {
  if (live !== undefined) return withLiveStatus(guest, live);
  return config?.values.get('template') === '1' ? { ...guest, template: true } : guest;
}

async function readInOrder(call: Call, guests: readonly Guest[], reader: GuestReader) {
  const { gaps, stoppedAfter } = await readByGuest(call, guests, (guest) => reader.read(guest, reader.facts), {
    chunk: GUESTS_PER_BATCH,
  });
  return { guestFailures: [...gaps.problems], stoppedAfter };
}

/** Reads each fact for as many guests as the budget allows, from the top of the budget's list. */
async function readWithinBudget(call: Call, { guests, limits }: NonNullable<HealthScope['budget']>, reader: GuestReader) {
  const ranks = new Map(guests.map((guest, rank) => [guest, rank]));
  function passFor(facts: readonly GuestFact[]): Pass {
    const fundedFor = (guest: Guest) => facts.filter((fact) => (ranks.get(guest) ?? 0) < (limits.get(fact) ?? 0));
    return {
      guests: guests.filter((guest) => fundedFor(guest).length > 0),
      read: (guest) => reader.read(guest, fundedFor(guest)),
    };
  }
  const nodeData = passFor(reader.facts.filter((fact) => !entersGuests(fact)));
  const agentData = passFor(reader.facts.filter(entersGuests));
  return { guestFailures: [...(await readInPasses(call, nodeData, agentData))], stoppedAfter: undefined };
}

/** Explains why checks that compare all guests can't run, if `fact` wasn't read for all of them in this call. */
async function whyNotAllRead(context: ReadContext, fact: GuestFact, advice: string): Promise<FactGap | undefined> {
  const { stoppedAfter, read, resultOf } = await context.once(scanGuests);
  const [unread] = resultOf(fact).unread;
  if (unread !== undefined) return unread;
  const all = guestsToScan(context);
  const { after = 0, upTo = Number.POSITIVE_INFINITY } = context;
  const isComplete = stoppedAfter === undefined && all.every(({ vmid }) => vmid > after && vmid <= upTo);
  const why = `only ${read} of ${all.length} guests could be read in one call: ${advice}`;
  return isComplete ? undefined : { why, isLate: stoppedAfter !== undefined || undefined };
}

/**
 * Confirms that the configuration of every readable guest in the cluster, or on the requested node, was read. Checks that compare
 * guests require this.
 */
export async function readFullScan(context: ReadContext, configurations: GuestFact): Promise<Fact<true>> {
  if (context.vmid !== undefined)
    return missingFact({ why: 'only one guest was checked; omit vmid= to compare guests', skipped: 'asked' });
  const shortfall = await whyNotAllRead(context, configurations, context.advice.fullScan);
  return shortfall === undefined ? { data: true, factGaps: [] } : missingFact(shortfall);
}

/**
 * Confirms that every guest's firewall rules were read. Only then can a check conclude that no guest has a given rule. Guests on
 * offline nodes are returned as `unreachable`.
 *
 * @param rules the fact that contains the guests' rules
 */
export async function readEveryFirewall(
  context: ReadContext,
  rules: GuestFact,
): Promise<Fact<{ readonly unreachable: readonly number[] }>> {
  const { node, vmid, base, advice } = context;
  if (node !== undefined || vmid !== undefined)
    return missingFact({ why: "needs every guest's firewall rules; leave out node= and vmid=", skipped: 'asked' });
  const shortfall = await whyNotAllRead(context, rules, advice.everyFirewall);
  if (shortfall !== undefined) return missingFact(shortfall);
  const { problems } = (await context.once(scanGuests)).resultOf(rules);
  // Omit `kind` to avoid reporting the error twice. It was already reported when the guests' firewall rules were read.
  const unread = problemFactGaps(problems).map(({ why, needs }) => ({
    why: `needs every guest's firewall rules; ${why}`,
    needs,
  }));
  const factGaps = [...toFactGaps(base.guests), ...unread];
  if (factGaps.length > 0) return missingFact(...factGaps);
  const readable = new Set(readableGuests(base.inventory));
  return {
    data: { unreachable: base.inventory.guests.filter((g) => !g.template && !readable.has(g)).map((g) => g.vmid) },
    factGaps,
  };
}

function missingFact(...factGaps: readonly FactGap[]): Fact<never> {
  return { data: undefined, factGaps };
}

/** Reports missing data for each offline node that has guests in scope. */
function offlineGuestFactGaps(scope: HealthScope): readonly FactGap[] {
  const hostNodes = new Set(scope.base.inventory.guests.filter((g) => isInScope(g, scope)).map((g) => g.node));
  return offlineNodeGaps(scope, hostNodes);
}

/** Returns the readable guests in scope. If a node has stopped reporting, its guests lose their outdated status and usage. */
export function guestsWithKnownState(scope: HealthScope): Fact<readonly Guest[]> {
  const { inventory, guests } = scope.base;
  const staleNodes = new Set(inventory.nodes.filter(({ reportedAgo }) => reportedAgo !== undefined).map(({ node }) => node));
  const isKnown = ({ node, template, vitals }: Guest): boolean => vitals !== undefined || template || !staleNodes.has(node);
  const inScope = readableGuests(inventory).filter((g) => isInScope(g, scope));
  const nodesWithUnknownGuests = inventory.nodes.filter(({ node }) => inScope.some((g) => g.node === node && !isKnown(g)));
  return {
    data: inScope.map((guest) => (staleNodes.has(guest.node) ? withoutStaleFigures(guest) : guest)),
    factGaps: [...offlineGuestFactGaps(scope), ...staleNodeGaps(nodesWithUnknownGuests), ...toFactGaps(guests)],
  };
}

/**
 * Clears the values that go stale when pvestatd stops reporting. A live status (`vitals`) has refreshed all but the CPU
 * usage. The lock stays because it doesn't come from pvestatd, and the disk usage because it changes slowly.
 */
function withoutStaleFigures(guest: Guest): Guest {
  if (guest.vitals !== undefined) return { ...guest, cpu: undefined };
  return { ...guest, status: 'unknown', cpu: undefined, mem: undefined };
}

/** Groups guests that couldn't be read for the same reason into one entry. */
function problemFactGaps(problems: readonly ReadProblem[]): readonly FactGap[] {
  const reasonOf = ({ kind, needs, message }: ReadProblem): string => `${kind} ${needs?.privilege ?? withBlanks(message)}`;
  return [...groupBy(problems, reasonOf).values()].map((group): FactGap => {
    const vmids = [...new Set(group.flatMap(({ where }) => where.vmid ?? []))].sort((a, b) => a - b);
    const noun = vmids.length === 1 ? 'guest' : 'guests';
    const guestPrefix = vmids.length === 0 ? '' : `${noun} ${shortList(vmids, 3)}: `;
    const [problem] = group.sort((a, b) => (a.where.vmid ?? 0) - (b.where.vmid ?? 0));
    const { needs, kind, message, broken, about } = problem;
    if (needs !== undefined) return { why: `${guestPrefix}needs ${requirementText(needs)}`, needs };
    const nodes = unique(group.flatMap(({ where }) => where.node ?? []));
    // For an unreachable node, name no guests. They differ from fact to fact, so each fact would get a line of its own.
    if (kind === 'node-unreachable' && nodes.length === 1) return { why: asClause(message), nodes, kind, broken, about };
    const why = `${guestPrefix}${asClause(message)}`;
    return isNotApplicable(problem) ? { why, skipped: 'unable' } : { why, kind, broken, about };
  });
}
