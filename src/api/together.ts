/**
 * Waits for reads that are useful only together. If one fails, this fails too, but only after all have ended, so that no request
 * of a call is still running when its answer is ready.
 */
export async function awaitAll<const T extends readonly Promise<unknown>[]>(
  reads: T,
): Promise<{ -readonly [K in keyof T]: Awaited<T[K]> }> {
  await Promise.allSettled(reads);
  return Promise.all(reads);
}
