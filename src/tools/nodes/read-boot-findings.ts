/**
 * Runs the health checks for problems that strike when a node boots, for its reboot plan. A guest whose disk is missing, for
 * example, keeps running now, but won't start again.
 *
 * The checks run in two rounds. The first reads only that node. The second compares guests, say for a duplicate MAC address. It
 * reads the guests of all nodes, so it runs only if the boot would start a guest that is off now.
 */

import { type Reading, withGaps } from '../../api/reading.ts';
import { CHECK, type CheckId } from '../../findings/check-ids.ts';
import { healthChecks } from '../../health/all-checks.ts';
import type { Check } from '../../health/engine/define-check.ts';
import type { GuestDetail } from '../../health/engine/guest-detail.ts';
import { readHealthBase } from '../../health/engine/read-base.ts';
import { examine } from '../../health/run/examine.ts';
import { type HealthVerdict, isInFocus } from '../../health/run/judge.ts';
import { needsOtherGuests } from '../../health/subject/subject-pass.ts';
import type { BootChecks } from '../../models/placement/next-boot.ts';
import type { Call } from '../../pve/api/call.ts';
import { summarizeConfig } from '../../pve/guests/read-guest-config.ts';
import { appliesSdnAtBoot } from '../../pve/sdn/vnets.ts';
import { cutsChecksShort, describeBootGaps } from './boot-gaps.ts';

const POOL_CHECKS: readonly CheckId[] = [CHECK.zfsPoolUnhealthy, CHECK.zfsDataErrors];
/** These run without their optional data (`uses`), such as a pool's guests. It costs slow requests and changes no verdict. */
const WITHOUT_OPTIONAL_DATA: readonly CheckId[] = [...POOL_CHECKS, CHECK.zfsDiskInVm, CHECK.rootFileSystemFull];

export async function readBootFindings(call: Call, node: string): Promise<Reading<BootChecks>> {
  const verdicts = await runBootChecks(call, node);
  const findings = verdicts
    // A finding that the owner has accepted strikes all the same.
    .flatMap((verdict) => [...verdict.findings, ...verdict.accepted])
    // Pending SDN changes belong to no node, but any node's boot applies them.
    .filter(({ check, finding }) => isInFocus(finding.on, { node }) || check.id === CHECK.sdnChangesPending);
  const poolFaults = findings.filter(({ check }) => POOL_CHECKS.includes(check.id));
  const checkGaps = verdicts.flatMap((verdict) => verdict.checkGaps);
  return withGaps({ findings, poolFaults, isCutShort: checkGaps.some(cutsChecksShort) }, describeBootGaps(checkGaps));
}

/** Returns one verdict for each round that ran. */
async function runBootChecks(call: Call, node: string): Promise<readonly HealthVerdict[]> {
  const base = await readHealthBase(call);
  const checks = selectBootChecks({ appliesSdn: appliesSdnAtBoot(await call.release()) });
  const comparisons = checks.filter(needsOtherGuests);
  const nodeChecks = checks.filter((check) => !comparisons.includes(check));
  const onNode = await examine(call, base, { checks: nodeChecks, nodeInFocus: node, nodeToQuery: node, isAboutAll: false });
  const guestsOnNode = [...(onNode.facts.details.data?.values() ?? [])];
  if (!guestsOnNode.some(isOffButStartsAtBoot)) return [onNode.verdict];
  const acrossNodes = await examine(call, base, { checks: comparisons, nodeInFocus: node, isAboutAll: false });
  return [onNode.verdict, acrossNodes.verdict];
}

/** Returns the checks that say what they mean for a boot (`atBoot`), and those of the ZFS pools. */
function selectBootChecks({ appliesSdn }: { readonly appliesSdn: boolean }): readonly Check[] {
  const bootChecks = healthChecks
    .filter(({ atBoot }) => atBoot !== undefined)
    // Before release 8.4.7, a boot leaves pending SDN changes alone.
    .filter(({ id }) => appliesSdn || id !== CHECK.sdnChangesPending);
  const poolChecks = healthChecks.filter(({ id }) => POOL_CHECKS.includes(id));
  return [...bootChecks, ...poolChecks].map((check) =>
    WITHOUT_OPTIONAL_DATA.includes(check.id) ? { ...check, uses: [] } : check,
  );
}

function isOffButStartsAtBoot({ guest, config }: GuestDetail): boolean {
  return guest.status === 'stopped' && !guest.template && config !== undefined && summarizeConfig(config).onBoot;
}
