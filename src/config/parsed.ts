/**
 * Describes why a value is invalid and which values are accepted. Both strings appear in error messages, so they must not contain
 * secrets.
 */
export interface ValueProblem {
  /** The problem. It starts with a verb and follows the setting's name, e.g. `is negative`, unless it has its own subject. */
  readonly what: string;
  /** True if `what` is a full sentence, which follows the setting's name after a colon. */
  readonly hasSubject?: boolean;
  /** The accepted values, e.g. `true or false`. Error messages show this text as "use ...". */
  readonly accepts: string;
}

/** A validated value, or the reason it was rejected. */
export type Parsed<T> =
  { readonly value: T; readonly fault?: undefined } | { readonly value?: undefined; readonly fault: ValueProblem };

/** A problem that is a full sentence, such as `"flase" is not a boolean` or `the file is empty`. */
export function sentenceProblem(what: string, accepts: string): ValueProblem {
  return { what, accepts, hasSubject: true };
}

/** Says which entry of a list has the problem, if there are several. */
export function withEntryPosition(index: number, entries: readonly unknown[], problem: ValueProblem): ValueProblem {
  return entries.length === 1
    ? problem
    : sentenceProblem(`entry ${index + 1} of ${entries.length} ${problem.what}`, problem.accepts);
}
