/** Keeps an answer about one thing cheap: a costly fact is read only if it can explain what was found. */

import type { Dependencies } from '../../models/needs/read-dependencies.ts';
import type { Guest, Inventory } from '../../pve/inventory/read-inventory.ts';

/**
 * What is wrong, going by where its cause can lie.
 * - `self-evident`: in what was read already, as with a wrong setting or a limit that was reached
 * - `clock`: in its node's clock
 * - `infrastructure`: in its node or its storages
 * - `unexplained`: anywhere, also in another guest
 */
export type SuspectedCause = 'self-evident' | 'clock' | 'infrastructure' | 'unexplained';

/**
 * A list has the symptoms for which the fact is read. `never` is for a fact that can't lead to a finding here, or that costs too
 * much. A check that has found something gets its facts anyway.
 */
export type When = 'at once' | readonly SuspectedCause[] | 'never';

export const IF_UNEXPLAINED = ['unexplained'] as const;
export const IF_INFRASTRUCTURE = [...IF_UNEXPLAINED, 'infrastructure'] as const;
export const IF_CLOCK = [...IF_INFRASTRUCTURE, 'clock'] as const;
export const IF_WRONG = [...IF_CLOCK, 'self-evident'] as const;

/** What is known about a subject before any fact is read. */
export interface SubjectOutline extends Dependencies {
  readonly inventory: Inventory;
  readonly guest: Guest | undefined;
  readonly isNode: boolean;
  readonly withNode: boolean;
  readonly isClustered: boolean;
  readonly bridges: readonly string[];
  readonly hasVlan?: boolean | undefined;
}

export type WhenToRead = When | ((subject: SubjectOutline) => When);

export function isDue(rule: WhenToRead, subject: SubjectOutline, causes: readonly SuspectedCause[]): boolean {
  const when = typeof rule === 'function' ? rule(subject) : rule;
  if (typeof when === 'string') return when === 'at once';
  return when.some((cause) => causes.includes(cause));
}

/** Whether a fact isn't due with these symptoms, but would be with others. */
export function awaitsSymptom(rule: WhenToRead, subject: SubjectOutline, causes: readonly SuspectedCause[]): boolean {
  return isDue(rule, subject, IF_WRONG) && !isDue(rule, subject, causes);
}

export function onlyIf(applies: boolean, when: When = 'at once'): When {
  return applies ? when : 'never';
}

export function ifWithNode({ withNode }: SubjectOutline): When {
  return onlyIf(withNode);
}

export function ofNode({ isNode, withNode }: SubjectOutline, when: When): When {
  return isNode ? 'at once' : onlyIf(withNode, when);
}

export function ofStorage({ isNode }: SubjectOutline): When {
  return isNode ? IF_WRONG : IF_INFRASTRUCTURE;
}

export function ofSafeguards({ isNode }: SubjectOutline): When {
  return isNode ? IF_WRONG : 'at once';
}
