/**
 * Computes what a scheduled *report* needs from a health check besides its findings. The report compares each run with the
 * previous one, and must tell a finding that was fixed from one whose data has merely gone missing.
 *
 * A *gap* is a piece of data that one check had to do without. A *blind spot*, such as `disks on pve1`, groups the gaps of one
 * kind of data in one place. `unreadCheck` makes a finding of each, which the owner can *accept* (silence) like any other.
 */

import type { CheckFinding } from '../../findings/check.ts';
import type { RunResults } from '../../findings/health-run.ts';
import { type Judgement, type JudgeOptions, runChecks } from '../../findings/judge.ts';
import type { Guest } from '../../pve/inventory/inventory.ts';
import type { HealthFacts } from '../all-facts.ts';
import { counterResetsOf } from '../disks/zfs-resets.ts';
import type { Check } from '../engine/define-check.ts';
import type { CheckGap } from '../engine/missing-data.ts';
import { watchOf } from '../journal/journal-states.ts';
import { type BlindSpot, blindSpotsOf } from './blind-spots.ts';
import { failedOptionalGaps, refusedOptionalData } from './check-gaps.ts';
import { collectProtections } from './collect-protections.ts';
import { type SortedGaps, separateExplainedGaps } from './explained-gaps.ts';
import { collectFactValues } from './fact-values.ts';
import { type InSight, inSightOf } from './in-sight.ts';
import { loggedBackupsOf } from './logged-backups.ts';
import { currentBlindSpotsOf, unreadCheck } from './unread-check.ts';

/** A health check whose checks have run. */
export interface FinishedRun {
  /** The checks that should have run. `judgement.run` has those that did. */
  readonly checks: readonly Check[];
  readonly facts: HealthFacts;
  readonly guests: readonly Guest[];
  /** The cluster's configured name. */
  readonly cluster: string | undefined;
  readonly options: JudgeOptions;
  readonly judgement: Pick<Judgement<Check>, 'findings' | 'run'>;
  /** The findings that are accepted, or that another cluster reports. */
  readonly silenced: readonly CheckFinding[];
  readonly checkGaps: readonly CheckGap[];
}

export interface ReportEvidence
  extends InSight,
    Pick<RunResults, 'factValues' | 'protections' | 'watches' | 'hiddenOptionalData' | 'logged' | 'blindSpots' | 'resets'> {
  readonly gaps: SortedGaps;
  /** The failed reads of optional data, which leave a finding's name or severity in doubt. */
  readonly optionalDataGaps: readonly CheckGap[];
}

export function collectReportEvidence(finishedRun: FinishedRun): ReportEvidence {
  const { checks, facts, guests, cluster, options, judgement, silenced, checkGaps } = finishedRun;
  const { findings, run: checksRun } = judgement;
  const { context } = options;
  const spots = findBlindSpots(finishedRun);
  const acceptedSpots = spots.filter((spot) => runChecks([unreadCheck], [spot], options).accepted.length > 0);
  const isOtherClustersPlace = facts.clusterShare.data?.isOtherClustersPlace;
  return {
    gaps: separateExplainedGaps(checkGaps, [...findings, ...silenced], acceptedSpots, isOtherClustersPlace),
    blindSpots: spots.flatMap((spot) => currentBlindSpotsOf({ ...spot, cluster }, options)),
    resets: counterResetsOf(facts, context.now), // Of ZFS's error counters
    ...inSightOf(facts, guests), // The numbers of backups, the disks with a SMART status, the stopped guests and the like
    factValues: collectFactValues(checksRun, { facts, guests }, context), // Which objects were measured
    protections: collectProtections(checksRun, facts, context), // Which firewalls, jobs and the like are off
    watches: [...(facts.journal.data ?? [])].map(([node, logged]) => watchOf(node, logged)),
    optionalDataGaps: failedOptionalGaps(checksRun, facts),
    logged: loggedBackupsOf(checks, facts, context), // Where backups are known only from task logs
    hiddenOptionalData: refusedOptionalData(checksRun, facts),
  };
}

/** Returns the findings that a report will make of today's gaps if they last. */
export function judgeBlindSpots(finishedRun: FinishedRun) {
  const unexplained = findBlindSpots(finishedRun).filter(({ explanation }) => explanation !== 'explained');
  return runChecks([unreadCheck], unexplained, finishedRun.options);
}

function findBlindSpots({ checks, facts, options, judgement, silenced, checkGaps }: FinishedRun): readonly BlindSpot[] {
  const logged = loggedBackupsOf(checks, facts, options.context);
  return blindSpotsOf({ findings: judgement.findings, accepted: silenced, checkGaps, logged }, facts);
}
