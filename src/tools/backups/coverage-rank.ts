/** The rank and the gaps that the verdicts on guests' backups give an answer. */

import { priorityOf } from '../../answer/priority.ts';
import type { SortKey } from '../../answer/spec.ts';
import { unreadGaps } from '../../api/make-gaps.ts';
import type { Gaps } from '../../api/reading.ts';
import { failedNewest } from '../../models/backups/backup-flaws.ts';
import type { GuestCoverage } from '../../models/backups/coverage.ts';
import { isHarmful } from '../../pve/tasks/survived-errors.ts';
import { type Freshness, freshnessOf, verdictCells, vmidsText } from './freshness.ts';

/** Ranks the guests' backups: those that couldn't be restored come first. Templates don't count. */
export function coveragePriority(verdicts: readonly GuestCoverage[]): SortKey | undefined {
  const guests = verdicts.filter(({ state }) => state !== 'template');
  const count = (test: (coverage: GuestCoverage) => boolean): number => guests.filter(test).length;
  const countIn = (...groups: readonly Freshness[]): number =>
    count((coverage) => groups.includes(freshnessOf(verdictCells(coverage))));
  return priorityOf({
    critical: [countIn('none', 'no-job'), countIn('old'), count(({ copies }) => failedNewest(copies) !== undefined)],
    warning: [
      count(({ lastResult, errors }) => lastResult?.ok === false || errors.some(isHarmful)),
      countIn('unseen'),
      countIn('fresh-without-job', 'doubtful', 'incomplete'),
    ],
  });
}

/** Returns a gap if the backups of any of these guests can be neither confirmed nor ruled out. */
export function unconfirmedGaps(verdicts: readonly GuestCoverage[]): Gaps {
  const isUnconfirmed = ({ state, restorable }: GuestCoverage): boolean =>
    restorable === 'unseen' || state === 'hidden' || state === 'unreachable';
  const guests = verdicts.filter(isUnconfirmed).map(({ guest }) => guest);
  return unreadGaps(guests.length > 0, `the backups of ${vmidsText(guests)} can't be confirmed`);
}
