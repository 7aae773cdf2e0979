/**
 * Rounds a clock difference to whole seconds, or returns 0 if it is within the measurement error. The error arises because
 * timestamps are truncated to seconds and the remote clock is read at an unknown point during the request.
 *
 * @param tookMs duration of the request
 */
export function clockDifference(seconds: number, tookMs: number): number {
  const errorSeconds = 1 + tookMs / 2 / 1000;
  return Math.abs(seconds) <= errorSeconds ? 0 : Math.round(seconds);
}
