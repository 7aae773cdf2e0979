/** Reads facts for single guests, each after the facts that it depends on, and collects the results. */

import { gapFrom } from '../../api/attempt.ts';
import { isOutOfTime } from '../../api/call.ts';
import { toApiError } from '../../api/errors.ts';
import type { ReadProblem } from '../../api/reading.ts';
import { withLiveStatus } from '../../models/guests/live-guests.ts';
import type { Call } from '../../pve/api/call.ts';
import type { agentPrivilege } from '../../pve/guests/read-agent.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { FactDefinition, ReadContext } from './define-fact.ts';
import type { GuestDetail } from './guest-detail.ts';

/** Keyed by vmid, in ascending order. Excludes templates and guests on offline nodes. */
export type Details = ReadonlyMap<number, GuestDetail>;

/** One kind of per-guest data, such as snapshots. */
export interface GuestFact extends FactDefinition<Details> {
  readonly dependsOn: readonly FactDefinition<unknown>[];
  /** Facts to read before this one, but only if the health check needs them anyway. */
  readonly after?: readonly FactDefinition<unknown>[];
  /** The guests that have such data, if not all do. Coverage counts only these. */
  readonly appliesTo?: (guest: Guest) => boolean;
  /** True if a VM's QEMU process must answer the read, which can take seconds. */
  readonly asksQemu?: boolean;
  /** Checks for the privilege needed to read this data. If the token lacks it, no guests are queried. */
  readonly checkPrivilege: typeof agentPrivilege | undefined;
  /** Reads this data for one guest. `known` holds the guest, and the data already read for the facts in `dependsOn`. */
  readPart(call: Call, known: GuestDetail, context: ReadContext): Promise<Partial<GuestDetail>>;
}

export interface GuestReader {
  readonly facts: readonly GuestFact[];
  /** The data read so far, by vmid. */
  readonly details: ReadonlyMap<number, GuestDetail>;
  /** Reads these facts for one guest, each at most once. A failure affects only that fact of that guest. */
  read(guest: Guest, facts: readonly GuestFact[]): Promise<void>;
  readAgain(guest: Guest, facts: readonly GuestFact[]): Promise<void>;
  /** Whether the read has ended, in success or failure. */
  wasTried(fact: GuestFact, guest: Guest): boolean;
  problemsOf(fact: FactDefinition<unknown>): readonly ReadProblem[];
}

/** How far the reading of one fact has got. */
interface FactProgress {
  readonly fact: GuestFact;
  readonly call: Call;
  readonly readsByVmid: Map<number, Promise<void>>;
  readonly triedVmids: Set<number>;
  readonly problems: ReadProblem[];
}

export function createGuestReader(context: ReadContext, facts: readonly GuestFact[]): GuestReader {
  const details = new Map<number, GuestDetail>();
  const progressByFact = new Map<FactDefinition<unknown>, FactProgress>();
  for (const fact of facts)
    progressByFact.set(fact, { fact, call: context.callFor(fact), readsByVmid: new Map(), triedVmids: new Set(), problems: [] });
  const problemsOf: GuestReader['problemsOf'] = (fact) => progressByFact.get(fact)?.problems ?? [];

  /** Starts the wanted reads that haven't begun, each after its prerequisites, and waits for them all. */
  async function ensureRead(guest: Guest, wanted: readonly FactDefinition<unknown>[]): Promise<void> {
    const wantedProgress = [...progressByFact.values()].filter(({ fact }) => wanted.includes(fact));
    for (const progress of wantedProgress) {
      const { fact, readsByVmid } = progress;
      if (readsByVmid.has(guest.vmid)) continue;
      const prerequisites = ensureRead(guest, [...fact.dependsOn, ...(fact.after ?? [])]);
      readsByVmid.set(guest.vmid, fetchAndRecord(guest, progress, prerequisites));
    }
    await Promise.all(wantedProgress.map(({ readsByVmid }) => readsByVmid.get(guest.vmid)));
  }

  /** Adds one fact's data to the guest's details, or else records the problem. */
  async function fetchAndRecord(guest: Guest, progress: FactProgress, prerequisites: Promise<void>): Promise<void> {
    const { fact, call, problems, triedVmids } = progress;
    const { node, vmid } = guest;
    await prerequisites;
    // Skip the read if a fact that it depends on has failed. That is reported already, and its missing data would mislead.
    const lacksSource = fact.dependsOn.some((source) => problemsOf(source).some(({ where }) => where.vmid === vmid));
    try {
      const part = lacksSource ? {} : await fact.readPart(call, details.get(vmid) ?? { guest }, context);
      const known = { ...details.get(vmid), ...part };
      details.set(vmid, { ...known, guest: correctGuest(guest, known) });
    } catch (thrown) {
      // Running out of time isn't the guest's problem, so leave the guest for a later call.
      if (isOutOfTime(call) && toApiError(thrown).kind === 'timeout') throw thrown;
      problems.push(...gapFrom(thrown, { node, vmid }).problems);
    }
    triedVmids.add(vmid);
  }

  return {
    facts,
    details,
    read: ensureRead,
    readAgain(guest, wanted) {
      for (const fact of wanted) progressByFact.get(fact)?.readsByVmid.delete(guest.vmid);
      return ensureRead(guest, wanted);
    },
    wasTried: (fact, { vmid }) => progressByFact.get(fact)?.triedVmids.has(vmid) === true,
    problemsOf,
  };
}

/**
 * Updates the inventory's guest from its live status or configuration. While a node isn't reporting, the inventory doesn't
 * even say which guests are templates.
 */
function correctGuest(guest: Guest, { live, config }: Partial<GuestDetail>): Guest {
  if (live !== undefined) return withLiveStatus(guest, live);
  return config?.values.get('template') === '1' ? { ...guest, template: true } : guest;
}
