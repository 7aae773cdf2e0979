/** Works out which rule of a prune job keeps each snapshot of a group. */

import { KEEP_RULES, type KeepRule, type PruneJob } from '../../pbs/jobs/job.ts';
import type { Snapshot } from '../../pbs/snapshots/read-snapshots.ts';
import { DAY } from '../../util/time/durations.ts';

type PrunableSnapshot = Pick<Snapshot, 'time' | 'finished' | 'protected'>;

/** The rule that keeps a snapshot, or its fate otherwise. `kept`: the job has no rules, or the snapshot may still be running. */
export type Retention = KeepRule | 'protected' | 'kept' | 'removed';

/**
 * Returns what the job would do if it ran now. Each rule keeps the newest snapshot of so many periods, and passes over periods in
 * which an earlier rule kept one.
 *
 * @param snapshots newest first
 * @param localTime formats a time in the server's zone, as `2026-12-25 01:00`
 */
export function simulatePrune<S extends PrunableSnapshot>(
  { keep }: Pick<PruneJob, 'keep'>,
  snapshots: readonly S[],
  localTime: (time: number) => string,
): ReadonlyMap<S, Retention> {
  if (keep.length === 0) return new Map(snapshots.map((snapshot) => [snapshot, 'kept']));
  const outcomes = new Map<S, Retention>();
  for (const [index, snapshot] of snapshots.entries()) {
    if (snapshot.protected) outcomes.set(snapshot, 'protected');
    // The newest may still be running.
    else if (!snapshot.finished) outcomes.set(snapshot, index === 0 ? 'kept' : 'removed');
  }
  const localTimes = new Map(snapshots.map((snapshot) => [snapshot, localTime(snapshot.time)]));
  for (const [rule, count] of keep) {
    const periodOf = (snapshot: S): string | number =>
      rule === 'last' ? snapshot.time : PERIODS[rule](localTimes.get(snapshot) ?? '');
    // A protected snapshot, or one that may still be running, takes no period.
    const keptByRules = [...outcomes].filter(([, outcome]) => KEEP_RULES.some((keepRule) => keepRule === outcome));
    const periodsOfEarlierRules = new Set(keptByRules.map(([snapshot]) => periodOf(snapshot)));
    const periodsOfThisRule = new Set<string | number>();
    for (const snapshot of snapshots) {
      const period = periodOf(snapshot);
      if (outcomes.has(snapshot) || periodsOfEarlierRules.has(period)) continue;
      if (!periodsOfThisRule.has(period) && periodsOfThisRule.size === count) break;
      outcomes.set(snapshot, periodsOfThisRule.has(period) ? 'removed' : rule);
      periodsOfThisRule.add(period);
    }
  }
  return new Map(snapshots.map((snapshot) => [snapshot, outcomes.get(snapshot) ?? 'removed']));
}

/** For each rule, the period that a local time falls in: `2026-12-25 01:00` is in the hour `2026-12-25 01`. */
const PERIODS: Readonly<Record<Exclude<KeepRule, 'last'>, (local: string) => string | number>> = {
  hourly: (local) => local.slice(0, 13),
  daily: (local) => local.slice(0, 10),
  // Weeks start on Monday, and the epoch on a Thursday.
  weekly: (local) => Math.floor((Date.parse(local.slice(0, 10)) / 1000 / DAY + 3) / 7),
  monthly: (local) => local.slice(0, 7),
  yearly: (local) => local.slice(0, 4),
};

/** `5 daily, 4 weekly` */
export function keepText({ keep }: Pick<PruneJob, 'keep'>): string {
  return keep.map(([rule, count]) => (rule === 'last' ? `the last ${count}` : `${count} ${rule}`)).join(', ') || 'everything';
}
