/**
 * Merges what `get_guest` finds on a guest into the verdict of `check_health vmid=`, so that the two tools agree. For VM 100,
 * that adds that a member of bond0 on its node is down.
 *
 * A *verdict* holds the `findings`, those that the administrator has `accepted`, the checks that ran (`run`), and the *gaps*:
 * the data that each check lacked (`checkGaps`).
 */

import { linksAmong } from '../../findings/causes.ts';
import type { CheckFinding, CheckInfo } from '../../findings/check.ts';
import { CHECK } from '../../findings/check-ids.ts';
import { healthChecks } from '../../health/all-checks.ts';
import type { FactName } from '../../health/all-facts.ts';
import { type CheckGap, isInapplicable, isLeftToCheckHealth } from '../../health/engine/missing-data.ts';
import { toFactGaps } from '../../health/engine/to-fact-gaps.ts';
import type { HealthVerdict } from '../../health/run/judge.ts';
import type { SubjectExamination } from '../../health/subject/examine-subject.ts';

/** The names under which a check lists, in its `needs`, the data about storage pools. */
const POOL_FACTS: readonly FactName[] = ['zfsPools', 'thinPools', 'volumeGroups'];

/** @param wanted the checks whose findings the caller wants, or undefined for all */
export function joinVerdicts(
  getGuestResult: SubjectExamination,
  healthVerdict: HealthVerdict,
  wanted: readonly CheckInfo[] | undefined,
): HealthVerdict {
  const isWanted = (check: CheckInfo): boolean => wanted === undefined || wanted.some(({ id }) => id === check.id);
  return {
    ...healthVerdict,
    ...joinFindings(getGuestResult, healthVerdict, isWanted),
    ...joinChecks(getGuestResult, healthVerdict, isWanted),
  };
}

/**
 * Where both have the same finding, get_guest's wins, so that the two tools grade it alike. If both grade it as `info`,
 * check_health's does, because it has read more for its advice.
 */
function joinFindings(
  getGuestResult: SubjectExamination,
  healthVerdict: HealthVerdict,
  isWanted: (check: CheckInfo) => boolean,
): Pick<HealthVerdict, 'findings' | 'accepted'> {
  const isOfWantedCheck = ({ check }: CheckFinding): boolean => isWanted(check);
  const isInfo = ({ severity }: CheckFinding): boolean => severity === 'info';
  const healthInfoKeys = new Set(healthVerdict.findings.filter(isInfo).map(findingKey));
  const isInfoInBoth = (result: CheckFinding): boolean => isInfo(result) && healthInfoKeys.has(findingKey(result));
  const getGuestFindings = getGuestResult.findings.filter((result) => !isInfoInBoth(result));
  // get_guest's come last, so they replace their duplicates.
  const findings = keepLastOfEach([...healthVerdict.findings, ...getGuestFindings].filter(isOfWantedCheck));

  // Causes are linked afresh, because a finding's cause may come from the other verdict.
  const knownCauses = findings.flatMap(({ causes }) => causes);
  const findCauses = linksAmong(keepLastOfEach([...knownCauses, ...findings]));

  // A finding that the administrator has accepted in one verdict, but that is open in the other, counts as open.
  const accepted = keepLastOfEach([...healthVerdict.accepted, ...getGuestResult.accepted].filter(isOfWantedCheck));
  const openFindingKeys = new Set(findings.map(findingKey));
  return {
    findings: findings.map((result) => ({ ...result, causes: findCauses(result) })),
    accepted: accepted.filter((result) => !openFindingKeys.has(findingKey(result))),
  };
}

/** Adds the checks that only get_guest has tried, and the data that they lacked. */
function joinChecks(
  getGuestResult: SubjectExamination,
  healthVerdict: HealthVerdict,
  isWanted: (check: CheckInfo) => boolean,
): Pick<HealthVerdict, 'run' | 'checkGaps' | 'total'> {
  const attemptedChecks = [...healthVerdict.run, ...healthVerdict.checkGaps.map(({ check }) => check)];
  const attemptedIds = new Set(attemptedChecks.map(({ id }) => id));
  const isOnlyInGetGuest = (check: CheckInfo): boolean => isWanted(check) && !attemptedIds.has(check.id);
  const addedChecks = getGuestResult.run.filter(isOnlyInGetGuest);
  const getGuestGaps = [...getGuestResult.checkGaps, ...poolCheckGaps(getGuestResult)];
  // get_guest leaves the hard disks' SMART to check_health, which has read it if it checked the disks.
  const hasCheckedDisks = healthVerdict.run.some(({ id }) => id === CHECK.diskFailing);
  const isFilled = (gap: CheckGap): boolean => hasCheckedDisks && gap.check.area === 'disks' && isLeftToCheckHealth(gap);
  const addedGaps = getGuestGaps.filter((gap) => isOnlyInGetGuest(gap.check) && !isInapplicable(gap) && !isFilled(gap));
  return {
    run: [...healthVerdict.run, ...addedChecks],
    checkGaps: [...healthVerdict.checkGaps, ...addedGaps.map(withoutReferralToCheckHealth)],
    total: healthVerdict.total + addedChecks.length,
  };
}

/**
 * Attributes the gaps in a guest's dependencies to the checks of storage pools. get_guest reads the pools before the checks
 * run, so the checks themselves don't know why one is missing.
 */
function poolCheckGaps({ dependencyGaps }: SubjectExamination): readonly CheckGap[] {
  const checks = healthChecks.filter(({ needs }) => needs.some((fact) => POOL_FACTS.includes(fact)));
  return toFactGaps(dependencyGaps).flatMap((factGap) =>
    checks.map((check) => ({
      ...factGap,
      check,
      what: "the guest's storages and network",
      // The check still ran, and had a part of its data.
      preventsCheck: false,
      isWhollyMissing: false,
    })),
  );
}

/** get_guest marks some data as left to check_health. This is check_health's answer, so such data counts as unobtainable. */
function withoutReferralToCheckHealth(gap: CheckGap): CheckGap {
  return gap.cause === 'not-in-overview' ? { ...gap, cause: 'unobtainable' } : gap;
}

function findingKey({ check, finding }: CheckFinding): string {
  return JSON.stringify([check.id, finding.on.name, finding.fault]);
}

/** Removes duplicates. Of two findings with the same check, object and fault, the later one stays. */
function keepLastOfEach<F extends CheckFinding>(findings: readonly F[]): readonly F[] {
  return [...new Map(findings.map((result) => [findingKey(result), result])).values()];
}
