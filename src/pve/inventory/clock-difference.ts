/** A response that took longer could hide a difference that matters. */
const MAX_ERROR_S = 4;

/**
 * Rounds a clock difference to whole seconds, or returns 0 if it is within the measurement error. The error arises because
 * timestamps are truncated to seconds and the remote clock is read at an unknown point during the request.
 * If that error is too large to show that the clocks agree, returns undefined.
 *
 * @param tookMs duration of the request
 */
export function clockDifference(seconds: number, tookMs: number): number | undefined {
  const errorSeconds = 1 + tookMs / 2 / 1000;
  if (Math.abs(seconds) > errorSeconds) return Math.round(seconds);
  return errorSeconds > MAX_ERROR_S ? undefined : 0;
}
