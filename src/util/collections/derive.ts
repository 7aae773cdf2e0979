const derived = new WeakMap<object, Map<unknown, unknown>>();

/**
 * Returns `make(from)`, and computes it only once for each source object, such as an API response. The function itself is
 * part of the cache's key, so pass the same pure function each time, and not an inline one.
 *
 * The result is kept until its source is garbage-collected. It is shared between calls, so never mutate it.
 */
export function derive<S extends object, T>(from: S, make: (from: S) => T): T {
  const results = derived.get(from) ?? new Map<unknown, unknown>();
  derived.set(from, results);
  if (!results.has(make)) results.set(make, make(from));
  // The cast is safe: the value stored under `make` is the one that `make` returned.
  return results.get(make) as T;
}

/** Returns a memoised version of a function that takes a source and a key. The key should have only a few values. */
export function derivedBy<S extends object, K, T>(make: (from: S, key: K) => T): (from: S, key: K) => T {
  // `derive` runs this once per source, so each source gets one map that belongs to this `make` alone.
  const createResultsByKey = (): Map<K, T> => new Map();
  return (from, key) => {
    const results = derive(from, createResultsByKey);
    const result = results.get(key) ?? make(from, key);
    results.set(key, result);
    return result;
  };
}
