/**
 * Holds the two steps of each pass over a *subject* (the one guest, node, task or storage that an answer is about): read the
 * *facts* (kinds of data), and then run the checks on them. Both steps are check_health's, narrowed to the subject.
 */

import type { FactName, HealthFacts } from '../all-facts.ts';
import { NO_BUDGET } from '../engine/budget.ts';
import type { Check } from '../engine/define-check.ts';
import { readHealthFacts } from '../engine/read-facts.ts';
import { UNKNOWN_RULES, unknownRuleGaps } from '../run/check-gaps.ts';
import { compareAdvice } from '../run/comparing-checks.ts';
import { type HealthVerdict, judgeHealth } from '../run/judge.ts';
import { isOnTopic } from '../run/topics.ts';
import { concerns } from './subject.ts';
import type { Setup } from './subject-setup.ts';

/** Whether a check needs the other guests' configurations (`peers`), say to look for a duplicate MAC address. */
export function needsOtherGuests({ needs }: Check): boolean {
  return needs.includes('peers');
}

/** Reads facts for the subject's node and, if it is a guest, for that guest alone. */
export async function readSubjectFacts(setup: Setup, names: readonly FactName[], pass: 'screening' | 'grading') {
  const { call, base, subject, presetFacts } = setup;
  const { guest, directDependencies, judgeReplicas } = subject;
  const scope = {
    base,
    node: directDependencies.node,
    vmid: guest?.vmid,
    deep: false,
    // Checks the storages of a guest's replicas, for the facts about HA.
    judgeReplicas,
    // If the subject isn't a guest, skip the facts that are read guest by guest.
    budget: guest === undefined ? NO_BUDGET : undefined,
    // What to tell the user if time runs out before all guests are read.
    advice: compareAdvice([], undefined),
    subject: { storages: directDependencies.storages, isFirstPass: pass === 'screening' },
  };
  // The other guests (`peers`) are given as empty so that they aren't read here. The grading adds those that it needs.
  return (await readHealthFacts(call, new Set(names), scope, { ...presetFacts, peers: { data: [], factGaps: [] } })).facts;
}

/** Runs the checks, and keeps only the findings and unknown rules that concern the subject. */
export function judgeSubject(setup: Setup, checks: readonly Check[], facts: HealthFacts): HealthVerdict {
  const { base, subject, outline, acceptances, context } = setup;
  const wholeCluster = { node: undefined, vmid: undefined };
  const verdict = judgeHealth(checks, facts, { context, focus: wholeCluster, guests: base.inventory.guests, acceptances });
  // Some gaps say that a rule, such as a backup job's selection, can't be evaluated for a guest. The verdict has those of all
  // guests, so replace them with the subject's own.
  const otherGaps = verdict.checkGaps.filter(({ what }) => what !== UNKNOWN_RULES);
  const ownRuleGaps = unknownRuleGaps(verdict.run, facts, ({ vmid }) => vmid === subject.guest?.vmid);
  const topics = subject.topic === undefined ? [] : [subject.topic];
  const findings = verdict.findings
    .filter((finding) => concerns(finding, subject, outline.dependencies))
    .filter((finding) => isOnTopic(finding, topics, { facts, inventory: base.inventory }));
  return { ...verdict, checkGaps: [...otherGaps, ...ownRuleGaps], findings };
}
