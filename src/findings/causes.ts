/**
 * Links findings to the findings that explain them, so that a cause and its effects form one *problem*, and take one row:
 *
 *     warning    the storage nas is nearly full                       the problem's root `cause`
 *     critical   a backup job keeps failing, for lack of that space   its *head*, the most severe finding
 *     warning    a guest's last backup is too old, because of that    one of its `consequences`
 *
 * A check doesn't see the other checks' findings. So it puts *pointers* (`Cause`) into a finding's `causedBy`, such as
 * `{ check: CHECK.storageFull, storage: 'nas' }`, and this file resolves them. There are three kinds of link:
 *
 * | the other finding is | the pointer's flags | `explains` | `followsFrom` |
 * | --- | --- | --- | --- |
 * | the cause | none | yes | yes |
 * | the same fault, seen by another check | `isOnlyRelated`, `isSameFault` | yes | no |
 * | merely related | `isOnlyRelated` | no | no |
 *
 * A `CheckFinding` (often `result`) is a finding with its check and severity. A `RankedFinding` also has `causes`, its resolved
 * links of all three kinds.
 */

import { groupBy } from '../util/collections/group-by.ts';
import { unique } from '../util/collections/unique.ts';
import type { CheckFinding, RankedFinding } from './check.ts';
import { type Cause, type Finding, vmidsOf } from './finding.ts';
import { bySeverity } from './severity.ts';

type Lookup = (result: CheckFinding) => readonly CheckFinding[];

/** Like `linksAmong`, but without the findings that are merely related: accepting one of these says nothing about the other. */
export function causesAmong(all: readonly CheckFinding[]): Lookup {
  const linksOf = linksAmong(all);
  return (result) => linksOf(result).filter((other) => pointersBetween({ from: result, to: other }).some(explains));
}

/** Whether the pointer's target accounts for the finding: as its cause, or as the same fault seen by another check. */
export function explains({ isOnlyRelated, isSameFault }: Cause): boolean {
  return isOnlyRelated !== true || isSameFault === true;
}

/** Returns a function that finds what a finding's `causedBy` points to among `all`, the likeliest cause first. */
export function linksAmong(all: readonly CheckFinding[]): Lookup {
  const byCheck = groupBy(all, ({ check }) => check.id);
  const guestEntries = all.flatMap((result) =>
    vmidsOf(result.finding.on).map((vmid) => ({ key: `${result.check.id} ${vmid}`, result })),
  );
  const byGuest = groupBy(guestEntries, ({ key }) => key);
  function candidates({ check, vmid }: Cause): readonly CheckFinding[] {
    if (vmid === undefined) return byCheck.get(check) ?? [];
    return byGuest.get(`${check} ${vmid}`)?.map(({ result }) => result) ?? [];
  }
  return ({ finding: effect }) =>
    (effect.causedBy ?? []).flatMap((cause) =>
      candidates(cause).filter(({ finding }) => finding !== effect && matchesPointer(finding, cause)),
    );
}

/** Whether the finding has every field that the pointer gives. The callers compare the check and the guest. */
function matchesPointer({ on, fault: findingFault, at, task }: Finding, pointer: Cause): boolean {
  const { name, object, node, storage, fault, taskType, since } = pointer;
  return (
    (fault === undefined || findingFault === fault) &&
    (taskType === undefined || task?.type === taskType) &&
    (since === undefined || (at !== undefined && at >= since)) &&
    (name === undefined || on.name === name) &&
    (object === undefined || on.object === object) &&
    (node === undefined || on.node === node || on.nodes?.includes(node) === true) &&
    (storage === undefined || on.storage === storage || on.storages?.includes(storage) === true)
  );
}

/** Whether a finding follows from one of its `causes`, and is not merely related to it. */
function followsFrom(result: CheckFinding, other: CheckFinding): boolean {
  return pointersBetween({ from: result, to: other }).some(({ isOnlyRelated }) => isOnlyRelated !== true);
}

/** The ids of the checks whose findings explain these, and of those whose findings are merely related. */
export function linkedChecks(findings: readonly RankedFinding[]): Readonly<Record<'causes' | 'related', readonly string[]>> {
  const causes = findings.flatMap((result) => result.causes.filter((other) => followsFrom(result, other)));
  const related = findings.flatMap((result) => result.causes.filter((other) => !followsFrom(result, other)));
  const idsOf = (linked: readonly CheckFinding[]): readonly string[] => unique(linked.map(({ check }) => check.id));
  return { causes: idsOf(causes), related: idsOf(related) };
}

