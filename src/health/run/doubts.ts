/**
 * Decides which alarms are in doubt, because data that could excuse them failed to arrive. Most such alarms are true, so they keep
 * their severity and identity, and only say what couldn't be read.
 */

import { inSentence, shortList } from '../../answer/units.ts';
import { isFailure } from '../../api/errors.ts';
import { type Finding, type FindingTarget, vmidsOf } from '../../findings/finding.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';
import type { FactName, HealthFacts } from '../all-facts.ts';
import type { Check } from '../engine/define-check.ts';
import type { FactGap } from '../engine/missing-data.ts';
import { gapsInFacts } from './check-gaps.ts';
import { nameFailedRead } from './data-names.ts';

/** The optional facts that only describe a finding, or make it more severe. A check can still name one in `excusedBy`. */
const NO_EXCUSE: ReadonlySet<FactName> = new Set([
  'ceph',
  'cephParts',
  'cephPools',
  'certificates',
  'cpuUse',
  'deadTasks',
  'disks',
  'fillings',
  'leftOutFileSystems',
  'neighbours',
  'nextGroupPage',
  'replicationLogs',
  'services',
  'smart',
  'storageMap',
  'storages',
  'volumeGroups',
  'zfsPools',
]);

const MAX_NAMED = 3;

/** Sets `doubt` on those of a check's alarms that a failed read concerns. */
export function addDoubts(check: Check, findings: readonly Finding[], facts: HealthFacts): readonly Finding[] {
  const canBeExcused = ({ severity = check.severity, isBeyondExcuse }: Finding): boolean =>
    severity !== 'info' && !isBeyondExcuse;
  if (!findings.some(canBeExcused)) return findings;
  const excusingFacts = check.excusedBy ?? check.uses.filter((name) => !NO_EXCUSE.has(name));
  const failedReads = gapsInFacts(check, excusingFacts, facts).filter(hasFailedToArrive);
  return findings.map((finding) => {
    const gaps = canBeExcused(finding) ? failedReads.filter((gap) => concerns(gap, finding.on)) : [];
    if (gaps.length === 0) return finding;
    const consequence = check.excuse === undefined ? 'which may change this' : `so ${check.excuse}`;
    return { ...finding, doubt: `couldn't read ${describeGaps(gaps, finding.on)}, ${consequence}` };
  });
}

/**
 * False for data that is hidden from the token or left out on purpose. Also false for an offline node or an inactive storage:
 * it isn't asked, has a finding of its own, and can be away for weeks.
 */
function hasFailedToArrive({ kind, isLate, about: failedRequest }: FactGap): boolean {
  if (kind === 'unreachable') return failedRequest !== undefined;
  if (kind !== undefined) return isFailure(kind);
  return isLate === true || failedRequest !== undefined;
}

function guestsOf({ vmids, places = [] }: FactGap): readonly number[] {
  return vmids ?? places.flatMap(({ vmid }) => vmid ?? []);
}

/** Whether the missing data can be about the finding's object: it isn't known to be of other guests or nodes. */
function concerns(gap: FactGap, on: FindingTarget): boolean {
  // A storage can be shared, so the node that was asked says nothing about who uses it.
  const gapNodes = gap.problem === undefined ? gap.nodes : undefined;
  const findingNodes = on.node === undefined ? on.nodes : [on.node];
  return mayOverlap(guestsOf(gap), vmidsOf(on)) && mayOverlap(gapNodes, findingNodes);
}

/** An empty list stands for all. */
function mayOverlap<T>(some: readonly T[] = [], others: readonly T[] = []): boolean {
  return some.length === 0 || others.length === 0 || others.some((item) => some.includes(item));
}

/** Names the data, and whose it is unless the finding is about that guest: `backups of 101 or tasks`. */
function describeGaps(gaps: readonly FactGap[], on: FindingTarget): string {
  const names = [...groupBy(gaps, nameFailedRead)].map(([name, sameData]) => {
    const isOfCertainGuests = sameData.every((gap) => guestsOf(gap).length > 0);
    if (on.vmid !== undefined || !isOfCertainGuests) return name;
    return `${name} of ${shortList(unique(sameData.flatMap(guestsOf)), MAX_NAMED)}`;
  });
  return inSentence(names, 'or', MAX_NAMED);
}
