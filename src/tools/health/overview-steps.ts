/**
 * Chooses the *steps* of `get_cluster_overview`: the calls that its `Next:` lines suggest. Advice on an outage comes first, then a
 * call about the worst problem, such as `list_node_disks node=pve1 smart=/dev/sdb` for a failing disk, and then all others.
 */

import { stepsForOutages } from '../../answer/headline-gaps.ts';
import { healthChecks } from '../../health/all-checks.ts';
import { guestsToScan } from '../../health/engine/guests-in-scope.ts';
import { isLeftToCheckHealth, sparesLargeCluster } from '../../health/engine/missing-data.ts';
import type { Examination } from '../../health/run/examine.ts';
import type { Call } from '../../pve/api/call.ts';
import { suggestCall, type Words } from '../../util/words/phrase.ts';
import { detailsCallFor, explainingCallFor, optionalSteps, worstCause } from '../common/details-call.ts';
import { nameSkippedData, stepToFullCheck } from '../common/quick-check.ts';
import { stepToDeepCheck } from './continuation.ts';
import { beginsWithStepFor, canFollow } from './first-step.ts';
import type { Problems } from './headline.ts';
import { lateSteps } from './late-steps.ts';

const JOURNAL_STEP = suggestCall(
  'get_incident_timeline',
  { since: '24h' },
  'shows unusual journal lines, if something still seems wrong.',
);

export function suggestOverviewSteps(call: Call, examination: Examination, problems: Problems): readonly Words[] {
  const { forOutages, forLaggingData } = stepsForOutages(examination.outages);
  const forTimedOutChecks = lateSteps(examination, healthChecks);
  const forCephOrSdn = optionalSteps(examination.verdict.findings);
  const laterSteps = [...forLaggingData, ...forTimedOutChecks, ...forCephOrSdn];

  const skippedJournal = examination.facts.journal.factGaps.some(isLeftToCheckHealth);
  return [
    ...forOutages,
    ...stepsForWorstProblem(call, problems, laterSteps),
    ...laterSteps,
    ...stepsToSkippedData(examination, problems),
    ...(problems.length === 0 && skippedJournal ? [JOURNAL_STEP] : []),
  ];
}

function stepsForWorstProblem(call: Call, problems: Problems, laterSteps: readonly Words[]): readonly Words[] {
  const cause = worstCause(problems);
  if (cause === undefined) return [];
  const detailsCall = detailsCallFor(cause);
  const detailsSteps = detailsCall === undefined ? [] : [detailsCall];
  if (canFollow(detailsCall, call.missing) || beginsWithStepFor(cause, laterSteps)) return detailsSteps;
  // The caller can't ask for details, so another problem's step would come first. `check_health check=` takes that place.
  return [...detailsSteps, explainingCallFor(cause)];
}

/** Suggests the call that reads what the overview left out on purpose. */
function stepsToSkippedData({ base, verdict: { checkGaps } }: Examination, problems: Problems): readonly Words[] {
  // Data was skipped because the cluster is large. A deep check reads that, and all that an ordinary check does.
  if (checkGaps.some(sparesLargeCluster)) {
    const guestCount = guestsToScan({ base, node: undefined }).length;
    return [stepToDeepCheck(guestCount)];
  }
  return problems.length === 0 ? stepToFullCheck(nameSkippedData(checkGaps)) : [];
}
