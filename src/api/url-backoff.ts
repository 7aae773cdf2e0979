/** Initial back-off for a failed base URL. It doubles with each subsequent failure, up to the maximum. */
const INITIAL_BACKOFF_MS = 15_000;
const MAX_BACKOFF_MS = 240_000;

/** A cluster's base URLs, and the order in which to try them. */
export interface UrlBackoff {
  /** Indices to try, best first. Includes every URL, so that a request fails only if all entry nodes fail. */
  order(): readonly number[];
  /** True if this URL failed recently and is still in its back-off period. */
  isBackingOff(index: number): boolean;
  url(index: number): string;
  failed(index: number): void;
  worked(index: number): void;
}

export function createUrlBackoff(urls: readonly string[], now: () => number): UrlBackoff {
  const backoffs = urls.map(() => ({ endsAt: 0, nextDelayMs: INITIAL_BACKOFF_MS }));
  const isBackingOff = (index: number): boolean => (backoffs[index]?.endsAt ?? 0) > now();
  return {
    order() {
      const indices = urls.map((_, i) => i);
      return [...indices.filter((i) => !isBackingOff(i)), ...indices.filter(isBackingOff)];
    },
    isBackingOff,
    url(index) {
      const url = urls[index];
      if (url === undefined) throw new Error(`no base URL ${index}`);
      return url;
    },
    failed(index) {
      const backoff = backoffs[index];
      if (backoff === undefined) return;
      const time = now();
      // When a node dies, many requests fail together; they count as one failure.
      if (backoff.endsAt > time) return;
      backoff.endsAt = time + backoff.nextDelayMs;
      backoff.nextDelayMs = Math.min(backoff.nextDelayMs * 2, MAX_BACKOFF_MS);
    },
    worked(index) {
      const backoff = backoffs[index];
      if (backoff !== undefined) {
        backoff.endsAt = 0;
        backoff.nextDelayMs = INITIAL_BACKOFF_MS;
      }
    },
  };
}
