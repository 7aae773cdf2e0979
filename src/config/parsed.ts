/**
 * What is wrong with a value and what would be right. Neither string contains a secret. Together they complete a message that
 * starts with the variable's name.
 */
export interface ValueProblem {
  /** `"flase" is not a boolean` */
  readonly what: string;
  /** `true or false`; follows the word "use". */
  readonly accepts: string;
}

/** A checked value, or why it is refused. */
export type Parsed<T> =
  { readonly value: T; readonly fault?: undefined } | { readonly value?: undefined; readonly fault: ValueProblem };
