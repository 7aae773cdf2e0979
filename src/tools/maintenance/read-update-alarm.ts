import type { Gaps, Reading } from '../../api/reading.ts';
import { withGaps } from '../../api/reading.ts';
import type { RankedFinding } from '../../findings/check.ts';
import { CHECK } from '../../findings/check-ids.ts';
import { type FindingGroup, problemGroups } from '../../findings/groups.ts';
import { healthChecks } from '../../health/all-checks.ts';
import { readHealthBase } from '../../health/engine/read-base.ts';
import { examine } from '../../health/run/examine.ts';
import { toAnswerGaps } from '../../health/subject/answer-gaps.ts';
import type { Call } from '../../pve/api/call.ts';

/** list_updates shows what these find in its own words. */
const SHOWN_ANYWAY: readonly string[] = [CHECK.debianUpdatesPending, CHECK.newerKernelNotRunning];

const UPDATE_CHECKS = healthChecks.filter(
  ({ id, area, severity }) => (area === 'updates' || area === 'versions') && severity !== 'info' && !SHOWN_ANYWAY.includes(id),
);
/** Installing the updates that are listed doesn't end these. */
const LASTING_CHECKS = UPDATE_CHECKS.filter(({ id }) => id === CHECK.releaseUnsupported || id === CHECK.upgradeUnfinished);

interface UpdateQuestion {
  readonly node: string | undefined;
  /** If none were found, all checks run, since broken package sources would also explain that. */
  readonly hasUpdates: boolean;
  /** The gaps that the answer has already. */
  readonly reported: Gaps;
}

/** Returns the worst alarm about updates that a list of packages doesn't show, such as the end of a release's support. */
export async function readUpdateAlarm(
  call: Call,
  { node, hasUpdates, reported }: UpdateQuestion,
): Promise<Reading<FindingGroup<RankedFinding> | undefined>> {
  const checks = hasUpdates ? LASTING_CHECKS : UPDATE_CHECKS;
  const request = { checks, nodeInFocus: node, nodeToQuery: node, isAboutAll: false };
  const { verdict } = await examine(call, await readHealthBase(call), request);
  const [worst] = problemGroups(verdict.findings, 'warning');
  return withGaps(worst, toAnswerGaps(verdict.checkGaps, reported));
}
