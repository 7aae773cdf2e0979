/**
 * Describes why a value is invalid and what is accepted instead. The two strings follow the variable's name in the error message,
 * and neither contains a secret.
 */
export interface ValueProblem {
  /** The problem, e.g. `"flase" is not a boolean`. */
  readonly what: string;
  /** The accepted values, e.g. `true or false`. Follows the word "use" in the message. */
  readonly accepts: string;
}

/** A validated value, or the reason it was rejected. */
export type Parsed<T> =
  { readonly value: T; readonly fault?: undefined } | { readonly value?: undefined; readonly fault: ValueProblem };
