import { inSentence } from '../../answer/units.ts';
import { type Reading, unreadGaps, withGaps } from '../../api/reading.ts';
import { healthChecks } from '../../health/all-checks.ts';
import type { GuestDetail } from '../../health/engine/guest-detail.ts';
import type { CheckGap } from '../../health/engine/missing-data.ts';
import { readHealthBase } from '../../health/engine/read-facts.ts';
import { hidesProblem, isReportedElsewhere, summariseCheckGaps } from '../../health/run/check-gaps.ts';
import { hiddenDataText, missingDataNames } from '../../health/run/data-names.ts';
import { examine } from '../../health/run/examine.ts';
import type { BootChecks } from '../../models/placement/next-boot.ts';
import type { Call } from '../../pve/api/call.ts';
import { summarizeConfig } from '../../pve/guests/read-guest-config.ts';

/** The checks for a ZFS pool that is unhealthy (D03) or lists damaged data (D09). */
const POOL_CHECKS = ['PVE-D03', 'PVE-D09'];

/** Runs the health checks for problems that strike when a node boots. Accepted findings count too, as they strike anyway. */
export async function readBootFindings(call: Call, node: string): Promise<Reading<BootChecks>> {
  const base = await readHealthBase(call);
  const checks = healthChecks.filter(({ atBoot }) => atBoot !== undefined);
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
  const verdicts = [nodeExamination.verdict];
  // Only a guest that is off now can bring a new conflict, but that may be with a guest of any node.
  const guestDetails = [...(nodeExamination.facts.details.data?.values() ?? [])];
  if (guestDetails.some(wouldStartAtBoot)) {
    const comparison = await examine(call, base, { checks: crossGuestChecks, node, isAboutAll: false });
    verdicts.push(comparison.verdict);
  }
  const checkGaps = verdicts.flatMap((verdict) => verdict.checkGaps).filter(hidesProblem);
  const gaps = summariseCheckGaps(checkGaps, hiddenDataText);
  const unreportedGaps = checkGaps.filter((gap) => !isReportedElsewhere(gap));
  const unexplained = unreadGaps(unreportedGaps.length > 0, `not checked: ${inSentence(missingDataNames(unreportedGaps))}`);
  const findings = verdicts.flatMap((verdict) => [...verdict.findings, ...verdict.accepted]);
  const poolFaults = findings.filter(({ check }) => POOL_CHECKS.includes(check.id));
  return withGaps({ findings, poolFaults, isCutShort: checkGaps.some(cutsChecksShort) }, gaps, unexplained);
}

/**
 * Whether a gap comes from a failed read or from the request budget, and so casts doubt on a reboot plan. What the token or
 * the settings rule out is missing from every plan, and is only reported.
 */
function cutsChecksShort({ needs: missingPrivilege, isDown, skipped }: CheckGap): boolean {
  return missingPrivilege === undefined && isDown !== true && (skipped === undefined || skipped === 'budget');
}

function wouldStartAtBoot({ guest, config }: GuestDetail): boolean {
  return guest.status === 'stopped' && !guest.template && config !== undefined && summarizeConfig(config).onBoot;
}
