/**
 * Caches a value from one tool call to the next. Callers can share a token and still have different permissions, so a cache
 * keyed by the session alone would show one caller what was read for another.
 */
import type { CallContext } from './call.ts';
import type { Session } from './session.ts';

interface Caller extends Pick<CallContext, 'access'> {
  readonly session: Session;
}

/** Holds one value for each session and kind of access, and forgets it with the session. */
export interface CallerCache<T> {
  get(call: Caller): T | undefined;
  set(call: Caller, value: T): void;
}

export function createCallerCache<T>(): CallerCache<T> {
  const bySession = new WeakMap<Session, Map<string, T>>();
  return {
    get: ({ session, access }) => bySession.get(session)?.get(access),
    set({ session, access }, value) {
      const byAccess = bySession.get(session) ?? new Map<string, T>();
      bySession.set(session, byAccess.set(access, value));
    },
  };
}
