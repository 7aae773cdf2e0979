/** A clock that is less than this many seconds off isn't worth showing unasked. */
const CLOCK_TOLERANCE_S = 30;

export function isClockOff(clockAhead = 0): boolean {
  return Math.abs(clockAhead) >= CLOCK_TOLERANCE_S;
}
