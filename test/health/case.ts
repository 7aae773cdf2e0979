import type { GivenFacts } from '../support/health-facts.ts';

/** Facts that make a check report a finding, and similar ones that must not. */
export interface Case {
  readonly fires: GivenFacts;
  /** The objects that the findings are about, sorted by name; with a `:severity` suffix if it differs from the check's default. */
  readonly on: readonly string[];
  /** Near misses: none of these may produce a finding. */
  readonly near: readonly GivenFacts[];
}

export type Cases = Readonly<Record<string, Case>>;
