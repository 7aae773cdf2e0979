/**
 * Difference between two clocks in whole seconds; 0 if it is within the measurement error: timestamps are truncated to whole
 * seconds, and the other clock was read at an unknown point during the request.
 *
 * @param tookMs duration of the request
 */
export function clockDifference(seconds: number, tookMs: number): number {
  return Math.abs(seconds) <= 1 + tookMs / 2000 ? 0 : Math.round(seconds);
}
