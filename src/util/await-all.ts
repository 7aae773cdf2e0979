/**
 * Like `Promise.all`, but if several reads fail, it rejects with the error of the first in the list, not with the quickest. The
 * answer then gives the same reason every time.
 */
export async function awaitAll<const T extends readonly Promise<unknown>[]>(
  reads: T,
): Promise<{ -readonly [K in keyof T]: Awaited<T[K]> }> {
  await Promise.allSettled(reads);
  return Promise.all(reads);
}
