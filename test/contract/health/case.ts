import type { GivenFacts } from '../../support/health-facts.ts';

/** A test case: data that must trigger a check, and similar data that must not. */
export interface Case {
  readonly fires: GivenFacts;
  /** The affected objects, sorted by name. Each has a `:severity` suffix if its severity differs from the check's default. */
  readonly on: readonly string[];
  /** Similar data that must not trigger the check. */
  readonly near: readonly GivenFacts[];
  /** The objects of `fires` after a repair, if none of `near` is that. */
  readonly repaired?: GivenFacts;
  /**
   * For a check that can alarm: the faults of `fires` and one more, on another part of the same object if there can be one, else on
   * another object. A text instead says why the check can only ever find one fault.
   */
  readonly second?: GivenFacts | string;
}

export type Cases = Readonly<Record<string, Case>>;
