/**
 * When many requests arrive together, starts them one by one and lets Node handle the network in between. Each start blocks the
 * only thread for milliseconds, so hundreds in a row would delay the clusters' answers. Resolves in the order of the calls.
 */
export function createStartQueue(): () => Promise<void> {
  const waiting: (() => void)[] = [];

  function next(): void {
    waiting.shift()?.();
    if (waiting.length > 0) setImmediate(next);
  }

  return () =>
    new Promise((resolve) => {
      if (waiting.push(resolve) === 1) setImmediate(next);
    });
}
