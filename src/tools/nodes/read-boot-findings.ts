import { inSentence } from '../../answer/units.ts';
import { unreadGaps } from '../../api/make-gaps.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import { CHECK, type CheckId } from '../../findings/check-ids.ts';
import { healthChecks } from '../../health/all-checks.ts';
import type { GuestDetail } from '../../health/engine/guest-detail.ts';
import type { CheckGap } from '../../health/engine/missing-data.ts';
import { readHealthBase } from '../../health/engine/read-facts.ts';
import { hidesProblem, isReportedElsewhere, summariseCheckGaps } from '../../health/run/check-gaps.ts';
import { hiddenDataText, missingDataNames } from '../../health/run/data-names.ts';
import { examine } from '../../health/run/examine.ts';
import { isInFocus } from '../../health/run/judge.ts';
import type { BootChecks } from '../../models/placement/next-boot.ts';
import type { Call } from '../../pve/api/call.ts';
import { summarizeConfig } from '../../pve/guests/read-guest-config.ts';
import { appliesSdnAtBoot } from '../../pve/sdn/vnets.ts';

const POOL_CHECKS: readonly CheckId[] = [CHECK.zfsPoolUnhealthy, CHECK.zfsDataErrors];

/** Runs the health checks for problems that strike when a node boots. Accepted findings count too, as they strike anyway. */
export async function readBootFindings(call: Call, node: string): Promise<Reading<BootChecks>> {
  const verdicts = await runBootChecks(call, node);
  const allFindings = verdicts.flatMap((verdict) => [...verdict.findings, ...verdict.accepted]);
  const findings = allFindings.filter(
    ({ check, finding }) => check.id === CHECK.sdnChangesPending || isInFocus(finding.on, { node }),
  );
  const poolFaults = findings.filter(({ check }) => POOL_CHECKS.includes(check.id));
  const checkGaps = verdicts.flatMap((verdict) => verdict.checkGaps).filter(hidesProblem);
  const bootChecks = { findings, poolFaults, isCutShort: checkGaps.some(cutsChecksShort) };
  return withGaps(bootChecks, summariseCheckGaps(checkGaps, hiddenDataText), nameUnexplainedGaps(checkGaps));
}

/** Returns the verdict on the node itself and, if a boot would start a guest that is off now, one on conflicts between guests. */
async function runBootChecks(call: Call, node: string) {
  const base = await readHealthBase(call);
  const appliesSdn = appliesSdnAtBoot(await call.release());
  const checks = healthChecks
    .filter(({ atBoot }) => atBoot !== undefined)
    .filter(({ id }) => appliesSdn || id !== CHECK.sdnChangesPending);
  const crossGuestChecks = checks.filter(({ needs }) => needs.includes('peers'));
  const localChecks = checks.filter((check) => !crossGuestChecks.includes(check));
  // Drop the optional facts (`uses`): the names of a pool's disks and guests cost slow requests, and change no verdict.
  const poolChecks = healthChecks.filter(({ id }) => POOL_CHECKS.includes(id)).map((check) => ({ ...check, uses: [] }));
  const nodeExamination = await examine(call, base, {
    checks: [...localChecks, ...poolChecks],
    node,
    host: node,
    isAboutAll: false,
  });
  const guestDetails = [...(nodeExamination.facts.details.data?.values() ?? [])];
  if (!guestDetails.some(wouldStartAtBoot)) return [nodeExamination.verdict];
  // Without `host`, the guests of all nodes are read, since the conflict may be with any of them.
  const comparison = await examine(call, base, { checks: crossGuestChecks, node, isAboutAll: false });
  return [nodeExamination.verdict, comparison.verdict];
}

/** Names the missing data that no outage, failed read or missing privilege accounts for. */
function nameUnexplainedGaps(checkGaps: readonly CheckGap[]) {
  const unexplained = checkGaps.filter((gap) => !isReportedElsewhere(gap));
  const names = missingDataNames(unexplained);
  // Only the inventory has no name of its own. It goes stale when pvestatd stops.
  const what = names.length === 0 ? 'the current state of its guests and storages' : inSentence(names);
  return unreadGaps(unexplained.length > 0, `${what} couldn't be checked`);
}

/**
 * Whether a gap comes from a failed read or from the request budget, and so casts doubt on a reboot plan. What the token or
 * the settings rule out is missing from every plan, and is only reported.
 */
function cutsChecksShort({ missingPrivilege, isDown, skipped }: CheckGap): boolean {
  return missingPrivilege === undefined && isDown !== true && (skipped === undefined || skipped === 'budget');
}

function wouldStartAtBoot({ guest, config }: GuestDetail): boolean {
  return guest.status === 'stopped' && !guest.template && config !== undefined && summarizeConfig(config).onBoot;
}
