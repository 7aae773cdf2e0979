import { inSentence } from '../../answer/units.ts';
import { capGaps, unreadGaps } from '../../api/make-gaps.ts';
import { type Reading, withGaps } from '../../api/reading.ts';
import { CHECK, type CheckId } from '../../findings/check-ids.ts';
import { healthChecks } from '../../health/all-checks.ts';
import type { GuestDetail } from '../../health/engine/guest-detail.ts';
import { type CheckGap, standingOf } from '../../health/engine/missing-data.ts';
import { readHealthBase } from '../../health/engine/read-base.ts';
import { hidesProblem } from '../../health/run/check-gaps.ts';
import { hiddenDataText, missingDataNames } from '../../health/run/data-names.ts';
import { examine } from '../../health/run/examine.ts';
import { isGapIn } from '../../health/run/gap-causes.ts';
import { isInFocus } from '../../health/run/judge.ts';
import { isReportedElsewhere, summariseCheckGaps } from '../../health/run/summarise-gaps.ts';
import type { BootChecks } from '../../models/placement/next-boot.ts';
import type { Call } from '../../pve/api/call.ts';
import { summarizeConfig } from '../../pve/guests/read-guest-config.ts';
import { appliesSdnAtBoot } from '../../pve/sdn/vnets.ts';

const POOL_CHECKS: readonly CheckId[] = [CHECK.zfsPoolUnhealthy, CHECK.zfsDataErrors];
/** These run without their optional facts (`uses`). Those, such as a pool's guests, cost slow requests and change no verdict. */
const WITHOUT_OPTIONAL_FACTS: readonly CheckId[] = [...POOL_CHECKS, CHECK.zfsDiskInVm, CHECK.rootFileSystemFull];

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
  return withGaps(
    bootChecks,
    summariseCheckGaps(checkGaps, hiddenDataText),
    nameUnexplainedGaps(checkGaps),
    nameSkippedData(checkGaps),
  );
}

/** Returns the verdict on the node itself and, if a boot would start a guest that is off now, one on conflicts between guests. */
async function runBootChecks(call: Call, node: string) {
  const base = await readHealthBase(call);
  const appliesSdn = appliesSdnAtBoot(await call.release());
  const bootChecks = healthChecks
    .filter(({ atBoot }) => atBoot !== undefined)
    .filter(({ id }) => appliesSdn || id !== CHECK.sdnChangesPending);
  const poolChecks = healthChecks.filter(({ id }) => POOL_CHECKS.includes(id));
  const checks = [...bootChecks, ...poolChecks].map((check) =>
    WITHOUT_OPTIONAL_FACTS.includes(check.id) ? { ...check, uses: [] } : check,
  );
  const crossGuestChecks = checks.filter(({ needs }) => needs.includes('peers'));
  const localChecks = checks.filter((check) => !crossGuestChecks.includes(check));
  const nodeExamination = await examine(call, base, { checks: localChecks, node, host: node, isAboutAll: false });
  const guestDetails = [...(nodeExamination.facts.details.data?.values() ?? [])];
  if (!guestDetails.some(wouldStartAtBoot)) return [nodeExamination.verdict];
  // Without `host`, the guests of all nodes are read, since the conflict may be with any of them.
  const comparison = await examine(call, base, { checks: crossGuestChecks, node, isAboutAll: false });
  return [nodeExamination.verdict, comparison.verdict];
}

/** Names the missing data that no outage, failed read, missing privilege or setting accounts for. */
function nameUnexplainedGaps(checkGaps: readonly CheckGap[]) {
  const unexplained = checkGaps.filter((gap) => !isReportedElsewhere(gap) && gap.cause !== 'off');
  const names = missingDataNames(unexplained);
  // Only the inventory has no name of its own. It goes stale when pvestatd stops.
  const what = names.length === 0 ? 'the current state of its guests and storages' : inSentence(names);
  return unreadGaps(unexplained.length > 0, `${what} couldn't be checked`);
}

/** Names what the owner's settings skip. Every plan lacks that, so it is an expected gap, and doesn't hold `ready` back. */
function nameSkippedData(checkGaps: readonly CheckGap[]) {
  // The plan looks for its guests' ISO images itself, whatever the settings say.
  const skipped = checkGaps.filter((gap) => gap.cause === 'off' && !isGapIn('missingImages', gap));
  return capGaps(skipped.length > 0, inSentence(missingDataNames(skipped)), 'switched off in the settings');
}

/**
 * Whether a gap comes from a failed read or from the request budget, and so casts doubt on a reboot plan. What the token or
 * the settings rule out is missing from every plan, and is only reported.
 */
function cutsChecksShort(gap: CheckGap): boolean {
  return gap.cause !== 'denied' && gap.cause !== 'down' && ['wanted', 'budget'].includes(standingOf(gap));
}

function wouldStartAtBoot({ guest, config }: GuestDetail): boolean {
  return guest.status === 'stopped' && !guest.template && config !== undefined && summarizeConfig(config).onBoot;
}
