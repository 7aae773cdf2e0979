/** Helpers for the checks that judge each object by itself. */

import { type Finding, type FindingTarget, onNode } from '../../findings/finding.ts';
import type { PerNode } from './define-fact.ts';

/**
 * What a check says about one object: just the evidence, one fault, several faults, or undefined if there is nothing to
 * report.
 */
export type ObjectFaults = string | Omit<Finding, 'on'> | readonly Omit<Finding, 'on'>[] | undefined;

export function findingsOn(on: FindingTarget, verdict: ObjectFaults = []): readonly Finding[] {
  const faults = typeof verdict === 'string' ? [{ evidence: verdict }] : [verdict].flat();
  return faults.map((fault) => ({ on, ...fault }));
}

/** Creates the findings on the nodes for which the callback returns evidence. */
export function judgeEachNode<T>(byNode: PerNode<T>, judge: (data: T, node: string) => ObjectFaults): readonly Finding[] {
  return [...byNode].flatMap(([node, data]) => findingsOn(onNode(node), judge(data, node)));
}

/** Lists the parts of all nodes, such as their disks or pools, each with its node. */
export function listParts<T>(byNode: PerNode<readonly T[]> | undefined): readonly (readonly [node: string, part: T])[] {
  return [...(byNode ?? [])].flatMap(([node, parts]) => parts.map((part) => [node, part] as const));
}
