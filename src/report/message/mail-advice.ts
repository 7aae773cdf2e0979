/** What the message tells its reader to do. */

import { shortList } from '../../answer/units.ts';
import type { CurrentFinding } from '../../findings/health-run.ts';
import { groupBy } from '../../util/collections/group-by.ts';
import { unique } from '../../util/collections/unique.ts';

const MAX_STEPS = 3;
/** Longer advice takes over three lines on a phone. */
const MAX_UNSPLIT_ADVICE_CHARS = 140;
/** A clause up to its `; `. A semicolon within single quotes doesn't end one, because it belongs to a name in a command. */
const CLAUSE = /(?:(?<!\w)'[^']*'|(?!; ).)+(?:; |$)/g;

/** A sentence of advice, or a command. A command is never split or given a full stop. */
export type Step = { readonly label: string; readonly advice: string } | { readonly command: string; readonly label?: string };

export function toDo(advice: string, label = 'To do'): Step {
  return { label, advice };
}

/**
 * Returns one step for each distinct advice (`remark`) among the findings. A step names its objects unless it applies to
 * all. Those with an obstacle come last, so that they crowd out no other object's step.
 */
export function adviceSteps(findings: readonly CurrentFinding[], label = 'To do'): readonly Step[] {
  const obstaclesLast = findings.toSorted((a, b) => Number(a.hasObstacle === true) - Number(b.hasObstacle === true));
  const variants = [...groupBy(obstaclesLast, ({ remark }) => remark)].slice(0, MAX_STEPS);
  return variants.flatMap(([remark, group]) => {
    if (!remark) return [];
    const isForAll = labelsOf(group).length === labelsOf(findings).length;
    return toDo(remark, isForAll ? label : `${label} for ${shortList(labelsOf(group))}`);
  });
}

export function stepLine(step: Step): string {
  if ('advice' in step) return `  ${step.label}: ${step.advice}.`;
  return step.label === undefined ? `  ${step.command}` : `  ${step.label}: ${step.command}`;
}

/** Formats a step for a phone, where each clause of long advice gets its own line. */
export function stepAsList(step: Step): readonly string[] {
  if ('command' in step || step.advice.length <= MAX_UNSPLIT_ADVICE_CHARS) return [stepLine(step)];
  const clauses = step.advice.match(CLAUSE) ?? [];
  if (clauses.length < 2) return [stepLine(step)];
  return [`  ${step.label}:`, ...clauses.map((clause) => `    * ${clause.replace(/; $/, '')}`)];
}

export function labelsOf(findings: readonly CurrentFinding[]): readonly string[] {
  return unique(findings.map(({ label }) => label));
}
