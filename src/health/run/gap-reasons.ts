/**
 * Gives each *gap* (data that a check had to do without) an id by which a scheduled report recognises it tomorrow, even if its
 * error is worded differently. `gap.what` names the data, and `gap.why` gives the reason in words.
 */

import type { Where } from '../../api/reading.ts';
import { type Requirement, requirementText } from '../../api/requirement.ts';
import type { GapReason } from '../../findings/health-run.ts';
import { type CheckGap, isLeftToCheckHealth, standingOf } from '../engine/missing-data.ts';

/** How saved reports spell each reason for skipping. Runs are compared by these words, so they must not change. */
function savedSkipReason(gap: CheckGap): string | undefined {
  const chosen = isLeftToCheckHealth(gap) ? 'spared' : gap.cause;
  return { wanted: undefined, budget: 'budget', chosen, unobtainable: 'unable', inapplicable: 'asked' }[standingOf(gap)];
}

/**
 * Returns a gap's reasons, one for each place, with ids by which two runs can be compared:
 *
 *     backup jobs needs Sys.Audit on /    a privilege is missing
 *     certificates @ pve2////             the gap names a place
 *     guest agents (off)                  the data was skipped
 *     certificates                        none of these, so `isExact` is false
 */
export function reasonsOf(gap: CheckGap): readonly GapReason[] {
  const { why, what = 'data', missingPrivilege, nodes, places, helpedBy } = gap;
  const words = String(why);
  if (missingPrivilege !== undefined) {
    const id = `${what} needs ${requirementText(missingPrivilege)}`;
    return [{ id, isExact: true, words, what, needs: bareRequirement(missingPrivilege) }];
  }
  const gapPlaces = places ?? nodes?.map((node) => ({ node }));
  if (gapPlaces !== undefined)
    return gapPlaces.map((where) => ({ id: `${what} @ ${placeKey(where)}`, isExact: true, words, what, ...hostOf(where) }));
  const skipped = savedSkipReason(gap);
  // `helpedBy` is a privilege that would show the data in another way.
  if (skipped !== undefined) return [{ id: `${what} (${skipped})`, isExact: true, words, what, helpedBy }];
  return [{ id: what, isExact: false, words, what, helpedBy }];
}

export function placeKey({ node, storage, vmid, server, datastore }: Where): string {
  return [node, storage, vmid, server, datastore].join('/');
}

/** Returns the node or backup server of a place, and whether the place is that whole host or only something on it. */
function hostOf({ node, server, storage, vmid, datastore }: Where): Pick<GapReason, 'host' | 'isWholeHost'> {
  const host = node ?? server;
  return { host, isWholeHost: host !== undefined && (storage ?? vmid ?? datastore) === undefined };
}

/** Copies only the fields of `Requirement` from an object that may have more. */
export function bareRequirement({ privilege, path, or, and }: Requirement): Requirement {
  return { privilege, path, or, and };
}
