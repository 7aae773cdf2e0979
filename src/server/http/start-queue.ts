/**
 * Staggers a burst of requests so that Node can process network I/O in between. Starting a request blocks the event loop for
 * milliseconds, so hundreds in a row would delay responses from the clusters. Promises resolve in call order.
 */
export function createStartQueue(): () => Promise<void> {
  const waiting: (() => void)[] = [];

  function startNext(): void {
    waiting.shift()?.();
    if (waiting.length > 0) setImmediate(startNext);
  }

  return () =>
    new Promise((resolve) => {
      waiting.push(resolve);
      if (waiting.length === 1) setImmediate(startNext);
    });
}
