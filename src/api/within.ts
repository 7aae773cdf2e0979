/** Returned instead of a result that takes too long. */
export const TIMED_OUT = Symbol('late');

/**
 * Resolves to the promise's result, or to LATE after `ms` milliseconds. In that case the work continues, but its result is ignored.
 */
export async function within<T>(ms: number, promise: Promise<T>): Promise<T | typeof TIMED_OUT> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<typeof TIMED_OUT>((resolve) => {
    timer = setTimeout(() => resolve(TIMED_OUT), Math.max(0, ms));
  });
  try {
    return await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
    promise.catch(() => undefined);
  }
}
