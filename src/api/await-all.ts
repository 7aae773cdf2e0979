/**
 * Like `Promise.all`, but waits for every read to settle before rejecting, so that a call has no requests still in flight when its
 * answer is ready.
 */
export async function awaitAll<const T extends readonly Promise<unknown>[]>(
  reads: T,
): Promise<{ -readonly [K in keyof T]: Awaited<T[K]> }> {
  await Promise.allSettled(reads);
  return Promise.all(reads);
}
