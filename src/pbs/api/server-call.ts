import type { Call } from '../../api/call.ts';
import type { Session } from '../../api/session.ts';
import type { endpoints } from './endpoints.ts';

/** A tool call's part on one backup server, before the guard. Only `backupServersOf` handles these. */
export type UnguardedCall = Call<typeof endpoints>;

/** A tool call's part on one backup server. `session.name` is the server's name in the settings. */
export interface ServerCall extends UnguardedCall {
  readonly silence: Silence;
}

/** What has failed to respond in a call so far. A request that the call had no time left for shows nothing. */
export interface Silence {
  isSilent(datastore: string): boolean;
  /** Whether it is known to have so few snapshots that even cold disks list them within seconds. */
  isSmall(datastore: string): boolean;
  /** Gives datastores that have yet to respond the time that disks need to spin up, but `maxMs` at most. */
  awaitSpinUp(maxMs: number): Promise<unknown>;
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
