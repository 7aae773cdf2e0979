/** Decides what a report has to tell, and what the next one must know of that. */

import { MINUTE } from '../answer/durations.ts';
import { type Comparison, compareFindings, hasChanged, hasWorsened } from './compare-findings.ts';
import type { FreshFinding, KnownEntry, KnownFinding, Notice } from './run-record.ts';
import { isOtherCluster, type NamedRun } from './subject.ts';

export interface SavedRun extends NamedRun {
  /** The keys of the notices that have been announced. */
  readonly told?: readonly string[] | undefined;
}

export interface Occasion {
  readonly previous?: SavedRun | undefined;
  /** When the first of the runs since then failed to read the cluster, in seconds since the epoch. */
  readonly failedSince?: number | undefined;
  /** How long a critical finding stays open before it is announced again, in seconds. */
  readonly remindAfter?: number | undefined;
  /** The names of the other clusters in the settings. */
  readonly others?: readonly string[] | undefined;
}

export interface News {
  /** Undefined without an earlier report of this cluster. */
  readonly comparison: Comparison | undefined;
  /** Set if the earlier report is another cluster's. */
  readonly otherCluster: string | undefined;
  readonly failedSince: number | undefined;
  /** All critical findings that are still open, if one of them is due to be announced again. */
  readonly reminders: readonly FreshFinding[];
  /** Those that haven't been announced yet. */
  readonly notices: readonly Notice[];
  /** What to save for the next report. */
  readonly saved: SavedRun;
}

/** @param nodeOf finds the node that a finding's object is on now */
export function newsOf(run: NamedRun, occasion: Occasion, nodeOf: (finding: KnownFinding) => string | undefined): News {
  const { previous, failedSince, remindAfter, others = [] } = occasion;
  const isOther = previous !== undefined && isOtherCluster(previous, run, others);
  const before = isOther ? undefined : previous;
  const comparison = before && compareFindings(before, run, nodeOf);
  const untold = comparison?.untold ?? new Map<FreshFinding, number>();
  const isDue = remindAfter !== undefined && [...untold.values()].some((age) => age >= remindAfter - leewayFor(remindAfter));
  const entries = entriesToKeep(run, before);
  const wasTold = new Set(before?.told);
  const { notices = [] } = run;
  // An entry shows as broad only on the days on which it has something to accept.
  const stillTold = entries.map(({ key }) => key).filter((key) => wasTold.has(key));
  return {
    comparison,
    otherCluster: isOther ? (previous.cluster ?? 'another cluster') : undefined,
    failedSince,
    reminders: isDue ? [...untold.keys()] : [],
    notices: notices.filter(({ key }) => !wasTold.has(key)),
    saved: {
      ...run,
      findings: run.findings.map((finding) => ({ ...finding, untoldFor: isDue ? undefined : untold.get(finding) })),
      carried: comparison?.carried ?? [],
      entries,
      told: [...new Set([...stillTold, ...notices.map(({ key }) => key)])],
    },
  };
}

/** A job that runs every morning doesn't end at the same second, and a reminder shouldn't slip by a day for that. */
function leewayFor(period: number): number {
  return Math.min(period / 20, 30 * MINUTE);
}

/** The entries of a file that is broken today aren't new when it has been mended. */
function entriesToKeep({ entries = [], notices = [] }: NamedRun, before: SavedRun | undefined): readonly KnownEntry[] {
  if (notices.every(({ kind }) => kind !== 'broken')) return entries;
  const all = [...(before?.entries ?? []), ...entries];
  return [...new Map(all.map((entry) => [entry.key, entry])).values()];
}

/** Whether there is anything to tell that the last report didn't. */
export function hasNews({ comparison, failedSince, reminders, notices }: News): boolean {
  return comparison === undefined || hasChanged(comparison) || failedSince !== undefined || reminders.length + notices.length > 0;
}

/** Whether somebody has to act. To a first report, every alarm is new. */
export function hasBadNews({ comparison, reminders, saved }: News): boolean {
  if (comparison === undefined) return saved.findings.some(({ severity, accepted }) => severity !== 'info' && accepted !== true);
  return hasWorsened(comparison) || reminders.length > 0;
}
