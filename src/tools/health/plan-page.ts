/**
 * Validates the arguments of `check_health`, and decides which checks one page of its answer runs, and on which guests.
 *
 * The first page covers the cluster, its nodes and the first guests. If time runs out, later pages continue: with the remaining
 * guests, then the backup servers' groups, then the disks. A page's `range` begins at `from`, which is 0 on the first page.
 */

import type { Severity } from '../../findings/severity.ts';
import type { Check } from '../../health/engine/define-check.ts';
import { guestsToScan } from '../../health/engine/guests-in-scope.ts';
import { readHealthBase } from '../../health/engine/read-base.ts';
import { isPerGuestCheck } from '../../health/run/comparing-checks.ts';
import type { Examination, HealthRequest } from '../../health/run/examine.ts';
import { type CheckSelection, namesChecks, selectChecks, selectClusterChecksForNode } from '../../health/run/select-checks.ts';
import { isBorrowed, withoutDisturbingReads } from '../../health/run/topics.ts';
import type { Call } from '../../pve/api/call.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import { readInventoryAbout } from '../../pve/inventory/out-of-cluster.ts';
import { requireNode, resolveGuest } from '../../pve/inventory/resolve.ts';
import type { NextPage } from './continuation.ts';
import { checksForPage, pageAfterGuests } from './continuation.ts';
import { type GuestRange, OPEN_END } from './health-pages.ts';

export interface Args extends CheckSelection {
  readonly severity?: Severity;
  readonly ignored?: boolean;
}

export interface Plan {
  /** The checks that the call selected. A later page runs only some of them: see `request.checks`. */
  readonly selectedChecks: readonly Check[];
  /** What every check starts from, such as the list of nodes and guests. */
  readonly base: Examination['base'];
  /** The guest that `vmid=` names. */
  readonly namedGuest: Guest | undefined;
  /** The guests in scope that can be read one by one, by vmid. */
  readonly scannableGuests: readonly Guest[];
  readonly request: HealthRequest;
}

export async function planPage(call: Call, args: Args, range: GuestRange): Promise<Plan> {
  // An area can *borrow* the checks of another, as `storage` borrows those of `disks`. Such a check skips the optional data that
  // would ask guest agents or, except with `area=storage`, wake disks.
  const matchingChecks = selectChecks(args).map((check) =>
    isBorrowed(check, args.area) ? withoutDisturbingReads(check, args.area) : check,
  );
  if (args.node !== undefined) await readInventoryAbout(call, args.node);
  const base = await readHealthBase(call);
  if (args.node !== undefined) requireNode(base.inventory, args.node);
  const selectedChecks = [...matchingChecks, ...selectClusterChecksForNode(args, base.inventory)];

  const namedGuest = args.vmid === undefined ? undefined : (await resolveGuest(call, { vmid: args.vmid })).guest;
  const onlyNodeToQuery = args.node ?? namedGuest?.node;
  const scannableGuests = guestsToScan({ base, node: onlyNodeToQuery, vmid: args.vmid });
  const isFirstRange = range.from === 0;
  const isUnfiltered = [args.area, args.check, onlyNodeToQuery].every((filter) => filter === undefined);
  const request: HealthRequest = {
    checks: checksForPage(range.from, selectedChecks),
    // `nodeInFocus` and `vmid` say what the answer is about. With both arguments, that is the guest.
    nodeInFocus: namedGuest === undefined ? args.node : undefined,
    vmid: args.vmid,
    nodeToQuery: onlyNodeToQuery,
    after: range.from,
    upTo: vmidToStopAt(range, scannableGuests),
    deep: args.deep === true || args.vmid !== undefined || namesChecks(args),
    isAboutAll: isUnfiltered && isFirstRange,
  };
  return { selectedChecks, base, namedGuest, scannableGuests, request };
}

/**
 * If the findings didn't fit on the previous page, this one must stop at the same guest, so that it can show the rest of them.
 * Undefined if the page may go on to the last guest.
 */
function vmidToStopAt({ end }: GuestRange, guests: readonly Guest[]): number | undefined {
  const reachesLastGuest = end === undefined || end === OPEN_END || end >= (guests.at(-1)?.vmid ?? 0);
  return reachesLastGuest ? undefined : end;
}

/** Returns where a further page would start, or undefined if nothing is left to check. */
export function findRemainder(plan: Plan, examination: Examination, { from }: GuestRange): NextPage | undefined {
  const { selectedChecks, request, scannableGuests } = plan;
  const { scan } = examination;
  // Guests are left if time ran out among them, or if this page had to end where the previous one did (`upTo`).
  const lastVmid = selectedChecks.some(isPerGuestCheck) ? (scan?.stoppedAfter ?? request.upTo) : undefined;
  if (lastVmid === undefined) return pageAfterGuests(examination, from);
  return {
    from: lastVmid,
    why: `time ran out after guest ${lastVmid}: ${scan?.read ?? 0} of ${scannableGuests.length} guests on this page`,
  };
}