/** Returns the pointers of one finding that match another. */
export function pointersBetween({ from, to }: Readonly<Record<'from' | 'to', CheckFinding>>): readonly Cause[] {
  return (from.finding.causedBy ?? []).filter((pointer) => pointsTo(pointer, to));
}

export function pointsTo(pointer: Cause, { check, finding }: CheckFinding): boolean {
  const isOfGuest = pointer.vmid === undefined || vmidsOf(finding.on).includes(pointer.vmid);
  return pointer.check === check.id && isOfGuest && matchesPointer(finding, pointer);
}

/** A root cause and all that follows from it. Its own fields are those of its head: the most severe of these findings. */
export interface Problem extends RankedFinding {
  /** The root cause, unless that is the head itself. */
  readonly cause: RankedFinding | undefined;
  /** The other findings of the problem. */
  readonly consequences: readonly RankedFinding[];
}

export function findingsOf(problem: Problem): readonly RankedFinding[] {
  return [problem, ...(problem.cause === undefined ? [] : [problem.cause]), ...problem.consequences];
}

/** How a problem's other findings stand to the one that heads it. */
export interface Relations {
  /** The root cause, if the head follows from it; otherwise empty. */
  readonly causes: readonly RankedFinding[];
  /** What follows from the head or from that cause. */
  readonly effects: readonly RankedFinding[];
  readonly related: readonly RankedFinding[];
}

export function relationsOf(problem: Problem): Relations {
  const { cause: root, consequences } = problem;
  const all = findingsOf(problem);
  const effectsOfRoot = root === undefined ? [] : effectsOf(root, all);
  const doesHeadFollowFromRoot = root !== undefined && effectsOfRoot.includes(problem);
  if (doesHeadFollowFromRoot) return { causes: [root], ...splitOffEffects(consequences, new Set(effectsOfRoot)) };
  // The head is the root itself, or doesn't follow from it. Such a root counts as just another finding.
  const [_head, ...others] = all;
  return { causes: [], ...splitOffEffects(others, new Set(effectsOf(problem, all))) };
}

function splitOffEffects(findings: readonly RankedFinding[], effects: ReadonlySet<RankedFinding>): Omit<Relations, 'causes'> {
  return {
    effects: findings.filter((result) => effects.has(result)),
    related: findings.filter((result) => !effects.has(result)),
  };
}

/** The findings that follow from `origin`, directly or through others. */
function effectsOf(origin: RankedFinding, all: readonly RankedFinding[]): readonly RankedFinding[] {
  const links = all.flatMap((effect) =>
    effect.causes.filter((cause) => followsFrom(effect, cause)).map(({ finding }) => ({ cause: finding, effect })),
  );
  const byCause = groupBy(links, ({ cause }) => cause);
  const reached = new Set([origin]);
  // A set's iterator also visits what is added meanwhile.
  for (const { finding } of reached) for (const { effect } of byCause.get(finding) ?? []) reached.add(effect);
  return [...reached].filter((result) => result !== origin);
}

/**
 * Groups the findings by their root cause. A cause that isn't among `findings`, because it is accepted or filtered out, is
 * ignored, so its effects are problems of their own.
 */
export function problemsIn(findings: readonly RankedFinding[]): readonly Problem[] {
  const rankedByFinding = new Map(findings.map((result) => [result.finding, result]));
  const byRootCause = groupBy(findings, (result) => findRootCause(result, rankedByFinding));
  return [...byRootCause].map(([root, members]) => {
    const [worst] = members.sort((a, b) => bySeverity(a, b) || a.priority - b.priority);
    // The root cause heads its problem, unless one of its effects is more severe.
    const head = worst.severity === root.severity ? root : worst;
    const consequences = members.filter((result) => result !== root && result !== head);
    return { ...head, priority: worst.priority, cause: head === root ? undefined : root, consequences };
  });
}

/** Follows a finding's likeliest cause, and that one's, until there is none. */
function findRootCause(start: RankedFinding, rankedByFinding: ReadonlyMap<Finding, RankedFinding>): RankedFinding {
  const chain = new Set([start]);
  let root = start;
  for (;;) {
    const [likeliestCause] = root.causes.flatMap(({ finding }) => rankedByFinding.get(finding) ?? []);
    if (likeliestCause === undefined) return root;
    // Findings that blame each other have no first cause.
    if (chain.has(likeliestCause)) return start;
    chain.add(likeliestCause);
    root = likeliestCause;
  }
}
