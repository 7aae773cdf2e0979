import type { Call } from '../../api/call.ts';
import type { Session } from '../../api/session.ts';
import type { endpoints } from './endpoints.ts';

/** A `ServerCall` before worker-guard.ts has wrapped it. Only `backupServersOf` handles these. */
export type UnguardedCall = Call<typeof endpoints>;

/** The part of a tool call that queries one backup server. `session.name` is the server's name in the settings. */
export interface ServerCall extends UnguardedCall {
  readonly silence: Silence;
}

/** Tracks what has failed to respond during a call. A request for which the call had no time left doesn't count. */
export interface Silence {
  isSilent(datastore: string): boolean;
  /** Whether the datastore is known to have so few snapshots that even cold disks list them within seconds. */
  isSmall(datastore: string): boolean;
  /** Waits for the datastores that haven't responded yet, for as long as disks need to spin up, but at most `maxMs`. */
  awaitSpinUp(maxMs: number): Promise<unknown>;
  /** Whether the server responded at first, and then not even to a ping. */
  hasStopped(): Promise<boolean>;
}

/**
 * Returns a getter for one value per server, which is created on first use. All tokens share the value, as they share the
 * server's threads, so it must never appear in an answer.
 */
export function perServer<T>(create: () => T): (call: UnguardedCall) => T {
  const values = new WeakMap<Session['address'], T>();
  return ({ session: { address } }) => {
    const value = values.get(address) ?? create();
    values.set(address, value);
    return value;
  };
}
