/**
 * Remembers what the API thinks of one token. After a rejection (401), requests fail at once for 8 s with the same error, because
 * each rejection takes the API 3 s and adds a line to its log.
 *
 * A token that a caller has supplied is *unverified* until the API accepts it. Its requests wait in a separate queue meanwhile.
 */

import type { ConnectionHelp } from './connection-help.ts';
import type { ApiError } from './errors.ts';
import { adviseOnRefusal } from './settings-advice.ts';

const REJECTED_TOKEN_PAUSE_MS = 8_000;

interface TokenState {
  /** Returns who supplied the token, for as long as it is unverified. */
  unverifiedCaller(): string | undefined;
  /** Any HTTP status but 401 verifies a caller's token. A 401, as after a revocation, makes it unverified again. */
  noteStatus(status: number): void;
  /** Starts the pause, and returns the error to report. */
  noteRejection(error: ApiError): ApiError;
  throwIfJustRejected(): void;
}

/** @param suppliedBy the caller who supplied the token; undefined if it comes from the administrator's settings */
export function createTokenState(suppliedBy: string | undefined, help: ConnectionHelp, now: () => number): TokenState {
  let unverifiedCaller = suppliedBy;
  let lastRejection: { readonly error: ApiError; readonly until: number } | undefined;
  return {
    unverifiedCaller: () => unverifiedCaller,
    noteStatus(status) {
      unverifiedCaller = status === 401 ? suppliedBy : undefined;
    },
    noteRejection(error) {
      // The advice says which setting to correct, unless the caller supplied the token.
      const origin = suppliedBy === undefined ? help.origin : undefined;
      lastRejection = { error: adviseOnRefusal(error, origin), until: now() + REJECTED_TOKEN_PAUSE_MS };
      return lastRejection.error;
    },
    throwIfJustRejected() {
      if (lastRejection !== undefined && now() < lastRejection.until) throw lastRejection.error;
    },
  };
}
