/** Facts that need requests for each guest. Guests are read in the order of their vmids until time runs out. */
import type { Call } from '../../api/call.ts';
import { gapFrom, isNotHere, type Problem } from '../../api/reading.ts';
import { readByGuest } from '../../tool/guest-by-guest.ts';
import type { RulesOfLevel } from '../firewall/read-rules.ts';
import { readableGuests } from '../guests/config-scan.ts';
import type { agentRight, FileSystem } from '../guests/read-agent.ts';
import type { GuestConfig } from '../guests/read-guest-config.ts';
import type { PendingChange } from '../guests/read-pending.ts';
import type { SnapshotTree } from '../guests/read-snapshots.ts';
import type { Guest } from '../inventory/read-inventory.ts';
import {
  type Fact,
  type FactEntry,
  type Lack,
  lacksOf,
  offlineLacks,
  type ReadContext,
  type Scope,
  seen,
  withSources,
} from './fact.ts';

/** What is known about one guest; an absent part was not wanted or could not be read. */
export interface GuestDetail {
  readonly guest: Guest;
  readonly config?: GuestConfig | undefined;
  readonly changes?: readonly PendingChange[] | undefined;
  readonly snapshots?: SnapshotTree | undefined;
  readonly firewall?: RulesOfLevel | undefined;
  /** Undefined if the guest isn't running, or its agent isn't enabled or wasn't asked. */
  readonly agent?: 'answers' | 'silent' | undefined;
  readonly fileSystems?: readonly FileSystem[] | undefined;
}

/** By vmid; templates and guests on offline nodes are left out. */
type Details = ReadonlyMap<number, GuestDetail>;

/** One kind of per-guest data, such as snapshots. */
interface GuestFact extends FactEntry<Details> {
  readonly from: readonly GuestFact[];
  /** The privilege that this part needs. Without it, no guest is asked. */
  readonly right: typeof agentRight | undefined;
  /** @param known the guest with the parts listed in `from` */
  look(call: Call, known: GuestDetail): Promise<Partial<GuestDetail>>;
}

export function ofGuests(
  what: string,
  requests: number,
  look: GuestFact['look'],
  { from = [], right }: Partial<Pick<GuestFact, 'from' | 'right'>> = {},
): GuestFact {
  const fact: GuestFact = {
    what,
    guest: requests,
    deep: true,
    from,
    right,
    look,
    async read(context) {
      const { barred, details, problemsOf } = await context.once(scanGuests);
      const lack = barred.get(fact);
      if (lack !== undefined) return { data: undefined, lacks: [lack] };
      const problems = problemsOf(fact);
      const silent = new Set(problems.map(({ where }) => where.vmid));
      return seen({
        // If no guest could be read, the whole fact is missing, not just a part of it.
        data: [...details.keys()].every((vmid) => silent.has(vmid)) ? new Map() : details,
        lacks: [...problemLacks(problems), ...offlineGuestLacks(context), ...lacksOf(context.base.guests)],
      });
    },
  };
  return fact;
}

function isGuestFact(fact: FactEntry<unknown>): fact is GuestFact {
  return 'look' in fact;
}

export interface GuestScan {
  readonly details: Details;
  /** Set if time ran out: guests up to this vmid were read, none after it. */
  readonly stoppedAfter: number | undefined;
  /** Set if the scan covers only some of the guests: `only 24 of 400 guests could be read in one call`. */
  readonly cut: string | undefined;
  /** Parts that the token can't read. */
  readonly barred: ReadonlyMap<GuestFact, Lack>;
  problemsOf(fact: GuestFact): readonly Problem[];
}

/** Number of guests to read before checking the remaining time again. */
const CHUNK = 24;

/** Guests that a deep check reads: those on online nodes, except templates, sorted by vmid. */
export function guestsToScan(scope: Pick<Scope, 'base' | 'node' | 'vmid'>): readonly Guest[] {
  return readableGuests(scope.base.inventory).filter((g) => !g.template && isAbout(g, scope));
}

function isAbout(guest: Guest, { node, vmid }: Pick<Scope, 'node' | 'vmid'>): boolean {
  return (node === undefined || guest.node === node) && (vmid === undefined || guest.vmid === vmid);
}

/** Reads the wanted parts of guests, several guests at a time. A part that can't be read is missing for that guest only. */
export async function scanGuests(context: ReadContext): Promise<GuestScan> {
  const { call, after = 0, upTo = Number.POSITIVE_INFINITY } = context;
  const barred = new Map<GuestFact, Lack>();
  const parts = new Map<GuestFact, Problem[]>();
  for (const sources of context.wanted.map((fact) => withSources(fact).filter(isGuestFact))) {
    for (const fact of sources) {
      const right = await fact.right?.(call);
      const needs = `${right?.privilege} on /vms`;
      if (right?.held === false) barred.set(fact, { why: `${fact.what}: needs ${needs}`, needs });
    }
    if (!sources.some((fact) => barred.has(fact))) for (const fact of sources) parts.set(fact, []);
  }
  const asked = guestsToScan(context);
  const wanted = asked.filter((g) => g.vmid > after && g.vmid <= upTo);
  const { results, gaps, stoppedAfter } = await readByGuest(call, wanted, (guest) => readDetail(call, guest, parts), {
    chunk: CHUNK,
  });
  return {
    details: new Map(results.map(({ guest, data }) => [guest.vmid, data])),
    stoppedAfter,
    cut:
      wanted.length === asked.length && stoppedAfter === undefined
        ? undefined
        : `only ${results.length} of ${asked.length} guests could be read in one call`,
    barred,
    problemsOf: (fact) => [
      ...withSources(fact).flatMap((part) => (isGuestFact(part) && parts.get(part)) || []),
      // If a guest could not be read at all, every part of it is missing.
      ...gaps.problems,
    ],
  };
}

