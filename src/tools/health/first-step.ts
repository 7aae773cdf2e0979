/** A *step* is a call that an answer's `Next:` lines suggest. These tests help to put the main problem's step first. */

import type { RankedFinding } from '../../findings/check.ts';
import { type MissingTools, stepFor, type Words } from '../../util/words/phrase.ts';
import { optionalSteps } from '../common/details-call.ts';

/** Whether there is a step, and any of it is left without the calls that need a missing tool or an unconfirmed privilege. */
export function canFollow(step: Words | undefined, missingTools: MissingTools | undefined): boolean {
  return step !== undefined && stepFor(missingTools, step) !== '';
}

/** Whether these steps begin with one about `cause`. Also true if there are none, since no other finding's then comes first. */
export function beginsWithStepFor(cause: RankedFinding, [firstStep]: readonly Words[]): boolean {
  if (firstStep === undefined) return true;
  const stepsToCephOrSdn = optionalSteps([cause]);
  return stepsToCephOrSdn.includes(firstStep);
}
