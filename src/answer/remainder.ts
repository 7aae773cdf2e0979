/** The positions that a cursor for an answer's rest holds: see rest.ts. */

/** The units of one section that haven't been shown whole. */
export interface Remainder {
  readonly section: string;
  /** The index of the first unit. */
  readonly from: number;
  /** How many pieces of that unit were shown, if it is too long for one page. */
  readonly piece: number;
  /** The index after the last unit. Undefined means the section's end. */
  readonly to: number | undefined;
  /** How many units the section had, if a change would move the remainder. */
  readonly of: number | undefined;
}

/** Says which part of its section a page of the rest holds. */
export interface RestSlice {
  readonly start: Remainder;
  /** True if further pieces of the slice's last unit follow. */
  readonly endsMidUnit: boolean;
}

/** How to get an answer's rest. */
export interface RestOffer {
  readonly cursor: string;
  /** The call that takes this cursor, in words. */
  readonly call: string;
}
