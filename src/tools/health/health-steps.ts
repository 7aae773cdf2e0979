/**
 * Chooses the *steps* of `check_health`: the calls that its `Next:` lines suggest. Advice on an outage comes first. Up to two
 * steps follow for the cause of the leading problem, usually the worst. For a failing disk, they are:
 *
 *     the details       list_node_disks node=pve1 smart=/dev/sdb shows its counters.
 *     the explanation   check_health check=D01 explains that finding (works with any id)
 */

import { stepsForOutages } from '../../answer/headline-gaps.ts';
import { adviceFor } from '../../findings/advice.ts';
import type { RankedFinding } from '../../findings/check.ts';
import type { HealthVerdict } from '../../health/run/judge.ts';
import { namesChecks } from '../../health/run/select-checks.ts';
import { mentionsTool, type Words } from '../../util/words/phrase.ts';
import { detailsCallFor, explainingCallFor, optionalSteps, worstCause } from '../common/details-call.ts';
import { beginsWithStepFor, canFollow } from './first-step.ts';
import type { Outcome } from './gap-sentences.ts';
import { leadingProblem, type Problems, type Question } from './headline.ts';

export interface StepOptions extends Question {
  /** The steps to suggest last. */
  readonly next: readonly Words[];
}

export function suggestHealthSteps({ verdict, outages }: Outcome, problems: Problems, options: StepOptions): readonly Words[] {
  const { forOutages, forLaggingData } = stepsForOutages(outages);
  const forCephOrSdn = optionalSteps(verdict.findings);
  const laterSteps = [...forLaggingData, ...forCephOrSdn];
  return [...forOutages, ...stepsForLeadingProblem(problems, laterSteps, verdict, options), ...laterSteps, ...options.next];
}

function stepsForLeadingProblem(
  problems: Problems,
  laterSteps: readonly Words[],
  verdict: HealthVerdict,
  options: StepOptions,
): readonly Words[] {
  const problem = leadingProblem(problems);
  if (problem === undefined || problem.severity === 'info') return [];
  const cause = worstCause([problem]);
  if (cause === undefined) return [];
  if (namesChecks(options)) return stepsAfterNamedChecks(cause, laterSteps, verdict, options);

  return [...stepsToDetails(cause, options), explainingCallFor(cause)];
}

/** With `check=`, each row explains its finding and may suggest a call, so fewer steps are needed. */
function stepsAfterNamedChecks(
  cause: RankedFinding,
  laterSteps: readonly Words[],
  { run: checksRun }: HealthVerdict,
  options: StepOptions,
): readonly Words[] {
  const missingTools = options.context.missing;
  const details = stepsToDetails(cause, options);
  // No other problem's step would come first, so the details are needed only if the row has no call that the caller can make.
  if (beginsWithStepFor(cause, laterSteps)) {
    const callInRow = adviceFor(cause.check, cause.finding).next;
    return canFollow(callInRow, missingTools) ? [] : details;
  }
  // Another problem's step would come first, so this problem needs one before it: the details, or else the explanation.
  if (canFollow(details[0], missingTools)) return details;
  const wouldExplanationRepeatThisCall = checksRun.length === 1;
  return wouldExplanationRepeatThisCall ? details : [...details, explainingCallFor(cause)];
}

/** Returns one step or none. */
function stepsToDetails(cause: RankedFinding, { vmid, area }: StepOptions): readonly Words[] {
  const detailsCall = detailsCallFor(cause);
  // get_guest suggests check_health with a vmid, so suggesting get_guest in return would make a loop.
  const leadsBack = vmid !== undefined && area === undefined && mentionsTool(detailsCall, 'get_guest');
  return detailsCall === undefined || leadsBack ? [] : [detailsCall];
}
