import { TIMED_OUT, withTimeout } from '../promises/with-timeout.ts';
import { ApiError } from './errors.ts';
import { attemptReading, type Reading, type Where } from './reading.ts';

/** How long an answer waits for a part that it can do without, in milliseconds. Two such waits fit in a call. */
export const PATIENCE_MS = 7_500;

interface Wait {
  /** What is read, as the subject of a sentence: `The journal of pve1`. */
  readonly what: string;
  readonly where?: Where;
  /** A read that is part of another waits less, so that it can say what hung. */
  readonly ms?: number;
}

export function lateError(what: string): ApiError {
  return new ApiError('timeout', `${what} was not read in time.`);
}

/** Gives up on a read early, so that the answer isn't lost to it. The read goes on, and is reported as a problem. */
export function inTime<T>(read: Promise<Reading<T>>, { what, where, ms = PATIENCE_MS }: Wait): Promise<Reading<T | undefined>> {
  return attemptReading(async () => {
    const result = await withTimeout(ms, read);
    if (result === TIMED_OUT) throw lateError(what);
    return result;
  }, where);
}
