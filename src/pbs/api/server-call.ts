import type { Call } from '../../api/call.ts';
import type { Session } from '../../api/session.ts';
import type { endpoints } from './endpoints.ts';

/** A tool call's part on one backup server, before the guard. Only `backupServersOf` handles these. */
export type UnguardedCall = Call<typeof endpoints>;

/** A tool call's part on one backup server. `session.name` is the server's name in the settings. */
export interface ServerCall extends UnguardedCall {
  /** What `oncePerCall` has started. Copies of the call with another deadline share it. */
  readonly started: Map<unknown, Map<string, unknown>>;
  readonly silence: Silence;
}

/** What has failed to respond in a call so far. A request that the call had no time left for shows nothing. */
export interface Silence {
  isSilent(datastore: string): boolean;
  /** Whether the server responded at first, and then not even to a ping. */
  hasStopped(): Promise<boolean>;
}

/** Keeps one value for each server. All tokens share it, as they share the server's threads, so no answer may show it. */
export function perServer<T>(create: () => T): (call: UnguardedCall) => T {
  const values = new WeakMap<Session['address'], T>();
  return ({ session: { address } }) => {
    const value = values.get(address) ?? create();
    values.set(address, value);
    return value;
  };
}

/**
 * Makes a reader run once per call, so that all parts of an answer rest on the same response.
 *
 * @param keyOf tells the reader's arguments apart, if it has any
 */
export function oncePerCall<T, A extends readonly unknown[] = []>(
  read: (call: ServerCall, ...args: A) => Promise<T>,
  keyOf: (...args: A) => string = () => '',
): (call: ServerCall, ...args: A) => Promise<T> {
  return (call, ...args) => {
    const results = call.started.get(read) ?? new Map<string, unknown>();
    call.started.set(read, results);
    const key = keyOf(...args);
    if (!results.has(key)) results.set(key, read(call, ...args));
    // The cast is safe, because results are keyed by the reader that produced them.
    return results.get(key) as Promise<T>;
  };
}
