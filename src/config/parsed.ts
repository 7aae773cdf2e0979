/**
 * Describes why a value is invalid and which values are accepted. Both strings appear in error messages, so they must not contain
 * secrets.
 */
export interface ValueProblem {
  /** The problem, e.g. `"flase" is not a boolean`. */
  readonly what: string;
  /** The accepted values, e.g. `true or false`. Error messages show this text as "use ...". */
  readonly accepts: string;
}

/** A validated value, or the reason it was rejected. */
export type Parsed<T> =
  { readonly value: T; readonly fault?: undefined } | { readonly value?: undefined; readonly fault: ValueProblem };
