const derived = new WeakMap<object, Map<unknown, unknown>>();

/**
 * Memoises a pure function of an API response or of another derived value. The result is cached until its source is
 * garbage-collected. It is shared between calls, so never mutate it.
 */
export function derive<S extends object, T>(from: S, make: (from: S) => T): T {
  const results = derived.get(from) ?? new Map<unknown, unknown>();
  derived.set(from, results);
  if (!results.has(make)) results.set(make, make(from));
  // The cast is safe: the value stored under `make` is the one that `make` returned.
  return results.get(make) as T;
}

/** Like {@link derive}, for a function with a second argument, of which there are only a few values. */
export function derivedBy<S extends object, K, T>(make: (from: S, key: K) => T): (from: S, key: K) => T {
  const createResultsByKey = (): Map<K, T> => new Map();
  return (from, key) => {
    const results = derive(from, createResultsByKey);
    const result = results.get(key) ?? make(from, key);
    results.set(key, result);
    return result;
  };
}
