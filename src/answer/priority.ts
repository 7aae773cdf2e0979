/** Ranks a tool's verdict, so that an answer about several clusters can open with the one that matters most. */

import { compareSortKeys } from './sort-key.ts';
import type { SortKey } from './spec.ts';

const LEVELS = ['critical', 'warning', 'info'] as const;

/** How each level's priorities begin. A problem's begins with its severity's rank, as a health check's does; a word sorts last. */
const RANKS = { critical: 0, warning: 1, info: 'info' } as const;

/** How many there are of something, or how much, or whether there is any. */
type Amount = number | boolean | undefined;

/**
 * What an answer has found: for each level, an amount for each kind of thing, worst first. `info` is for what answers the
 * question without being a problem, such as a node with room for a new guest.
 */
type Tally = Readonly<Partial<Record<(typeof LEVELS)[number], readonly Amount[]>>>;

/** Returns an answer's `priority`: its worst kind decides, and then the larger amount. Undefined if it has found nothing. */
export function priorityOf(tally: Tally): SortKey | undefined {
  for (const level of LEVELS) {
    const amounts = (tally[level] ?? []).map((amount) => Number(amount ?? 0));
    const worstAmount = amounts.find((amount) => amount > 0);
    if (worstAmount !== undefined) return [RANKS[level], amounts.indexOf(worstAmount), -worstAmount];
  }
  return undefined;
}

export function isProblem(priority: SortKey | undefined): boolean {
  return priority !== undefined && priority[0] !== RANKS.info;
}

/** Compares priorities or other sort keys, of which a missing one comes last. */
export function compareIfPresent(a: SortKey | undefined, b: SortKey | undefined): number {
  if (a === undefined || b === undefined) return Number(a === undefined) - Number(b === undefined);
  return compareSortKeys(a, b);
}