/** Reads the wanted parts of one guest. */
async function readDetail(call: Call, guest: Guest, parts: ReadonlyMap<GuestFact, Problem[]>): Promise<GuestDetail> {
  const looks = new Map<GuestFact, Promise<Partial<GuestDetail>>>();
  const together = async (facts: Iterable<GuestFact>): Promise<GuestDetail> => {
    const detail: GuestDetail = { guest };
    for (const part of await Promise.all([...facts].map(once))) Object.assign(detail, part);
    return detail;
  };
  const look = async (fact: GuestFact): Promise<Partial<GuestDetail>> => {
    try {
      return await fact.look(call, await together(fact.from));
    } catch (thrown) {
      parts.get(fact)?.push(...gapFrom(thrown, { node: guest.node, vmid: guest.vmid }).problems);
      return {};
    }
  };
  function once(fact: GuestFact): Promise<Partial<GuestDetail>> {
    const found = looks.get(fact) ?? look(fact);
    looks.set(fact, found);
    return found;
  }
  return together(parts.keys());
}

/** Guests can only be compared if all readable guests of the cluster, or of the requested node, were read. */
export async function readFullScan(context: ReadContext): Promise<Fact<true>> {
  if (context.vmid !== undefined)
    return lacking({ why: 'only one guest was read; leave out vmid= to compare guests', skipped: 'asked' });
  const { cut } = await context.once(scanGuests);
  return cut === undefined ? { data: true, lacks: [] } : lacking({ why: `${cut}: ${context.advice.fullScan}` });
}

/**
 * Confirms that every guest's firewall rules were read, which a check needs before it can report that no guest has a given rule.
 * Guests on offline nodes are returned as `unreachable`.
 *
 * @param rules the fact that contains the guests' rules
 */
export async function readEveryFirewall(
  context: ReadContext,
  rules: GuestFact,
): Promise<Fact<{ readonly unreachable: readonly number[] }>> {
  const { node, vmid, base, advice } = context;
  if (node !== undefined || vmid !== undefined)
    return lacking({ why: 'needs the rules of all guests; leave out node= and vmid=', skipped: 'asked' });
  const { cut, problemsOf } = await context.once(scanGuests);
  if (cut !== undefined) return lacking({ why: `${cut}: ${advice.everyFirewall}` });
  // `kind` is left out, because the `rules` fact already reports it.
  const unread = problemLacks(problemsOf(rules)).map(({ why, needs }) => ({
    why: `needs the rules of all guests; ${why}`,
    needs,
  }));
  const lacks = [...lacksOf(base.guests), ...unread];
  if (lacks.length > 0) return lacking(...lacks);
  const readable = new Set(readableGuests(base.inventory));
  return {
    data: { unreachable: base.inventory.guests.filter((g) => !g.template && !readable.has(g)).map((g) => g.vmid) },
    lacks,
  };
}

function lacking(...lacks: readonly Lack[]): Fact<never> {
  return { data: undefined, lacks };
}

/** One gap for each offline node that has guests within the call's scope. */
function offlineGuestLacks(scope: Scope): readonly Lack[] {
  const homes = new Set(scope.base.inventory.guests.filter((g) => isAbout(g, scope)).map((g) => g.node));
  return offlineLacks(scope, homes);
}

/** Guests whose state is known; for others, the cluster only repeats what it last heard. */
export function statesOf(scope: Scope): Fact<readonly Guest[]> {
  const { inventory, guests } = scope.base;
  return {
    data: readableGuests(inventory).filter((g) => isAbout(g, scope)),
    lacks: [...offlineGuestLacks(scope), ...lacksOf(guests)],
  };
}

/** Guests with the same problem are combined into one gap. */
function problemLacks(problems: readonly Problem[]): readonly Lack[] {
  const groups = new Map<string, { problem: Problem; vmids: Set<number> }>();
  for (const problem of problems) {
    const needs = problem.needs?.replace(/\/vms\/\d+/, '/vms/VMID');
    const key = `${problem.kind} ${needs ?? problem.message.replace(/\d+/g, 'N')}`;
    const group = groups.get(key) ?? { problem, vmids: new Set<number>() };
    if (problem.where.vmid !== undefined) group.vmids.add(problem.where.vmid);
    groups.set(key, group);
  }
  return [...groups.values()].map(({ problem, vmids }) => {
    const [first, ...others] = [...vmids].sort((a, b) => a - b);
    const [second, third] = others;
    const rest = third === undefined ? second : `${others.length} more`;
    const who = first === undefined ? '' : rest === undefined ? `guest ${first}: ` : `guests ${first} and ${rest}: `;
    const what = problem.needs === undefined ? problem.message.replace(/\.$/, '') : `needs ${problem.needs}`;
    if (isNotHere(problem)) return { why: `${who}${what}`, skipped: 'asked' };
    return { why: `${who}${what}`, needs: problem.needs, kind: problem.needs === undefined ? problem.kind : undefined };
  });
}
