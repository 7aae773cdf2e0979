/** Runs checks, sets aside the findings that the administrator has accepted, and relates the others to each other. */

import { type ApiError, toApiError } from '../api/errors.ts';
import type { Acceptance, SkippedEntry } from '../config/settings.ts';
import { type EntryStates, statesOf } from './accepted-entries.ts';
import { type Accepted, applyEntries, type ClusterObjects, type LapsedEntry, NO_OBJECTS } from './accepting.ts';
import { linksAmong } from './causes.ts';
import type { CheckContext, CheckFinding, CheckInfo, CheckOn, RankedFinding } from './check.ts';
import type { Finding } from './finding.ts';
import { prioritiesAmong } from './priority.ts';

export interface Judgement<C> {
  readonly findings: readonly RankedFinding[];
  readonly accepted: readonly Accepted[];
  /** The entries of the checks that were run which accept nothing. */
  readonly lapsed: readonly LapsedEntry[];
  readonly entries: EntryStates;
  /** The checks that were run, at least in part. */
  readonly run: readonly C[];
  /** The checks that tripped over unexpected data. */
  readonly failed: readonly { readonly check: C; readonly error: ApiError }[];
}

export interface JudgeOptions {
  readonly by: CheckContext;
  readonly acceptances: readonly Acceptance[];
  /** Entries that don't apply, but may have been written for this cluster at an earlier address. */
  readonly unsure?: readonly Acceptance[];
  readonly skipped?: readonly SkippedEntry[] | undefined;
  /** All checks that an entry can name, if only some are run. */
  readonly allChecks?: readonly CheckInfo[];
  /** Limits the findings to some objects. The others can still be causes. */
  readonly isInFocus?: (found: CheckFinding) => boolean;
  readonly around?: ClusterObjects;
  /** The guests that are off. */
  readonly idle?: ReadonlySet<number>;
}

/** @param causeChecks run only to see whether accepted causes still stand; their findings aren't reported */
export function runChecks<Facts, C extends CheckOn<Facts>>(
  checks: readonly C[],
  facts: Facts,
  {
    by,
    acceptances,
    unsure = [],
    skipped = [],
    allChecks = checks,
    isInFocus = () => true,
    around = NO_OBJECTS,
    idle = new Set(),
  }: JudgeOptions,
  causeChecks: readonly C[] = [],
): Judgement<C> {
  const results = checks.map((check) => resultOf(check, facts, by));
  const all = results.flatMap(foundIn);
  const run = results.flatMap(({ check, findings }) => (findings === undefined ? [] : [check]));
  const ids = new Set(run.map(({ id }) => id));
  const unasked = causeChecks.flatMap((check) => foundIn(resultOf(check, facts, by)));
  const applied = applyEntries([...all, ...unasked], acceptances, around, by.now);
  const isReported = (found: CheckFinding): boolean => ids.has(found.check.id) && isInFocus(found);
  const open = applied.open.filter(isReported);
  const causesOf = linksAmong(all);
  const priorityOf = prioritiesAmong(open, idle);
  const { covered } = applyEntries(open, unsure, around, by.now);
  const missed = unsure.filter((entry) => covered.get(entry)?.length !== 0);
  return {
    findings: open.map((found) => {
      const causes = causesOf(found);
      // A cause comes before its equally urgent consequences.
      return { ...found, causes, priority: priorityOf(found) + Number(causes.length > 0) };
    }),
    accepted: applied.accepted.filter(isReported),
    lapsed: [
      ...applied.lapsed.filter(({ entry }) => ids.has(entry.id)),
      ...missed.map((entry): LapsedEntry => ({ entry, lapse: 'other-address' })),
    ],
    entries: { ...statesOf(acceptances, applied, allChecks, by.now), skipped },
    run,
    failed: results.flatMap(({ check, error }) => (error === undefined ? [] : [{ check, error }])),
  };
}

function foundIn({
  check,
  findings = [],
}: {
  check: CheckInfo;
  findings: readonly Finding[] | undefined;
}): readonly CheckFinding[] {
  return findings.map((finding) => ({ check, finding, severity: finding.severity ?? check.severity }));
}

/** A check that throws is reported as not run, so that the others still count. */
function resultOf<Facts, C extends CheckOn<Facts>>(check: C, facts: Facts, by: CheckContext) {
  try {
    return { check, findings: check.judge(facts, by), error: undefined };
  } catch (thrown) {
    return { check, findings: undefined, error: toApiError(thrown, `check ${check.id}`) };
  }
}
